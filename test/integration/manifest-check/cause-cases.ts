/** For each cause, an input in which it appears and a similar one in which it does not. */

import { readFileSync } from 'node:fs'
import type { FindingCause } from '#runtime/manifest-check/rules/index'
import type { Manifest } from '#runtime/public-api/index'
import type { CheckManifestsOptions, ExperimentName } from '#runtime/public-api/testing'
import {
  abrupt,
  access,
  annotatePods,
  autoscaler,
  budget,
  calling,
  client,
  configMap,
  configured,
  cronJob,
  crowded,
  daemonSet,
  job,
  networkPolicy,
  object,
  pod,
  policy,
  probing,
  script,
  selector,
  service,
  slow,
  statefulSet,
  stopping,
  targeting,
  together,
  unknown,
  waiting,
  web,
  worker,
} from '#test/support/fixtures/manifest-check'

export const readIncident = (name: string) => readFileSync(new URL(`incidents/${name}.yaml`, import.meta.url), 'utf8')

/** The pairs in `incidents/`, and whether a patch is verified. */
export const INCIDENTS = [
  ['anti-affinity-blocks-rollout', 'rollout', 'placement', 'error', true],
  ['apply-resets-hpa-replicas', 'reapply', 'below-minimum', 'error', false],
  ['configmap-subpath', 'config-change', 'stale-configuration', 'warning', false],
  ['external-traffic-local', 'deploy', 'node-port', 'warning', true],
  ['liveness-kills-slow-start', 'deploy', 'liveness-probe', 'error', true],
  ['memory-over-limit', 'deploy', 'out-of-memory', 'error', false],
  ['namespace-stuck-on-apiservice', 'teardown', 'unavailable-api', 'error', false],
  ['networkpolicy-blocks-dns', 'deploy', 'dns', 'error', true],
  ['pdb-blocks-drain', 'drain', 'no-disruptions', 'error', true],
  ['priority-preempts-production', 'scale', 'preemptions', 'warning', false],
  ['rollout-without-prestop', 'rollout', 'dropped-requests', 'warning', true],
  ['run-as-non-root', 'deploy', 'runs-as-root', 'error', false],
  ['rwo-multi-attach', 'rollout', 'multi-attach', 'error', true],
  ['statefulset-rollback-stuck', 'bad-release', 'ordered-rollback', 'warning', false],
  ['webhook-blocks-own-pods', 'pod-loss', 'webhook', 'error', true],
] as const

type CauseCase = readonly [
  cause: FindingCause,
  severity: 'error' | 'warning',
  experiment: ExperimentName,
  faulty: Manifest[],
  sound: Manifest[],
  options?: CheckManifestsOptions,
]

const withContainer = (container: object) => web({}, {}, container)
const withBehaviour = (behaviour: string, workload = web()) =>
  annotatePods(workload, { 'orrery.dev/behaviour': behaviour })
const requesting = (cpu: string) => withContainer({ resources: { requests: { cpu } } })
const quota = (pods: string) => object('v1', 'ResourceQuota', { hard: { pods } })
const ingress = (number: number) =>
  object('networking.k8s.io/v1', 'Ingress', { defaultBackend: { service: { name: 'web', port: { number } } } })
const finalized = (finalizers: string[]) => ({ ...service(), metadata: { name: 'web', finalizers } })
const hook = (text: string) => object('batch/v1', 'Job', job(text), { annotations: { 'helm.sh/hook': 'pre-install' } })
const readingEnv = withContainer({ envFrom: [{ configMapRef: { name: 'web' } }] })
const readingKey = (key: string) =>
  withContainer({
    env: [{ name: 'A', valueFrom: { configMapKeyRef: { name: 'web', key } } }],
    envFrom: [{ secretRef: { name: 'absent', optional: true } }],
  })
const patientProbe = { tcpSocket: { port: 81 }, periodSeconds: 2, failureThreshold: 100 }
const tolerating = (toleration: object) => web({}, { tolerations: [{ operator: 'Exists', ...toleration }] })
const podsWith = (metadata: object) => {
  const { spec, ...rest } = web()
  const { template } = spec as { template: object }
  return { ...rest, spec: { ...spec, template: { ...template, metadata: { labels: { app: 'web' }, ...metadata } } } }
}

const mounting = web({ replicas: 1 }, { volumes: [{ name: 'v', persistentVolumeClaim: { claimName: 'web' } }] })
const storage = { accessModes: ['ReadWriteMany'], storageClassName: '' }
const claim = object('v1', 'PersistentVolumeClaim', { ...storage, resources: { requests: { storage: '1Gi' } } })
const volumeOn = (...values: string[]) =>
  object('v1', 'PersistentVolume', {
    ...storage,
    capacity: { storage: '1Gi' },
    local: { path: '/data' },
    nodeAffinity: {
      required: {
        nodeSelectorTerms: [{ matchExpressions: [{ key: 'kubernetes.io/hostname', operator: 'In', values }] }],
      },
    },
  })

const spreading = (labelSelector: object) =>
  web(
    {},
    {
      ...together,
      topologySpreadConstraints: [
        { topologyKey: 'kubernetes.io/hostname', maxSkew: 1, whenUnsatisfiable: 'DoNotSchedule', labelSelector },
      ],
    },
  )
const probeOf = (host: string) => ({
  exec: { command: ['nc', '-z', host, '80'] },
  initialDelaySeconds: 20,
  periodSeconds: 1,
})
const withHeap = (value: string) =>
  withContainer({ env: [{ name: 'JAVA_OPTS', value }], resources: { limits: { memory: '512Mi' } } })
const backed = (...others: Manifest[]) => [web(), service(), ...others]
const deletionWebhook = (failurePolicy: string) => ({
  apiVersion: 'admissionregistration.k8s.io/v1',
  kind: 'ValidatingWebhookConfiguration',
  metadata: { name: 'guard' },
  webhooks: [
    {
      name: 'guard.example.test',
      failurePolicy,
      sideEffects: 'None',
      admissionReviewVersions: ['v1'],
      clientConfig: { service: { namespace: 'default', name: 'guard' } },
      rules: [{ apiGroups: [''], apiVersions: ['v1'], operations: ['DELETE'], resources: ['namespaces'] }],
    },
  ],
})
/** Two pods cross a node's eviction threshold, but stay below its capacity, where the kernel would kill one first. */
const hungry = (memory: string) =>
  withBehaviour('memory: 4060Mi', web({ replicas: 1 }, {}, { resources: { requests: { memory } } }))
/** Its replacement is ready at once, but listens only after `startAfter`. */
const lateListener = (container: object) =>
  withBehaviour('readyAfter: 55s', web({}, {}, { ...unknown, readinessProbe: undefined, ...container }))

const preferablyTogether = {
  affinity: {
    nodeAffinity: {
      preferredDuringSchedulingIgnoredDuringExecution: [
        { weight: 100, preference: { matchFields: [{ key: 'metadata.name', operator: 'In', values: ['node-1'] }] } },
      ],
    },
  },
}
const onlyBackend = [web({ replicas: 1 }), service()]

const draining = (terminationGracePeriodSeconds: number, command = 'sleep 20') =>
  web({}, { terminationGracePeriodSeconds }, { lifecycle: { preStop: { exec: { command: ['sh', '-c', command] } } } })
const hourly = (text: string, concurrencyPolicy = 'Allow') => cronJob(text, { schedule: '@hourly', concurrencyPolicy })
const unknownCronJob = (schedule: string, spec = {}) => {
  const template = { spec: { restartPolicy: 'Never', containers: [{ name: 'c', ...unknown }] } }
  return cronJob('', { schedule, jobTemplate: { spec: { template, ...spec } } })
}
const GATEWAY_API = 'gateway.networking.k8s.io/v1'
const httpRoute = (port: number, sectionName = 'http') => [
  object(GATEWAY_API, 'Gateway', { listeners: [{ name: 'http', port: 80, protocol: 'HTTP' }] }),
  object(GATEWAY_API, 'HTTPRoute', {
    parentRefs: [{ name: 'web', sectionName }],
    rules: [{ backendRefs: [{ name: 'web', port }] }],
  }),
]
const staying = (tolerationSeconds: number) =>
  web({ replicas: 1 }, { tolerations: [{ operator: 'Exists', effect: 'NoExecute', tolerationSeconds }] })

const ONE_NODE = { cluster: { nodes: 1, zones: 1 } }
const TWO_NODES = { cluster: { nodes: 2, zones: 2 } }

const startingWith = (text: string) =>
  web(
    { replicas: 1 },
    { volumes: [{ name: 'v', emptyDir: {} }] },
    { ...script(`set -e; ${text}; exec httpd -f -p 80`), volumeMounts: [{ name: 'v', mountPath: '/v' }] },
  )
const awaitingJob = (flags: string) => [
  ...access('default').map((each) =>
    each.kind === 'Role' ? { ...each, rules: [{ apiGroups: ['batch'], resources: ['jobs'], verbs: ['get'] }] } : each,
  ),
  object('batch/v1', 'Job', { ...job('true'), ttlSecondsAfterFinished: 86_400 }, { name: 'migrate' }),
  calling(`kubectl get job/migrate ${flags}`),
]
const needingPeer = (podManagementPolicy: string) => [
  {
    ...web(
      { serviceName: 'web', podManagementPolicy },
      {},
      { readinessProbe: { exec: { command: ['nc', '-z', 'web-1.web', '80'] } } },
    ),
    kind: 'StatefulSet',
  },
  service({ clusterIP: 'None', publishNotReadyAddresses: true }),
]
const storingAt = (mountPath: string) => [
  web(
    { replicas: 1 },
    { volumes: [{ name: 'v', persistentVolumeClaim: { claimName: 'web' } }] },
    {
      image: 'postgres:17.6',
      ports: [{ containerPort: 5_432 }],
      readinessProbe: { tcpSocket: { port: 5_432 } },
      env: [{ name: 'POSTGRES_PASSWORD', value: 'example' }],
      volumeMounts: [{ name: 'v', mountPath }],
    },
  ),
  claim,
  volumeOn('node-1'),
]
const withSidecar = (sidecar: object, replicas = 2) => {
  const preStop = { sleep: { seconds: 5 } }
  const env = [{ name: 'DB', value: '127.0.0.1:5432' }]
  const main = { name: 'web', image: 'nginx', ports: [{ containerPort: 80 }], env, lifecycle: { preStop } }
  const containers = [
    { ...main, readinessProbe: { tcpSocket: { port: 80 } } },
    { name: 'sidecar', image: 'shop/sidecar', ports: [{ containerPort: 5_432 }], ...sidecar },
  ]
  return [web({ replicas }, { containers }), service()]
}
const scraped = (path: string) => withSidecar({ readinessProbe: { httpGet: { port: 5_432, path } } }, 1)

const apartBy = (topologyKey: string) =>
  web(
    {},
    {
      affinity: {
        podAntiAffinity: {
          requiredDuringSchedulingIgnoredDuringExecution: [
            { topologyKey, labelSelector: { matchLabels: { app: 'other' } } },
          ],
        },
      },
    },
  )
const SETTINGS_HOOK: Manifest = {
  apiVersion: 'v1',
  kind: 'ConfigMap',
  metadata: { name: 'settings', annotations: { 'helm.sh/hook': 'pre-install' } },
}

const CALLS_DATABASE = { 'orrery.dev/behaviour': 'dependsOn: $(DB)' }

export const CAUSE_CASES: readonly CauseCase[] = [
  ['quota', 'error', 'rollout', [quota('2'), web()], [quota('4'), web()]],
  [
    'admission',
    'error',
    'deploy',
    [web({}, { serviceAccountName: 'web' })],
    [web({}, { serviceAccountName: 'default' })],
  ],
  ['unbound-claim', 'error', 'deploy', [mounting, claim], [mounting, claim, volumeOn('node-1')]],
  [
    'volume-topology',
    'warning',
    'deploy',
    [mounting, claim, volumeOn('node-9')],
    [mounting, claim, volumeOn('node-1')],
  ],
  ['capacity', 'warning', 'deploy', [requesting('100')], [requesting('100m')]],
  ['node-selection', 'warning', 'deploy', [web({}, { nodeSelector: { pool: 'gpu' } })], [web()]],
  [
    'node-selection',
    'error',
    'deploy',
    [web({}, { nodeSelector: { pool: 'gpu' } })],
    [web()],
    { cluster: { nodePools: [{ name: 'a', size: 1 }] } },
  ],
  ['node-selection', 'warning', 'deploy', [daemonSet('Linux')], [daemonSet('linux')]],
  [
    'evicted',
    'error',
    'deploy',
    [
      {
        ...pod('web', {}, { resources: { limits: { 'ephemeral-storage': '1Gi' } } }),
        metadata: { name: 'web', annotations: { 'orrery.dev/behaviour': 'disk: 2Gi' } },
      },
    ],
    [pod('web', {}, { resources: { limits: { 'ephemeral-storage': '1Gi' } } })],
  ],
  ['missing-configuration', 'error', 'deploy', [readingEnv], [readingEnv, configMap()]],
  ['missing-configuration', 'error', 'deploy', [configured()], [configured(), configMap()]],
  ['missing-configuration', 'error', 'deploy', [readingKey('b'), configMap()], [readingKey('a'), configMap()]],
  [
    'api-warning',
    'warning',
    'deploy',
    [web(), { apiVersion: 'v1', kind: 'Endpoints', metadata: { name: 'db' } }],
    [web()],
  ],
  [
    'disabled-volume',
    'error',
    'deploy',
    [
      web(
        {},
        { volumes: [{ name: 'v', gitRepo: { repository: 'a' } }] },
        { volumeMounts: [{ name: 'v', mountPath: '/v' }] },
      ),
    ],
    [web()],
  ],
  [
    'policy-port',
    'error',
    'deploy',
    [
      web(),
      service({ ports: [{ port: 8080, targetPort: 80 }] }),
      networkPolicy({ ingress: [{ ports: [{ port: 8080 }] }] }),
    ],
    [
      web(),
      service({ ports: [{ port: 8080, targetPort: 80 }] }),
      networkPolicy({ ingress: [{ ports: [{ port: 80 }] }] }),
    ],
  ],
  ['image-pull', 'error', 'deploy', [withContainer({ image: 'registry.invalid/web' })], [web()]],
  ['crash', 'error', 'deploy', [cronJob('exit 1')], [cronJob('exit 0')]],
  // The liveness probe fails too, but the container exits before it is killed.
  ['crash', 'error', 'deploy', [withContainer({ ...script('sleep 3; exit 1'), livenessProbe: patientProbe })], [web()]],
  ['liveness-probe', 'error', 'deploy', [withContainer({ startupProbe: patientProbe })], [web()]],
  ['readiness-probe', 'error', 'deploy', [withContainer({ readinessProbe: { tcpSocket: { port: 81 } } })], [web()]],
  ['init-container', 'error', 'deploy', [waiting], [waiting, service()]],
  [
    'unpublished-peers',
    'error',
    'deploy',
    [waiting, service({ clusterIP: 'None' })],
    [waiting, service({ clusterIP: 'None', publishNotReadyAddresses: true })],
  ],
  [
    'unexplained',
    'error',
    'deploy',
    [web({}, { schedulerName: 'other' })],
    [web({}, { schedulerName: 'default-scheduler' })],
  ],
  [
    'unfinished',
    'error',
    'deploy',
    [object('batch/v1', 'Job', job('sleep infinity'))],
    [object('batch/v1', 'Job', job('sleep 9'))],
  ],
  ['selector-mismatch', 'error', 'deploy', [web(), service({ selector: { app: 'wbe' } })], backed()],
  [
    'broad-selector',
    'error',
    'deploy',
    backed(worker({ 'orrery.dev/behaviour': 'serves: 9090' })),
    backed(worker({ 'orrery.dev/behaviour': 'serves: 80' })),
  ],
  [
    'port-not-served',
    'warning',
    'deploy',
    [withContainer({ env: [{ name: 'PORT', value: '81' }] }), targeting(81)],
    backed(),
  ],
  ['port-not-served', 'error', 'deploy', [web(), targeting(81)], [web(), targeting(80)]],
  [
    'port-not-served',
    'error',
    'deploy',
    [withContainer(unknown), targeting('http')],
    [withContainer(unknown), targeting(80)],
  ],
  [
    'undeclared-port',
    'warning',
    'deploy',
    [withContainer(unknown), targeting(81)],
    [withContainer({ ...unknown, args: ['--listen=:81'] }), targeting(81)],
  ],
  ['undeclared-port', 'warning', 'deploy', [probing(81)], [probing(81), targeting(81)]],
  [
    'node-port-range',
    'warning',
    'deploy',
    [web(), service({ type: 'NodePort', ports: [{ port: 80, nodePort: 32_768 }] })],
    [web(), service({ type: 'NodePort', clusterIP: '10.43.0.10', ports: [{ port: 80, nodePort: 32_767 }] })],
  ],
  [
    'template-debris',
    'warning',
    'deploy',
    [withContainer({ env: [{ name: 'LISTEN', value: ':%!d(float64=9121)' }] })],
    [withContainer({ env: [{ name: 'LISTEN', value: ':9121' }] })],
  ],
  ['missing-topology', 'warning', 'deploy', [apartBy('example.com/rack')], [apartBy('topology.kubernetes.io/zone')]],
  ['repeated-object', 'warning', 'deploy', [web(), SETTINGS_HOOK, SETTINGS_HOOK], [web(), SETTINGS_HOOK]],
  [
    'skipped-dependency',
    'warning',
    'deploy',
    [annotatePods(withContainer({ env: [{ name: 'DB', value: 'placeholder' }] }), CALLS_DATABASE)],
    [annotatePods(withContainer({ env: [{ name: 'DB', value: 'db.example.com:5432' }] }), CALLS_DATABASE)],
  ],
  [
    'unexpanded-variable',
    'warning',
    'deploy',
    [
      withContainer({
        env: [
          { name: 'FILE', value: '/db/$(NODE)' },
          { name: 'NODE', value: 'a' },
        ],
      }),
    ],
    [
      withContainer({
        env: [
          { name: 'FILE', value: '/db/$$(NODE)' },
          { name: 'NODE', value: 'a' },
          { name: 'COPY', value: '$(NODE)' },
        ],
      }),
    ],
  ],
  ['dependency', 'error', 'deploy', backed(client('http://web:8080/api')), backed(client('http://web:80/api'))],
  ['dependency', 'warning', 'deploy', backed(client('http://wbe')), backed(client('http://web'))],
  [
    'dependency',
    'warning',
    'deploy',
    backed(client('web:80'), networkPolicy()),
    backed(client('web:80'), networkPolicy({ ingress: [{}] })),
  ],
  [
    'dependency',
    'warning',
    'deploy',
    [pod('a', {}, { env: [{ name: 'dbHost', value: 'db:5432' }] })],
    [pod('a', {}, { env: [{ name: 'GHOST', value: 'db:5432' }] })],
  ],
  ['backend', 'error', 'deploy', backed(ingress(81)), backed(ingress(80))],
  [
    'no-disruptions',
    'error',
    'deploy',
    [web(), budget({ maxUnavailable: undefined, minAvailable: 3 })],
    [web(), budget({ maxUnavailable: undefined, minAvailable: 2 })],
  ],
  [
    'overlapping-budgets',
    'error',
    'drain',
    [web(), budget(), budget({}, { name: 'other' })],
    [web(), budget()],
    TWO_NODES,
  ],
  [
    'no-budget',
    'warning',
    'drain',
    [withContainer(slow), service()],
    [withContainer(slow), service(), budget()],
    { ...TWO_NODES, timeout: '2m' },
  ],
  [
    'selector-mismatch',
    'warning',
    'deploy',
    [web(), budget({ selector: { matchLabels: { app: 'wbe' } } })],
    [web(), budget()],
  ],
  ['inactive', 'warning', 'deploy', [web(), autoscaler('web')], [requesting('100m'), autoscaler('web')]],
  ['inactive', 'error', 'deploy', [requesting('100m'), autoscaler('wbe')], [requesting('100m'), autoscaler('web')]],
  [
    'skew',
    'warning',
    'deploy',
    [spreading({ matchLabels: { app: 'wbe' } })],
    [
      web(
        {},
        {
          topologySpreadConstraints: [
            {
              topologyKey: 'kubernetes.io/hostname',
              maxSkew: 1,
              whenUnsatisfiable: 'DoNotSchedule',
              labelSelector: selector,
            },
          ],
        },
      ),
    ],
    TWO_NODES,
  ],
  ['single-replica', 'warning', 'pod-loss', [...onlyBackend, budget()], onlyBackend],
  ['oversized-heap', 'warning', 'deploy', [withHeap('-Xmx1g')], [withHeap('-Xmx256m')]],
  ['bare-pod', 'warning', 'drain', [pod('web')], [web(), budget()], TWO_NODES],
  ['update-strategy', 'error', 'bad-release', [web({ strategy: { type: 'Recreate' } }), service()], backed()],
  ['colocated-replicas', 'error', 'drain', [web({}, together), service()], [web(), budget()], TWO_NODES],
  ['colocated-replicas', 'warning', 'zone-loss', [web({}, preferablyTogether), service()], backed(), TWO_NODES],
  [
    'dependent-probe',
    'warning',
    'pod-loss',
    [...onlyBackend, pod('client', {}, { readinessProbe: probeOf('web'), ports: [{ containerPort: 1, hostPort: 1 }] })],
    [...onlyBackend, pod('client')],
  ],
  [
    'missing-readiness-probe',
    'warning',
    'rollout',
    [withContainer({ ...script('sleep 9; httpd -f -p 80'), readinessProbe: undefined }), service()],
    backed(),
  ],
  [
    'dropped-requests',
    'warning',
    'rollout',
    [abrupt, service({ ports: [{ name: 'bio-metrics', port: 80 }] })],
    [abrupt, service({ ports: [{ name: 'metrics', port: 80 }] })],
  ],
  ['long-outage', 'error', 'pod-loss', [withContainer(slow), service()], backed(), { ...ONE_NODE, maxOutage: '20s' }],
  [
    'missing-readiness-probe',
    'warning',
    'pod-loss',
    [lateListener({}), service()],
    [lateListener({ readinessProbe: { tcpSocket: { port: 80 } } }), service()],
    { ...ONE_NODE, timeout: '2m' },
  ],
  [
    'not-evicted',
    'warning',
    'node-loss',
    [tolerating({})],
    [tolerating({ effect: 'NoExecute', tolerationSeconds: 10 })],
    TWO_NODES,
  ],
  [
    'restarts',
    'error',
    'pod-loss',
    backed(pod('client', {}, { livenessProbe: probeOf('web') })),
    backed(pod('client')),
  ],
  [
    'restarts',
    'warning',
    'deploy',
    [
      pod(
        'web',
        { volumes: [{ name: 'v', emptyDir: {} }] },
        {
          ...script('test -f /v/a || { touch /v/a; exit 1; }; sleep 9999'),
          volumeMounts: [{ name: 'v', mountPath: '/v' }],
        },
      ),
    ],
    [pod('web')],
  ],
  ['evicted', 'warning', 'rollout', [hungry('1Gi')], [withBehaviour('memory: 1Gi', web({ replicas: 1 }))]],
  ['hook-failed', 'error', 'deploy', [hook('exit 1')], [hook('exit 0')]],
  [
    'rejected',
    'error',
    'reapply',
    [web(), object('batch/v1', 'Job', { ...job('true'), ttlSecondsAfterFinished: 10 }), ...policy('CREATE', 'jobs')],
    [web(), object('batch/v1', 'Job', { ...job('true'), ttlSecondsAfterFinished: 10 })],
  ],
  [
    'manual-update',
    'warning',
    'rollout',
    [statefulSet({ updateStrategy: { rollingUpdate: { partition: 1 } } })],
    [statefulSet({ podManagementPolicy: 'OrderedReady' })],
  ],
  ['killed-on-shutdown', 'warning', 'rollout', [stopping(10)], [stopping(40)]],
  [
    'finalizer',
    'error',
    'drain',
    [podsWith({ finalizers: ['example.com/hold'] }), budget()],
    [web(), budget()],
    TWO_NODES,
  ],
  ['killed-on-shutdown', 'warning', 'rollout', [draining(10)], [draining(30)]],
  // A hook that fails by itself has the same Event.
  [
    'killed-on-shutdown',
    'warning',
    'rollout',
    [draining(10, 'while true; do sleep 1; done')],
    [draining(10, 'exit 1')],
  ],
  ['crowded-out', 'warning', 'new-node', crowded(), crowded({ priorityClassName: 'system-node-critical' }), TWO_NODES],
  ['overlapping-runs', 'warning', 'cron-overlap', [hourly('sleep 9000')], [hourly('sleep 9000', 'Forbid')]],
  ['overlapping-runs', 'warning', 'cron-overlap', [hourly('sleep 3700')], [hourly('sleep 3500')]],
  [
    'overlapping-runs',
    'warning',
    'cron-overlap',
    [unknownCronJob('*/5 * * * *')],
    [unknownCronJob('*/5 * * * *', { activeDeadlineSeconds: 200 })],
  ],
  ['overlapping-runs', 'warning', 'cron-overlap', [hourly('sleep 9000', 'Replace')], [hourly('sleep 9', 'Replace')]],
  ['unfinished', 'error', 'deploy', [hourly('while true; do sleep 999; done')], [hourly('sleep 999')]],
  ['not-evicted', 'warning', 'node-loss', [staying(400)], [staying(300)], TWO_NODES],
  [
    'unready-endpoints',
    'warning',
    'node-loss',
    [statefulSet(), service({ publishNotReadyAddresses: true })],
    [statefulSet(), service({ publishNotReadyAddresses: true, clusterIP: 'None' })],
    TWO_NODES,
  ],
  [
    'forbidden',
    'error',
    'deploy',
    [...access('default'), calling('until kubectl get secrets; do sleep 5; done')],
    [...access('default'), calling('until kubectl get pods; do sleep 5; done')],
  ],
  ['ordered-start', 'error', 'deploy', needingPeer('OrderedReady'), needingPeer('Parallel')],
  [
    'unrepeatable-start',
    'error',
    'pod-loss',
    [startingWith('mkdir /v/a')],
    [startingWith('[ -d /v/a ] || mkdir /v/a')],
    TWO_NODES,
  ],
  ['expired-job', 'warning', 'pod-loss', awaitingJob(''), awaitingJob('--ignore-not-found')],
  [
    'data-not-persisted',
    'warning',
    'pod-loss',
    storingAt('/var/lib/postgresql'),
    storingAt('/var/lib/postgresql/data'),
  ],
  [
    'sidecar-stops-first',
    'warning',
    'rollout',
    withSidecar({}),
    withSidecar({ lifecycle: { preStop: { sleep: { seconds: 5 } } } }),
  ],
  ['sidecar-readiness', 'warning', 'deploy', scraped('/metrics'), scraped('/healthz')],
  [
    'missing-subject',
    'warning',
    'deploy',
    [...access('staging'), web({}, { serviceAccountName: 'web' })],
    [...access('default'), web({}, { serviceAccountName: 'web' })],
  ],
  ['backend', 'error', 'deploy', backed(...httpRoute(81)), backed(...httpRoute(80))],
  ['detached-route', 'error', 'deploy', backed(...httpRoute(80, 'https')), backed(...httpRoute(80))],
  ['deletion-rejected', 'error', 'teardown', [web(), deletionWebhook('Fail')], [web(), deletionWebhook('Ignore')]],
  ['finalizer', 'warning', 'teardown', [web(), finalized(['example.com/hold'])], [web(), finalized([])]],
]
