/** Scenarios for what changed after Kubernetes 1.32. */
import type { FeatureGates } from '#api/versions/features'
import type { JsonObject, TraceStep } from '../trace.ts'
import {
  create,
  job,
  node,
  object,
  type PodOptions,
  patch,
  pod,
  type Scenario,
  service,
  setImage,
  step,
  workload,
} from './scenario.ts'

/** Previews features that are disabled by default in the recorded release. */
const PREVIEW_GATES: FeatureGates = {
  DeploymentReplicaSetTerminatingReplicas: true,
  HPAConfigurableTolerance: true,
  MaxUnavailableStatefulSet: true,
}
const ZONE = 'topology.kubernetes.io/zone'
const HOLD = { finalizers: ['example.com/hold'] }
const RELEASE_HOLD = { metadata: { finalizers: null } }

const inCategory =
  (category: string, featureGates?: FeatureGates) =>
  (name: string, duration: number, steps: readonly TraceStep[]): Scenario => ({
    name,
    category,
    duration,
    steps,
    ...(featureGates === undefined ? {} : { featureGates }),
  })
const [deployment, statefulSet, batch] = [inCategory('deployment'), inCategory('statefulset'), inCategory('job')]
const [scheduling, endpoints] = [inCategory('scheduling'), inCategory('endpoints')]
const requests = (cpu: string): JsonObject => ({ resources: { requests: { cpu } } })
const rollingUpdate = (fields: JsonObject): JsonObject => ({ updateStrategy: { rollingUpdate: fields } })

const WORKLOADS = [
  deployment('deploy-rollout', 9, [
    create(0, workload('Deployment', { replicas: 2 }, { script: 'ready=1' })),
    setImage(3, 'Deployment/web'),
  ]),
  deployment('deploy-rollback', 10, [
    create(0, workload('Deployment', { replicas: 1 }, { script: 'ready=1' })),
    setImage(3, 'Deployment/web'),
    setImage(6, 'Deployment/web', 'img:1'),
  ]),
  deployment('deploy-recreate', 9, [
    create(0, workload('Deployment', { replicas: 2, strategy: { type: 'Recreate' } }, { script: 'ready=1;stop=2' })),
    setImage(3, 'Deployment/web'),
  ]),
  deployment('deploy-min-ready', 8, [
    create(0, workload('Deployment', { replicas: 2, minReadySeconds: 3 }, { script: 'ready=1' })),
  ]),
  inCategory('daemonset')('ds-rollout', 10, [
    create(0, workload('DaemonSet', rollingUpdate({ maxUnavailable: 2 }), { script: 'ready=1' })),
    setImage(3, 'DaemonSet/web'),
  ]),
  statefulSet('sts-rollout', 11, [
    create(0, workload('StatefulSet', { replicas: 2, serviceName: 'web' }, { script: 'ready=1' })),
    setImage(4, 'StatefulSet/web'),
  ]),
  statefulSet('sts-no-service-name', 5, [create(0, workload('StatefulSet', { replicas: 2 }, { script: 'ready=1' }))]),
  statefulSet('sts-history-limit-update', 7, [
    create(0, workload('StatefulSet', { replicas: 1, serviceName: 'web' })),
    patch(2, 'StatefulSet/web', { spec: { revisionHistoryLimit: 1 } }),
    patch(4, 'StatefulSet/web', { spec: { serviceName: 'other' } }),
  ]),
  statefulSet('sts-max-unavailable-dropped', 10, [
    create(0, workload('StatefulSet', { replicas: 2, ...rollingUpdate({ maxUnavailable: 2 }) }, { script: 'ready=1' })),
    setImage(4, 'StatefulSet/web'),
  ]),
  statefulSet('sts-parallel-min-ready', 15, [
    create(
      0,
      workload(
        'StatefulSet',
        { replicas: 2, podManagementPolicy: 'Parallel', minReadySeconds: 3 },
        { script: 'ready=1' },
      ),
    ),
    setImage(5, 'StatefulSet/web'),
  ]),
  batch('job-completions', 10, [create(0, job({ completions: 3, parallelism: 2 }, 'exit=1.5:0'))]),
  batch('job-backoff-limit', 6, [create(0, job({ backoffLimit: 0 }, 'exit=1.5:1'))]),
  batch('job-success-policy', 9, [
    create(
      0,
      job(
        {
          completionMode: 'Indexed',
          completions: 2,
          parallelism: 2,
          successPolicy: { rules: [{ succeededCount: 1 }] },
        },
        'exit@0=1.5:0;stop=1.5;stopcode=137',
      ),
    ),
  ]),
  batch('job-suspend-resume', 11, [
    create(0, job({ suspend: true }, 'stop=0.5')),
    patch(2, 'Job/j', { spec: { suspend: false } }),
    patch(6, 'Job/j', { spec: { suspend: true } }),
  ]),
  batch('job-resume-twice', 15, [
    create(0, job({ suspend: true }, 'stop=0.5')),
    ...[false, true, false].map((suspend, i) => patch(2 + i * 4, 'Job/j', { spec: { suspend } })),
  ]),
  batch('job-deadline', 9, [create(0, job({ activeDeadlineSeconds: 3 }, 'stop=1.5;stopcode=137'))]),
  ...(['Foreground', 'Background', 'Orphan'] as const).map((propagationPolicy) =>
    inCategory('garbage-collector')(`gc-${propagationPolicy.toLowerCase()}`, 8, [
      create(0, workload('ReplicaSet', { replicas: 2 }, { script: 'stop=2' })),
      step(2, 'delete', 'ReplicaSet/web', { propagationPolicy }),
    ]),
  ),
  inCategory('disruption')('pdb-eviction', 7, [
    create(0, pod('a', { script: 'stop=2' })),
    create(0, pod('b', { script: 'stop=2' })),
    create(
      1,
      object('policy/v1', 'PodDisruptionBudget', 'web', {
        spec: { minAvailable: 1, selector: { matchLabels: { app: 'web' } } },
      }),
    ),
    ...['a', 'b'].map((name, i) => ({
      ...create(2 + i, object('policy/v1', 'Eviction', name)),
      op: 'post',
      kind: 'Pod',
      subresource: 'eviction',
    })),
  ]),
  inCategory('resourcequota')('quota-pod-level-resources', 6, [
    create(0, object('v1', 'ResourceQuota', 'cpu', { spec: { hard: { 'requests.cpu': '3' } } })),
    create(2, pod('a', { spec: requests('2') })),
    create(3, pod('b', { spec: requests('2') })),
  ]),
  inCategory('resourcequota')('quota-custom-resources', 44, [
    create(0, crd('quota-custom-resources--widgets', 'Widget')),
    create(8, object('example.com/v1', 'Widget', 'a')),
    create(35, countQuota('quota-custom-resources--widgets')),
    create(37, object('example.com/v1', 'Widget', 'b')),
    create(38, object('example.com/v1', 'Widget', 'c')),
    step(39, 'delete', 'Widget/a'),
    create(41, object('example.com/v1', 'Widget', 'c')),
  ]),
  inCategory('resourcequota')('quota-before-crd', 46, [
    create(0, countQuota('quota-before-crd--gadgets')),
    create(2, crd('quota-before-crd--gadgets', 'Gadget')),
    create(38, object('example.com/v1', 'Gadget', 'a')),
    patch(40, 'ResourceQuota/count', { spec: { hard: { pods: '1' } } }),
    create(43, object('example.com/v1', 'Gadget', 'b')),
  ]),
]

function crd(plural: string, kind: string): JsonObject {
  const versions = [{ name: 'v1', served: true, storage: true, schema: { openAPIV3Schema: { type: 'object' } } }]
  return object('apiextensions.k8s.io/v1', 'CustomResourceDefinition', `${plural}.example.com`, {
    spec: { group: 'example.com', scope: 'Namespaced', names: { plural, kind }, versions },
  })
}

function countQuota(plural: string): JsonObject {
  return object('v1', 'ResourceQuota', 'count', { spec: { hard: { [`count/${plural}.example.com`]: '2' } } })
}

/** Deletes a namespace that holds a ConfigMap and a pod. */
function deleteNamespace(name: string, script: string, podMetadata: JsonObject, ...later: TraceStep[]): Scenario {
  const namespace = `${name}--b`
  return inCategory('namespace')(name, 25, [
    create(0, object('v1', 'Namespace', namespace)),
    create(1, object('v1', 'ConfigMap', 'settings', { metadata: { namespace } })),
    create(
      1,
      pod('a', { script, metadata: { namespace, ...podMetadata }, spec: { terminationGracePeriodSeconds: 8 } }),
    ),
    step(2, 'delete', `Namespace/${namespace}`),
    ...later.map((laterStep) => ({ ...laterStep, namespace })),
  ])
}
const NAMESPACES = [
  deleteNamespace('ns-pods-first', 'stop=2', {}),
  deleteNamespace('ns-pod-held', 'stop=1', HOLD),
  deleteNamespace('ns-pod-released', 'stop=1', HOLD, patch(10, 'Pod/a', RELEASE_HOLD, { type: 'merge' })),
]

const spread = (fields: JsonObject = {}): JsonObject => ({
  topologySpreadConstraints: [
    {
      maxSkew: 1,
      topologyKey: 'kubernetes.io/hostname',
      whenUnsatisfiable: 'DoNotSchedule',
      labelSelector: { matchLabels: { app: 'web' } },
      ...fields,
    },
  ],
})
const taint = (key: string, effect = 'NoSchedule'): JsonObject => ({ key, value: 'yes', effect })
const onOwnNodes = { nodeSelector: { pool: 'own' } }

const SCHEDULING = [
  scheduling('sched-insufficient-cpu', 3, [create(0, pod('a', { container: requests('500') }))]),
  scheduling('sched-pod-level-resources', 3, [
    create(0, pod('large', { spec: requests('500') })),
    create(0, pod('small', { spec: { resources: { limits: { cpu: '1', memory: '1Gi' } } } })),
  ]),
  scheduling('sched-node-selector', 3, [create(0, pod('a', { spec: onOwnNodes }))]),
  scheduling('sched-missing-claim', 3, [
    create(0, pod('a', { spec: { volumes: [{ name: 'data', persistentVolumeClaim: { claimName: 'data' } }] } })),
  ]),
  scheduling('sched-gates', 5, [
    create(0, pod('a', { spec: { schedulingGates: [{ name: 'example.com/wait' }] } })),
    patch(2, 'Pod/a', { spec: { schedulingGates: null } }, { type: 'merge' }),
  ]),
  scheduling('sched-pod-generation', 7, [
    create(0, pod('a', { script: 'stop=2' })),
    patch(1, 'Pod/a', { metadata: { labels: { tier: 'front' } } }),
    patch(2, 'Pod/a', { spec: { containers: [{ name: 'c', image: 'img:2' }] } }),
    create(3, pod('b', { script: 'stop=60' })),
    step(4, 'delete', 'Pod/b'),
  ]),
  scheduling('sched-spread-label-keys', 9, [
    create(
      0,
      workload(
        'Deployment',
        { replicas: 2 },
        { script: 'ready=1', spec: spread({ matchLabelKeys: ['pod-template-hash', 'absent'] }) },
      ),
    ),
    setImage(3, 'Deployment/web'),
  ]),
  scheduling('sched-spread-key-in-selector', 3, [
    create(0, pod('a', { spec: spread({ matchLabelKeys: ['app'] }) })),
    create(0, pod('b', { spec: spread({ matchLabelKeys: ['app'], labelSelector: {} }) })),
    patch(1, 'Pod/b', { metadata: { labels: { app: 'other' } } }),
  ]),
  scheduling('sched-spread-min-domains', 4, [
    ...['a', 'b', 'c', 'd', 'e'].map((name, i) => create(i * 0.3, pod(name, { spec: spread({ minDomains: 5 }) }))),
  ]),
  scheduling('sched-taints', 7, [
    create(0, node('sched-taints--1', { pool: 'own' }, [taint('gpu')])),
    create(0, node('sched-taints--2', { pool: 'own' }, [taint('spot')])),
    create(2, pod('a', { spec: onOwnNodes })),
    patch(4, 'Pod/a', { spec: { tolerations: [{ key: 'gpu', operator: 'Exists' }, ...defaultTolerations()] } }),
  ]),
  scheduling('sched-taint-removed', 7, [
    create(0, node('sched-taint-removed--1', { pool: 'own' }, [taint('gpu')])),
    create(2, pod('a', { spec: onOwnNodes })),
    patch(4, 'Node/sched-taint-removed--1', { spec: { taints: null } }, { type: 'merge' }),
  ]),
  scheduling('sched-preemption', 10, [
    create(0, node('sched-preemption--1', { pool: 'own' })),
    create(0, object('scheduling.k8s.io/v1', 'PriorityClass', 'sched-preemption--high', { value: 100 })),
    create(2, pod('low', { script: 'stop=2', container: requests('40'), spec: onOwnNodes })),
    create(
      4,
      pod('high', { container: requests('40'), spec: { ...onOwnNodes, priorityClassName: 'sched-preemption--high' } }),
    ),
  ]),
  scheduling('sched-no-execute', 8, [
    create(0, node('sched-no-execute--1', { pool: 'own' })),
    create(2, pod('a', { script: 'stop=60', spec: onOwnNodes })),
    patch(4, 'Node/sched-no-execute--1', { spec: { taints: [taint('drain', 'NoExecute')] } }, { type: 'merge' }),
  ]),
]
function defaultTolerations(): readonly JsonObject[] {
  return ['not-ready', 'unreachable'].map((condition) => ({
    key: `node.kubernetes.io/${condition}`,
    operator: 'Exists',
    effect: 'NoExecute',
    tolerationSeconds: 300,
  }))
}

/** Runs one pod in a zone and one on a node without a zone, then changes the Service's `trafficDistribution`. */
const distributeTraffic = (name: string, first: string, second?: string | null): Scenario =>
  endpoints(name, 7, [
    create(0, node(`${name}--1`, { [ZONE]: 'a' })),
    create(0, node(`${name}--2`, {})),
    create(1, pod('a', { spec: { nodeName: `${name}--1` } })),
    create(1.5, pod('b', { spec: { nodeName: `${name}--2` } })),
    create(3, service({ trafficDistribution: first })),
    ...(second === undefined ? [] : [patch(5, 'Service/web', { spec: { trafficDistribution: second } })]),
  ])
const ENDPOINTS = [
  distributeTraffic('ep-same-zone', 'PreferSameZone'),
  distributeTraffic('ep-same-node', 'PreferSameNode'),
  distributeTraffic('ep-node-to-zone', 'PreferSameNode', 'PreferClose'),
  distributeTraffic('ep-hints-removed', 'PreferSameNode', null),
  endpoints('ep-unknown-distribution', 1, [create(0, service({ trafficDistribution: 'PreferFar' }))]),
  endpoints('ep-headless', 5, [create(0, pod('a', { script: 'ready=2' })), create(1, service({ clusterIP: 'None' }))]),
]

const updateStatefulSet = (name: string, spec: JsonObject, update: JsonObject): Scenario =>
  inCategory('statefulset', PREVIEW_GATES)(name, 18, [
    create(
      0,
      workload('StatefulSet', { replicas: 4, ...spec, ...rollingUpdate(update) }, { script: 'ready=1;stop=1' }),
    ),
    setImage(6, 'StatefulSet/web'),
  ])

/** Four pods request 100m and use `cpuPerPod` each. The target is 100%. The first sync comes after 15 seconds. */
function autoscale(name: string, cpuPerPod: string, behavior?: JsonObject, options?: PodOptions): Scenario {
  const target = { type: 'Utilization', averageUtilization: 100 }
  const spec = {
    scaleTargetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name: 'web' },
    minReplicas: 3,
    maxReplicas: 5,
    metrics: [{ type: 'Resource', resource: { name: 'cpu', target } }],
    behavior,
  }
  return inCategory('hpa', behavior && PREVIEW_GATES)(name, 21, [
    create(0, workload('Deployment', { replicas: 4 }, { app: name, ...(options ?? { container: requests('100m') }) })),
    step(2, 'podMetrics', 'PodMetrics/', { app: name, cpuPerPod }),
    create(2.5, object('autoscaling/v2', 'HorizontalPodAutoscaler', 'web', { spec })),
  ])
}
const AUTOSCALING = [
  autoscale('hpa-at-tolerance', '110m'),
  autoscale('hpa-beyond-tolerance', '111m'),
  autoscale('hpa-pod-level-resources', '120m', undefined, { spec: requests('100m') }),
]

const PREVIEWS = [
  updateStatefulSet('sts-max-unavailable-default', {}, {}),
  updateStatefulSet('sts-max-unavailable-ordered', {}, { maxUnavailable: 2 }),
  updateStatefulSet('sts-max-unavailable-parallel', { podManagementPolicy: 'Parallel' }, { maxUnavailable: '70%' }),
  updateStatefulSet('sts-max-unavailable-partition', {}, { maxUnavailable: 3, partition: 2 }),
  inCategory('statefulset', PREVIEW_GATES)(
    'sts-max-unavailable-invalid',
    1,
    [0, -1, '0%', '101%', 'two'].map((maxUnavailable) =>
      create(0, workload('StatefulSet', rollingUpdate({ maxUnavailable }))),
    ),
  ),
  inCategory('deployment', PREVIEW_GATES)('deploy-terminating', 6, [
    create(0, workload('Deployment', { replicas: 3 }, { script: 'stop=60' })),
    step(2, 'scale', 'Deployment/web', { replicas: 1 }),
  ]),
  inCategory('deployment', PREVIEW_GATES)('deploy-terminated', 10, [
    create(0, workload('Deployment', { replicas: 1 }, { script: 'ready=1;stop=3' })),
    setImage(3, 'Deployment/web'),
  ]),
  autoscale('hpa-tolerance-default', '105m', { scaleUp: {} }),
  autoscale('hpa-tolerance-narrow', '105m', { scaleUp: { tolerance: '0.01' } }),
  autoscale('hpa-tolerance-wide', '120m', { scaleUp: { tolerance: '0.3' } }),
  autoscale('hpa-tolerance-down', '70m', { scaleDown: { tolerance: '0.4', stabilizationWindowSeconds: 0 } }),
  autoscale('hpa-tolerance-other-direction', '70m', {
    scaleUp: { tolerance: '0.4' },
    scaleDown: { stabilizationWindowSeconds: 0 },
  }),
  autoscale('hpa-tolerance-negative', '100m', { scaleUp: { tolerance: '-0.1' } }),
]

export const SCENARIOS: readonly Scenario[] = [
  ...NAMESPACES,
  ...WORKLOADS,
  ...SCHEDULING,
  ...ENDPOINTS,
  ...AUTOSCALING,
  ...PREVIEWS,
]
