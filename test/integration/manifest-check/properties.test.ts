import { expect, test } from 'vitest'
import type { Manifest } from '#machines/index'
import { checkManifests, type ExperimentName, ManifestCheck } from '#testing/index'

const labels = { app: 'web' }
const selector = { matchLabels: labels }
const object = (apiVersion: string, kind: string, spec: object, metadata = {}) => ({
  apiVersion,
  kind,
  metadata: { name: 'web', ...metadata },
  spec,
})
const server = {
  name: 'web',
  image: 'nginx',
  ports: [{ containerPort: 80 }],
  readinessProbe: { tcpSocket: { port: 80 }, periodSeconds: 2 },
  lifecycle: { preStop: { sleep: { seconds: 5 } } },
}
const web = (spec = {}, pod = {}, container = {}) =>
  object('apps/v1', 'Deployment', {
    replicas: 2,
    selector,
    template: { metadata: { labels }, spec: { containers: [{ ...server, ...container }], ...pod } },
    ...spec,
  })
const service = (spec = {}) => object('v1', 'Service', { selector: labels, ports: [{ port: 80 }], ...spec })
const budget = (spec = {}, metadata = {}) =>
  object('policy/v1', 'PodDisruptionBudget', { selector, maxUnavailable: 1, ...spec }, metadata)
const script = (text: string) => ({ image: 'busybox', command: ['sh', '-c', text] })
const job = (text: string) => ({
  backoffLimit: 0,
  template: { spec: { restartPolicy: 'Never', containers: [{ name: 'c', ...script(text) }] } },
})
const client = (value: string) =>
  object('v1', 'Pod', { containers: [{ name: 'c', ...script('sleep 9999'), env: [{ name: 'API_URL', value }] }] })
const together = {
  affinity: {
    podAffinity: {
      requiredDuringSchedulingIgnoredDuringExecution: [
        { topologyKey: 'kubernetes.io/hostname', labelSelector: selector },
      ],
    },
  },
}
const autoscaler = (name: string) =>
  object('autoscaling/v2', 'HorizontalPodAutoscaler', {
    maxReplicas: 4,
    scaleTargetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name },
  })

test.each<[string, ExperimentName, Manifest[]]>([
  ['no-endpoints', 'deploy', [web(), service({ selector: { app: 'wbe' } })]],
  ['port-not-served', 'deploy', [web(), service({ ports: [{ port: 80, targetPort: 81 }] })]],
  ['dependency web:8080', 'deploy', [web(), service(), client('http://web:8080/api')]],
  ['dependency wbe:80', 'deploy', [web(), service(), client('http://wbe')]],
  [
    'dependency web:80',
    'deploy',
    [web(), service(), client('web:80'), object('networking.k8s.io/v1', 'NetworkPolicy', { podSelector: selector })],
  ],
  [
    'backend web',
    'deploy',
    [
      web(),
      service(),
      object('networking.k8s.io/v1', 'Ingress', { defaultBackend: { service: { name: 'web', port: { number: 81 } } } }),
    ],
  ],
  ['no-pods', 'deploy', [web(), budget({ selector: { matchLabels: { app: 'wbe' } } })]],
  ['inactive', 'deploy', [web(), autoscaler('web')]],
  ['inactive', 'deploy', [web(), autoscaler('wbe')]],
  ['unfinished', 'deploy', [object('batch/v1', 'Job', job('sleep 9999'))]],
  ['crash', 'deploy', [object('batch/v1', 'CronJob', { schedule: '@yearly', jobTemplate: { spec: job('exit 1') } })]],
  ['quota', 'rollout', [object('v1', 'ResourceQuota', { hard: { pods: '2' } }), web()]],
  [
    'dropped-requests',
    'rollout',
    [web({}, {}, { ...script('sleep 9; httpd -f -p 80'), readinessProbe: undefined }), service()],
  ],
  ['update-strategy', 'bad-release', [web({ strategy: { type: 'Recreate' } })]],
  ['colocated-replicas', 'drain', [web({}, together)]],
  ['overlapping-budgets', 'drain', [web(), budget(), budget({}, { name: 'other' })]],
  ['bare-pod', 'drain', [client('https://example.com')]],
  ['not-evicted', 'node-loss', [web({}, { tolerations: [{ operator: 'Exists' }] })]],
  ['finalizer', 'teardown', [{ ...service(), metadata: { name: 'web', finalizers: ['example.com/hold'] } }, web()]],
])('reports %s in %s (%#)', (cause, experiment, manifests) => {
  expect(checkManifests(manifests, { experiments: [experiment], verify: false, timeout: '1m' }).findings).toMatchObject(
    [{ cause, experiment }],
  )
})

const unknown = { image: 'shop/web' }
const slow = { readinessProbe: { ...server.readinessProbe, initialDelaySeconds: 40 } }
const targeting = (targetPort: number | string) => service({ ports: [{ port: 80, targetPort }] })
const probing = (port: number) => web({}, {}, { ...unknown, livenessProbe: { httpGet: { port } } })
const daemonSet = (os: string) => ({
  ...web({ replicas: undefined }, { nodeSelector: { 'kubernetes.io/os': os } }),
  kind: 'DaemonSet',
})
const stopping = (terminationGracePeriodSeconds: number) =>
  web(
    {},
    { terminationGracePeriodSeconds },
    script('trap "sleep 20; exit 0" TERM; httpd -p 80; while true; do sleep 1; done'),
  )
const waiting = web(
  {},
  { initContainers: [{ name: 'wait', ...script('until nslookup web.default.svc.cluster.local; do sleep 5; done') }] },
)
const abrupt = web({ replicas: 4 }, {}, { lifecycle: undefined })

test.each<[string, string, ExperimentName, Manifest[], Manifest[]]>([
  [
    'undeclared-port',
    'warning',
    'deploy',
    [web({}, {}, unknown), targeting(81)],
    [web({}, {}, { ...unknown, args: ['--listen=:81'] }), targeting(81)],
  ],
  ['undeclared-port', 'warning', 'deploy', [probing(81)], [probing(81), targeting(81)]],
  [
    'port-not-served',
    'error',
    'deploy',
    [web({}, {}, unknown), targeting('http')],
    [web({}, {}, unknown), targeting(80)],
  ],
  ['node-selection', 'warning', 'deploy', [daemonSet('Linux')], [daemonSet('linux')]],
  [
    'init-container',
    'error',
    'deploy',
    [waiting, service({ clusterIP: 'None' })],
    [waiting, service({ clusterIP: 'None', publishNotReadyAddresses: true })],
  ],
  ['killed-on-shutdown', 'warning', 'rollout', [stopping(10)], [stopping(40)]],
  [
    'dropped-requests',
    'warning',
    'rollout',
    [abrupt, service()],
    [abrupt, service({ ports: [{ name: 'metrics', port: 80 }] })],
  ],
  ['no-budget', 'warning', 'drain', [web({}, {}, slow)], [web({}, {}, slow), budget()]],
])('reports %s as %s in %s only for the faulty input (%#)', (cause, severity, experiment, bad, good) => {
  const check = (manifests: Manifest[]) =>
    checkManifests(manifests, { experiments: [experiment], verify: false, timeout: '2m' }).findings
  expect(check(bad)).toMatchObject([{ cause, severity }])
  expect(check(good)).toEqual([])
})

test('a suggested preStop sleep extends a short grace period', () => {
  const hurried = web({ replicas: 4 }, { terminationGracePeriodSeconds: 5 }, { lifecycle: undefined })
  const { findings } = checkManifests([hurried, service()], { experiments: ['rollout'] })
  expect(findings[0]?.patch?.patch).toHaveProperty('spec.template.spec.terminationGracePeriodSeconds', 10)
})

test('a client without cluster DNS does not make an isolated Service look broken', () => {
  const agent = object('v1', 'Pod', { dnsPolicy: 'Default', containers: [{ name: 'c', ...script('sleep 9999') }] })
  const policy = object('networking.k8s.io/v1', 'NetworkPolicy', { podSelector: selector })
  const report = checkManifests([web(), service({ clusterIP: 'None' }), policy, agent], { experiments: ['deploy'] })
  expect(report.findings).toEqual([])
  expect(report.measurements[0]?.message).toContain('NetworkPolicies admit no workload')
})

test('zone-loss tries every zone when node-loss does not run', () => {
  const { jobs } = new ManifestCheck([daemonSet('linux')], { experiments: ['zone-loss'] })
  expect(jobs.flatMap(({ target }) => target ?? [])).toEqual(['zone-a', 'zone-b', 'zone-c'])
})

test('a sound application passes every experiment, and its outages are measured', () => {
  const { findings, experiments, measurements } = checkManifests([web(), service(), budget()])
  expect(findings).toEqual([])
  expect(experiments.filter(({ passed }) => !passed)).toEqual([{ name: 'config-change', runs: 0, passed: null }])
  expect(measurements.find(({ experiment }) => experiment === 'node-loss')?.outageMs).toBeGreaterThan(20_000)
})

test('a patch that does not help is not verified', () => {
  const { findings } = checkManifests([web({ replicas: 1, strategy: { type: 'Recreate' } })], {
    experiments: ['rollout'],
  })
  expect(findings).toMatchObject([{ cause: 'single-replica', verified: false }])
})

test('thresholds, suppressions and failOn decide the verdict', () => {
  const check = (settings: object) =>
    checkManifests([web({ replicas: 1 }), service()], {
      experiments: ['pod-loss'],
      verify: false,
      failOn: 'warning',
      ...settings,
    })
  const suppress = [{ object: 'Deployment/*', property: 'available' }]
  expect(check({}).ok).toBe(false)
  expect(check({ suppress })).toMatchObject({ ok: true, suppressed: [{ cause: 'single-replica' }] })
  expect(check({ suppress, maxOutage: '1s' }).findings).toMatchObject([{ cause: 'long-outage' }])
  expect(() => check({ experiments: ['drian'] })).toThrow(
    /experiments\[0\]: unknown value "drian"; did you mean "drain"/,
  )
})

test('a liveness probe that depends on another Service restarts a bystander', () => {
  const livenessProbe = { exec: { command: ['nc', '-z', 'web', '80'] }, initialDelaySeconds: 20, periodSeconds: 1 }
  const pod = object(
    'v1',
    'Pod',
    {
      terminationGracePeriodSeconds: 1,
      containers: [{ name: 'c', ...script('sleep 9999'), livenessProbe }],
    },
    { name: 'client' },
  )
  const { findings } = checkManifests([web(), service(), pod], { experiments: ['pod-loss'] })
  expect(findings[0]).toMatchObject({ property: 'bystanders', cause: 'restarts', object: 'Pod/default/client' })
})
