/** Runs the test that `orrery init` writes for a chart. */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { compileFunction } from 'node:vm'
import { scenario } from 'kube-orrery'
import { formatDiagnostics, runScenario } from 'kube-orrery/testing'
import { beforeEach, expect, test } from 'vitest'
import { initCommand } from '#cli/commands/init'
import { createTempDirectory, runCliCommand } from '#test/support/cli'
import { useHelm, writeChartOf } from '#test/support/helm'
import { createWorkload, withMetadata } from '#test/support/secret-writers'

const directory = createTempDirectory()
const NAMESPACE = { apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'other' } }
const ON_DELETE = { updateStrategy: { type: 'OnDelete' } }
const HOST_PORT = { containers: [{ name: 'web', image: 'acme/web:1', ports: [{ containerPort: 80, hostPort: 80 }] }] }

beforeEach((context) => useHelm(context, 4))

const runFirstTest = (...objects: object[]) => initAndRun(writeChartOf(directory, objects))

async function initAndRun(chart: string) {
  writeFileSync(join(chart, 'package.json'), JSON.stringify({ devDependencies: { 'kube-orrery': '*' } }))
  await runCliCommand(initCommand(), chart)
  const code = readFileSync(join(chart, 'chart.test.ts'), 'utf8')
    .replaceAll(/^import .*/gm, '')
    .replace('import.meta.dirname', 'folder')
    .replace(' as const', '')
    .replace('scenarioTest(', 'return scenario(')
  return runScenario(compileFunction(code, ['folder', 'join', 'scenario'])(chart, join, scenario))
}

test.each([
  ['Deployment', { replicas: 3 }],
  ['DaemonSet', { updateStrategy: { rollingUpdate: { maxSurge: 1, maxUnavailable: 0 } } }],
])('a %s whose rollout needs a host port that is taken on every node fails', async (kind, spec) => {
  const result = await runFirstTest(
    NAMESPACE,
    withMetadata(createWorkload('web', HOST_PORT, spec, kind), { namespace: 'other' }),
  )
  expect(result.status).toBe('failed')
  expect(formatDiagnostics(result)).toMatch(/it is restarted[^]*free ports/)
})

test('a Deployment that is installed paused fails, since it never gets its pods', async () => {
  const result = await runFirstTest(createWorkload('web', {}, { replicas: 2, paused: true }))
  expect(result.status).toBe('failed')
  expect(formatDiagnostics(result)).toContain('paused')
})

test('under Helm 3, a LoadBalancer Service that init has not recognized names the cloud option', async (context) => {
  useHelm(context, 3)
  const spec = { type: '{{ print `Load` `Balancer` }}', selector: { app: 'web' }, ports: [{ port: 80 }] }
  const service = { apiVersion: 'v1', kind: 'Service', metadata: { name: 'web' }, spec }
  expect(formatDiagnostics(await runFirstTest(service, createWorkload('web')))).toContain('`cloud` option')
})

const SLOW_STOP = {
  terminationGracePeriodSeconds: 300,
  containers: [{ name: 'db', image: 'acme/db:1', lifecycle: { preStop: { sleep: { seconds: 240 } } } }],
}

test.each([
  ['no workloads', [NAMESPACE]],
  ['a slow rollout', [createWorkload('db', SLOW_STOP, { replicas: 3 }, 'StatefulSet')]],
  [
    'workloads that a restart replaces in part or not at all',
    [
      NAMESPACE,
      createWorkload('web', HOST_PORT, { replicas: 2 }),
      withMetadata(createWorkload('web'), { namespace: 'other' }),
      createWorkload('idle', {}, { replicas: 0 }),
      createWorkload('paused', {}, { replicas: 0, paused: true }),
      createWorkload('agent', {}, ON_DELETE, 'DaemonSet'),
      createWorkload('gpu', { nodeSelector: { gpu: 'yes' } }, {}, 'DaemonSet'),
      createWorkload('vault', {}, ON_DELETE, 'StatefulSet'),
      createWorkload('canary', {}, { replicas: 2, updateStrategy: { rollingUpdate: { partition: 1 } } }, 'StatefulSet'),
    ],
  ],
])('a chart with %s passes', async (_, objects) => {
  const result = await runFirstTest(...objects)
  expect(result.status, formatDiagnostics(result)).toBe('passed')
  expect(result.warnings).toEqual([])
})

test.for([
  [3, 'LoadBalancer', true],
  [3, 'ClusterIP', false],
  [4, 'LoadBalancer', false],
] as const)('under Helm %i, a Service of type %s passes, on a cloud: %s', async ([major, type, hasCloud], context) => {
  useHelm(context, major)
  const spec = { type: '{{ .Values.service.type }}', selector: { app: 'web' }, ports: [{ port: 80 }] }
  const service = { apiVersion: 'v1', kind: 'Service', metadata: { name: 'web' }, spec }
  const chart = writeChartOf(directory, [service, createWorkload('web')])
  writeFileSync(join(chart, 'values.yaml'), `service:\n  # type: LoadBalancer\n  type: ${type}`)
  const result = await initAndRun(chart)
  expect(result.status, formatDiagnostics(result)).toBe('passed')
  expect(readFileSync(join(chart, 'chart.test.ts'), 'utf8').includes('cloud:')).toBe(hasCloud)
})
