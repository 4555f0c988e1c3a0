/**
 * The real Helm and kubectl, against a real API server, are the oracle of the check's experiment `upgrade`. They must
 * refuse the same changes as the check, and lose the same ports.
 */
import { spawnSync } from 'node:child_process'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { loadManifests } from '#cli/public-api/node'
import type { Service } from '#protocol/objects'
import { checkManifests } from '#runtime/public-api/testing'
import { createTempDirectory } from '#test/support/cli'
import { job, object, service, web } from '#test/support/fixtures/manifest-check'
import { useHelm, writeChartOf } from '#test/support/helm'
import { skipUnlessInstalled } from '#test/support/prerequisites'
import { explainMissing } from '#test/support/real-kubernetes'
import { RELEASE, startControlPlane } from './control-plane.ts'

const directory = createTempDirectory()

const single = (spec = {}, container = {}, pod = {}) => web({ replicas: 1, ...spec }, pod, container)
const recreated = single({ strategy: { type: 'Recreate' } })
const statefulSet = (spec = {}) => ({ ...single(spec), kind: 'StatefulSet' })
const withPorts = (...ports: object[]) => service({ ports })
const TCP = { name: 'tcp', port: 80, protocol: 'TCP' }
const UDP = { name: 'udp', port: 80, protocol: 'UDP' }
const withEnv = (...env: object[]) => single({}, { env })
const POD_NAME = { name: 'A', valueFrom: { fieldRef: { fieldPath: 'metadata.name' } } }
const withVolume = (source: object) => single({}, {}, { volumes: [{ name: 'data', ...source }] })

const CHANGES: Record<string, readonly [before: object, after: object]> = {
  'to Recreate': [single(), recreated],
  'to Recreate, with a null': [single(), single({ strategy: { type: 'Recreate', rollingUpdate: null } })],
  'to Recreate, from explicit limits': [
    single({ strategy: { rollingUpdate: { maxSurge: 1, maxUnavailable: 0 } } }),
    recreated,
  ],
  'to Recreate, from one explicit limit': [single({ strategy: { rollingUpdate: { maxSurge: 1 } } }), recreated],
  'from Recreate': [recreated, single()],
  'to maxSurge: 0': [single(), single({ strategy: { rollingUpdate: { maxSurge: 0, maxUnavailable: 1 } } })],
  'to OnDelete': [statefulSet(), statefulSet({ updateStrategy: { type: 'OnDelete' } })],
  'another kind of probe': [single(), single({}, { readinessProbe: { httpGet: { port: 80 } } })],
  'a value becomes a reference': [withEnv({ name: 'A', value: 'a' }), withEnv(POD_NAME)],
  'a repeated variable': [single(), withEnv({ name: 'A', value: 'a' }, { name: 'A', value: 'b' })],
  'another kind of volume': [withVolume({ emptyDir: {} }), withVolume({ hostPath: { path: '/tmp' } })],
  'a further protocol': [withPorts(TCP), withPorts(TCP, UDP)],
  'a further protocol, beside the default': [
    withPorts({ name: 'tcp', port: 80 }),
    withPorts({ name: 'tcp', port: 80 }, UDP),
  ],
  'one protocol less': [withPorts(TCP, UDP), withPorts(TCP)],
  'a further port': [withPorts(TCP), withPorts(TCP, { ...UDP, port: 81 })],
  'to a headless Service': [service(), service({ clusterIP: 'None' })],
  'from NodePort to ClusterIP': [service({ type: 'NodePort' }), service()],
  "a Job's command": [object('batch/v1', 'Job', job('true')), object('batch/v1', 'Job', job('echo'))],
}

let plane: Awaited<ReturnType<typeof startControlPlane>> | undefined
let namespaceCount = 0
beforeAll(async () => {
  if (explainMissing(RELEASE, ['kube-apiserver', 'kube-controller-manager']) === undefined)
    plane = await startControlPlane()
})
afterAll(() => plane?.stop())

function runReal(program: string, ...args: string[]) {
  const env = { PATH: process.env['PATH'], HOME: directory, KUBECONFIG: plane?.kubeconfig }
  return spawnSync(program, args, { env, encoding: 'utf8' })
}

const listPorts = ({ spec }: Service): string[] =>
  (spec.ports ?? []).map(({ port, protocol = 'TCP' }) => `${port}/${protocol}`)

describe.for([4, 3, 'kubectl'] as const)('with %s', (tool) => {
  test.for(Object.entries(CHANGES))('%s', async ([, versions], context) => {
    skipUnlessInstalled(context, `Kubernetes ${RELEASE}`, plane !== undefined)
    if (tool !== 'kubectl') useHelm(context, tool)
    const charts = versions.map((each) => writeChartOf(directory, [each]))
    const [before = '', after = ''] = charts.map((chart) => (tool === 'kubectl' ? join(chart, 'templates') : chart))

    const namespace = `change-${++namespaceCount}`
    const deploy = (path: string) =>
      tool === 'kubectl'
        ? runReal('kubectl', 'apply', '-n', namespace, '-f', path)
        : runReal('helm', 'upgrade', '--install', '-n', namespace, 'app', path)
    runReal('kubectl', 'create', 'namespace', namespace)
    expect(deploy(before)).toMatchObject({ status: 0 })
    const isRefused = deploy(after).status !== 0
    let dropped: string[] = []
    if (!isRefused && 'kind' in versions[1] && versions[1].kind === 'Service') {
      const live = listPorts(JSON.parse(runReal('kubectl', 'get', 'service/web', '-n', namespace, '-o', 'json').stdout))
      dropped = listPorts(versions[1] as Service).filter((port) => !live.includes(port))
    }

    const options = { experiments: ['upgrade'], verify: false, lookAhead: 0, cluster: { nodes: 1, zones: 1 } }
    const [base, next] = [await loadManifests(before), await loadManifests(after)]
    const check = () => checkManifests(next, { ...options, base }).findings
    if (tool === 4 && context.task.name === 'a repeated variable') {
      // The check installs the new version first, which is refused as well.
      expect(isRefused).toBe(true)
      return expect(check).toThrow('duplicate entries')
    }
    const findings = check()
    expect({
      isRefused: findings.some(({ cause }) => cause === 'rejected'),
      dropped: findings.filter(({ cause }) => cause === 'dropped-port').map(({ detail }) => detail),
    }).toEqual({ isRefused, dropped })
  })
})
