/** Inputs and assertions that the cases of several commands share. */

import { expect } from 'vitest'
import type { TraceChunk } from '#runtime/inspection/trace/trace'
import { makePod } from '#test/support/make-pod'
import { listTracedObjects, readPageTrace } from '#test/support/report-page'
import type { Assertion, Case } from './case.ts'
import type { Invocation } from './workspace.ts'

export const SERVING = /KUBECONFIG ?=/
export const INSPECTING = /Inspector: (\S+)\s/

export const toYaml = (...objects: readonly object[]): string =>
  objects.map((object) => JSON.stringify(object)).join('\n---\n')

export const createConfigMap = (name: string, data = {}) => ({
  apiVersion: 'v1',
  kind: 'ConfigMap',
  metadata: { name },
  data,
})

const CONTAINER = { name: 'web', image: 'nginx:1.27', ports: [{ containerPort: 80 }] }

export const makeWebPod = (name: string, spec = {}, metadata = {}) =>
  makePod(name, { metadata, container: CONTAINER, spec })

export const createDeployment = (spec = {}, podSpec = {}, name = 'web') => ({
  apiVersion: 'apps/v1',
  kind: 'Deployment',
  metadata: { name },
  spec: {
    selector: { matchLabels: { app: name } },
    template: { metadata: { labels: { app: name } }, spec: { containers: [CONTAINER], ...podSpec } },
    ...spec,
  },
})

const LATE_CRASH = { annotations: { 'orrery.dev/behaviour': 'exitAfter: 120m; exitCode: 1' } }
/** It passes only if the look-ahead is shorter than two hours. */
export const CRASHING_LATE = { 'web.yaml': toYaml(makeWebPod('web', {}, LATE_CRASH)) }

export const createNode = (name: string, cpu = '4') => ({
  apiVersion: 'v1',
  kind: 'Node',
  metadata: { name },
  status: { allocatable: { cpu, memory: '8Gi', pods: '110' }, conditions: [{ type: 'Ready', status: 'True' }] },
})

export const createSchedulerConfiguration = (fields: object): string =>
  toYaml({ apiVersion: 'kubescheduler.config.k8s.io/v1', kind: 'KubeSchedulerConfiguration', ...fields })

export const SERVICE = {
  apiVersion: 'v1',
  kind: 'Service',
  metadata: { name: 'web' },
  spec: { selector: { app: 'web' }, ports: [{ port: 80 }] },
}
export const WEB = { 'web.yaml': toYaml(createDeployment(), SERVICE) }

/** A load balancer is not modelled without a cloud. */
export const UNMODELLED = {
  'web.yaml': toYaml(createDeployment(), { ...SERVICE, spec: { ...SERVICE.spec, type: 'LoadBalancer' } }),
}
export const rejectsUnmodelled: Assertion = ({ exitCode, output }) => {
  expect(output).toMatch(/--strict: unmodelled features: load-balancer/)
  expect(exitCode).toBe(2)
}

/** Its timer lies beyond the look-ahead, which would otherwise spend its steps on it. */
export const IDLE_PROGRAM = { 'server.js': 'setInterval(() => {}, 2_000_000_000)' }

/** Returns the source of a scenario. Its body can use `apply`, `always`, `cluster`, `eventually`, `run` and `fs`. */
export const createScenario = (body: string, options = {}): string => `import * as fs from 'node:fs'
import { scenario } from 'kube-orrery'
export default scenario('example', ${JSON.stringify(options)}, ({ always, apply, cluster, eventually, run }) => {
  ${body}
})`

export const NEVER_RESTARTING = {
  ...CRASHING_LATE,
  'example.ts': createScenario("always('no restart', (c) => c.pod('web').restarts === 0)", { nodes: 1 }),
}

export const leavesExitPending: Assertion = ({ json }) =>
  expect([json].flat()).toMatchObject([{ status: 'passed', coverage: { pending: [{ object: 'Pod/default/web' }] } }])

export const prints =
  (expected: string | RegExp): Assertion =>
  ({ output }) =>
    expect(output).toMatch(expected)

export const parseJsonLines = (text: string) =>
  text
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line))

/** Asserts that `out.html` has a trace with the Deployment of `WEB`. */
export const writesReport: Assertion = ({ workspace }) =>
  expect(listTracedObjects(readPageTrace(workspace.read('out.html')))).toContain('deployments.apps/default/web')

/** Asserts that `out.jsonl` has the deliveries that started a pod. */
export const writesLog: Assertion = ({ workspace }) =>
  expect(parseJsonLines(workspace.read('out.jsonl')).map(({ to }) => to)).toContain('kubelet/node-1')

export const getInspectorUrl = ({ stdout }: Invocation): URL => new URL(INSPECTING.exec(stdout)?.[1] ?? '')

export async function fetchLiveTrace(invocation: Invocation): Promise<readonly TraceChunk[]> {
  const url = getInspectorUrl(invocation)
  const headers = { authorization: `Bearer ${url.searchParams.get('token')}` }
  const response = await fetch(new URL('/trace?cursor=0', url), { headers })
  return ((await response.json()) as { chunks: TraceChunk[] }).chunks
}

/** Records the run of `web.yaml` in `run.token`. */
export const recordRun =
  (flags = ''): NonNullable<Case['prepare']> =>
  async (workspace) => {
    const { json } = await workspace.runInProcess(`run web.yaml --nodes=1 --stable-for=1s --json ${flags}`)
    workspace.write('run.token', json.token)
  }

export const createReporterAssertions = (command: string, status = 'passed'): Record<string, Assertion> => ({
  '--junit=out.xml': ({ workspace }) => expect(workspace.read('out.xml')).toContain(`"orrery ${command}" tests="1"`),
  '--markdown=out.md': ({ workspace }) => expect(workspace.read('out.md')).toContain(`### orrery ${command} ${status}`),
})

/** A model whose longest path creates the ConfigMap `long`, and whose other path creates `short`. */
export const MODEL = {
  'model.ts': `import { createCluster } from 'kube-orrery'
import { createMachine } from 'xstate'
const create = (c, { type }) => c.apply({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: type } })
export default {
  machine: createMachine({ id: 'notes', initial: 'none', states: { none: { on: { short: 'short', long: 'long' } }, short: {}, long: { on: { long: {} } } } }),
  setup: () => createCluster({ nodes: 0 }),
  events: { short: create, long: create },
  states: { '*': (c, { value }) => value === 'none' || c.exists('configmaps', value) },
  stableFor: 0,
}`,
}
