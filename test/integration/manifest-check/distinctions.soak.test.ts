/** Similar inputs that the check must tell apart: an error from a warning, and a finding from a measurement. */
import { expect, test } from 'vitest'
import { ManifestCheck } from '#runtime/manifest-check/check-manifests'
import type { Manifest } from '#runtime/public-api/index'
import { type CheckManifestsOptions, checkManifests, type ExperimentName } from '#runtime/public-api/testing'
import {
  autoscaler,
  budget,
  client,
  configMap,
  networkPolicy,
  object,
  pod,
  script,
  service,
  statefulSet,
  targeting,
  together,
  web,
} from '#test/support/fixtures/manifest-check'

const SMALL: CheckManifestsOptions = { verify: false, timeout: '30s', cluster: { nodes: 1, zones: 1 } }
const TWO_NODES = { cluster: { nodes: 2, zones: 2 } }
const check = (manifests: Manifest[], experiment: ExperimentName = 'deploy', options: CheckManifestsOptions = {}) =>
  checkManifests(manifests, { ...SMALL, experiments: [experiment], ...options })
const requesting = (cpu: string) => ({ resources: { requests: { cpu } } })

test.each<[string, Manifest[]]>([
  ['the Service has no pod selector, or is an ExternalName', [web(), service({ selector: undefined })]],
  [
    'the Service has no pod selector, or is an ExternalName',
    [web(), service({ type: 'ExternalName', externalName: 'example.com' })],
  ],
  ['the workload behind the Service has no ready pods', [web({ replicas: 0 }), service()]],
])('a Service is not checked if %s', (reason, manifests) => {
  expect(check(manifests)).toMatchObject({
    findings: [],
    measurements: [{ object: 'Service/default/web', message: `not checked: ${reason}` }],
  })
})

test.each([
  ['NodePort', [{ cause: 'node-port' }]],
  ['LoadBalancer', []],
])('a node without a local endpoint of a %s Service has the findings %j', (type, findings) => {
  const manifests = [web({ replicas: 1 }), service({ type, externalTrafficPolicy: 'Local' })]
  expect(check(manifests, 'deploy', TWO_NODES).findings).toMatchObject(findings)
})

test.each([
  [[], 'none'],
  [[{ name: 'http', containerPort: 80 }, { containerPort: 9 }], '80 (http), 9'],
])('the evidence for an unserved targetPort lists the ports %j', (ports, declared) => {
  const [finding] = check([web({}, {}, { ports }), targeting(81)]).findings
  expect(finding?.evidence[1]).toBe(
    `The targetPort is 81, and Deployment/default/web declares these ports: ${declared}`,
  )
})

test.each<[string, string, Manifest, object[]]>([
  ['warning', 'is isolated and names no host', pod('client'), []],
  ['error', 'names a Service', client('http://web'), []],
  ['error', 'may reach other ports', pod('client'), [{ ports: [{ port: 443 }] }]],
])('blocked DNS is a %s for a pod that %s', (severity, _, workload, egress) => {
  const policy = networkPolicy({ podSelector: {}, policyTypes: ['Egress'], egress })
  expect(check([workload, policy]).findings).toMatchObject([{ cause: 'dns', severity }])
})

test('an autoscaler is inactive if one of its metrics lacks a request', () => {
  const metrics = ['cpu', 'memory'].map((name) => ({
    type: 'Resource',
    resource: { name, target: { type: 'Utilization', averageUtilization: 80 } },
  }))
  const { spec, ...rest } = autoscaler('web')
  const measuring = { ...rest, spec: { ...spec, metrics } }
  const { findings } = check([web({}, {}, requesting('100m')), measuring])
  expect(findings).toMatchObject([{ cause: 'inactive', severity: 'warning' }])
})

test.each([
  [{ cpu: '100m' }, []],
  [{ memory: '64Mi' }, [{ cause: 'inactive' }]],
])('a CPU autoscaler of pods with the pod-level requests %j has the findings %j', (requests, findings) => {
  expect(check([web({}, { resources: { requests } }), autoscaler('web')]).findings).toMatchObject(findings)
})

test('a scheduling failure that was overcome is neither the cause nor evidence', () => {
  const blocker = pod('blocker', { restartPolicy: 'Never' }, { ...script('sleep 5'), ...requesting('3') })
  const unready = web({ replicas: 1 }, {}, { ...requesting('3'), readinessProbe: { tcpSocket: { port: 81 } } })
  const { findings } = check([blocker, unready])
  expect(findings).toMatchObject([{ cause: 'readiness-probe' }])
  expect(findings[0]?.evidence.join()).not.toContain('FailedScheduling')
})

test('only a Deployment gets a patch for its skew', () => {
  const constraint = { topologyKey: 'kubernetes.io/hostname', maxSkew: 1, whenUnsatisfiable: 'DoNotSchedule' }
  const spread = {
    ...together,
    topologySpreadConstraints: [{ ...constraint, labelSelector: { matchLabels: { a: 'b' } } }],
  }
  const patchCounts = [web({}, spread), statefulSet({}, spread)].map((workload) => {
    const { violations } = new ManifestCheck([workload], { ...SMALL, ...TWO_NODES }).run({ experiment: 'deploy' })
    return violations.map(({ cause, patches }) => [cause, patches?.length])
  })
  expect(patchCounts).toEqual([[['skew', 1]], [['skew', 0]]])
})

test('a workload that fits on no other node is a warning after the loss of its own', () => {
  const pinned = web({ replicas: 1 }, {}, requesting('3'))
  const { findings } = check([pinned, pod('other', {}, requesting('3'))], 'node-loss', TWO_NODES)
  expect(findings.filter(({ property }) => property === 'recovers')).toMatchObject([
    { object: 'Deployment/default/web', severity: 'warning', cause: 'capacity', assumption: expect.any(String) },
  ])
})

test('a workload that must not share a node assumes that the lost one is not replaced', () => {
  const apart = { topologyKey: 'kubernetes.io/hostname', labelSelector: { matchLabels: { app: 'other' } } }
  const avoiding = { affinity: { podAntiAffinity: { requiredDuringSchedulingIgnoredDuringExecution: [apart] } } }
  const other = { ...pod('other'), metadata: { name: 'other', labels: { app: 'other' } } }
  const { findings } = check([other, web({ replicas: 1 }, avoiding)], 'node-loss', TWO_NODES)
  expect(findings.filter(({ property }) => property === 'recovers')).toMatchObject([
    { cause: 'placement', assumption: 'No node is added to replace the lost one.' },
  ])
})

test.each<[string, Manifest[], object[]]>([
  ['capacity', [web({}, {}, requesting('1500m'))], []],
  [
    'quota',
    [object('v1', 'ResourceQuota', { hard: { pods: '2' } }), web({}, {}, requesting('100m'))],
    [{ severity: 'warning' }],
  ],
])(
  'an autoscaled workload that cannot grow is reported, unless nodes can be added (%s)',
  (cause, manifests, expected) => {
    const { spec, ...rest } = autoscaler('web')
    const fromTwo = { ...rest, spec: { ...spec, minReplicas: 2 } }
    const { findings, measurements } = check([...manifests, fromTwo], 'scale')
    expect(findings).toMatchObject(expected)
    expect(measurements.some(({ message }) => message.endsWith(`(${cause})`))).toBe(expected.length === 0)
  },
)

test.each([1, 2, 3, 4])('a broken release finds the requests that a stopping pod drops with seed %i', (seed) => {
  const hasty = web({ replicas: 4 }, {}, { lifecycle: undefined })
  const { findings } = check([hasty, service()], 'bad-release', { cluster: { ...SMALL.cluster, seed } })
  expect(findings).toMatchObject([{ cause: 'dropped-requests', experiment: 'bad-release' }])
})

test('the series of failed requests rises from 0 to their number during an outage', () => {
  const deployed = new ManifestCheck([web({ replicas: 1 }), service()], { ...SMALL, maxOutage: '1ms' })
  const { series, violations } = deployed.run({
    experiment: 'pod-loss',
    variant: 'all',
    target: 'Deployment/default/web',
  })
  const counts = series.find(({ metric }) => metric === 'failedRequests')?.points.map(([, count]) => count)
  const message = violations.find(({ cause }) => cause === 'long-outage')?.message ?? ''
  expect(counts).toEqual([0, Number.parseInt(message, 10)])
})

test('a Namespace that only waits for its contents is not reported', () => {
  const namespace = { apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'shop' } }
  const held = configMap({ metadata: { name: 'web', namespace: 'shop', finalizers: ['example.com/hold'] } })
  expect(check([namespace, held], 'teardown').findings).toMatchObject([{ object: 'ConfigMap/shop/web' }])
})

test('a single replica with its own volume is not told to scale, and its stuck rollback is informational', () => {
  const claim = {
    metadata: { name: 'data' },
    spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } },
  }
  const database = statefulSet({ replicas: 1, podManagementPolicy: 'OrderedReady', volumeClaimTemplates: [claim] })
  const { findings, measurements } = checkManifests([database, service(), budget()], {
    ...SMALL,
    experiments: ['bad-release'],
  })
  expect(findings).toMatchObject([{ cause: 'single-replica', fix: expect.stringContaining('own replication') }])
  expect(measurements.map(({ message }) => message)).toContainEqual(expect.stringContaining('waits for its broken pod'))
})

test('a workload that does not start because of an assumption makes the check inconclusive, unless that is known', () => {
  const manifests = [web(), pod('large', {}, requesting('500'))]
  expect(check(manifests)).toMatchObject({ status: 'inconclusive', inconclusive: [{ object: 'Pod/default/large' }] })
  expect(check(manifests, 'deploy', { suppress: [{ cause: 'capacity' }] }).status).toBe('passed')
})

test.each([
  ['API_PORT', []],
  ['PORT', [{ cause: 'dependency' }]],
])('the port of API_URL may be in %s: %j', (name, findings) => {
  const env = [
    { name: 'API_URL', value: 'http://web' },
    { name, value: '8080' },
  ]
  const manifests = [web(), service({ ports: [{ port: 8080, targetPort: 80 }] }), pod('client', {}, { env })]
  expect(check(manifests).findings).toMatchObject(findings)
})
