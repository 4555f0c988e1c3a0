/** The themes of bare pods, volumes, owners, Services, budgets and quotas. */
import {
  addFinalizer,
  apply,
  CSI_DRIVER,
  create,
  evict,
  FINALIZER,
  LABELS,
  label,
  patch,
  patchContainer,
  patchSpec,
  remove,
  SELECTOR,
} from '../operations.ts'
import type { Owner, WriteOperation } from '../types.ts'
import {
  type Changes,
  generateClaimSpec,
  generateDeletion,
  generateImage,
  generatePod,
  type Theme,
  type ThemeContext,
} from './theme.ts'
import { createDeploymentTheme, createJobTheme, createStatefulSetTheme } from './workloads.ts'

export function createBarePodTheme(context: ThemeContext): Theme {
  const { anyIndex, between, maybe, oneOf } = context
  const generateSpec = () => ({
    priorityClassName: oneOf(undefined, 'low', 'high', 'polite'),
    schedulingGates: maybe(0.1, [{ name: 'example.com/gate' }]),
    hostname: maybe(0.3, 'h'),
    subdomain: maybe(0.4, 'a'),
    restartPolicy: oneOf('Always', 'Never'),
    activeDeadlineSeconds: maybe(0.2, 9_000),
    containers: [
      {
        name: 'c',
        image: generateImage(context),
        ports: [{ name: 'http', containerPort: oneOf(80, 8080), hostPort: maybe(0.15, 80) }],
        resources: { requests: { cpu: oneOf('300m', '700m', '1100m') } },
      },
    ],
  })
  const createSubject = () => create('pod', `p${between(1, 8)}`, generatePod(context, generateSpec()))
  const changes: Changes = [
    [10, createSubject],
    [1, () => patchSpec('pod', anyIndex(), { schedulingGates: null })],
    [1.5, () => ({ do: 'exit', name: anyIndex(), code: oneOf(0, 1) })],
    [1, () => patchContainer('pod', anyIndex(), { image: generateImage(context) })],
    [0.5, () => patchSpec('pod', anyIndex(), { activeDeadlineSeconds: 8_000 })],
  ]
  return { createSubject, changes }
}

export function createVolumeTheme(context: ThemeContext): Theme {
  const { anyIndex, between, maybe, oneOf } = context
  const anyClaim = () => `c${between(1, 4)}`
  const createSubject = () =>
    create('pvc', anyClaim(), {
      spec: {
        ...generateClaimSpec(context, oneOf('$NS', '$NS', 'now', 'late')),
        volumeName: maybe(0.12, `$NS-v${between(1, 3)}`),
      },
    })
  const createVolume = (size: number) =>
    create('pv', `$NS-v${size}`, {
      spec: {
        capacity: { storage: `${size}Gi` },
        accessModes: oneOf(['ReadWriteOnce'], ['ReadWriteOnce', 'ReadWriteMany']),
        storageClassName: '$NS',
        persistentVolumeReclaimPolicy: oneOf('Retain', 'Retain', 'Delete'),
        claimRef: maybe(0.15, { namespace: '$NS', name: anyClaim() }),
        csi: { driver: CSI_DRIVER, volumeHandle: `$NS-v${size}` },
      },
    })
  const createPodWithVolume = (source: object) =>
    create('pod', `p${between(1, 5)}`, generatePod(context, { volumes: [{ name: 'v', ...source }] }))
  const changes: Changes = [
    [5, createSubject],
    [4, () => createVolume(between(1, 3))],
    [3, () => remove('pvc', anyIndex())],
    [1.5, () => remove('pv', anyIndex())],
    [1.5, () => patchSpec('pv', anyIndex(), { claimRef: null })],
    [1, () => patchSpec('pv', anyIndex(), { persistentVolumeReclaimPolicy: oneOf('Retain', 'Delete') })],
    [1.5, () => patchSpec('pvc', anyIndex(), { resources: { requests: { storage: oneOf('1Gi', '3Gi', '5Gi') } } })],
    [3.75, () => createPodWithVolume({ persistentVolumeClaim: { claimName: anyClaim() } })],
    [
      1.25,
      () =>
        createPodWithVolume({
          ephemeral: { volumeClaimTemplate: { spec: generateClaimSpec(context, oneOf('now', 'late')) } },
        }),
    ],
  ]
  return { createSubject, changes }
}

export function createOwnerTheme(context: ThemeContext): Theme {
  const { anyIndex, between, chance, maybe, oneOf } = context
  const workloads = [createDeploymentTheme(context), createJobTheme(context), createStatefulSetTheme(context)]
  const generateOwner = (): Owner => ({ kind: 'cm', name: anyIndex(), block: chance(0.6) })
  const addOwners = (operation: WriteOperation) => ({
    ...operation,
    owners: Array.from({ length: oneOf(0, 1, 1, 1, 2) }, generateOwner),
  })
  const createSubject = () =>
    addOwners(create('cm', `m${between(1, 7)}`, { metadata: { finalizers: maybe(0.3, [FINALIZER]) } }))
  const changes: Changes = [
    [8, createSubject],
    [5, () => generateDeletion(context, 'cm', anyIndex())],
    [3, () => addOwners(patch(oneOf('cm', 'cm', 'deploy', 'svc'), anyIndex(), {}))],
    [1, () => addFinalizer('cm', anyIndex())],
    [2, () => ({ do: 'unfinalize' })],
    [2, () => addOwners(oneOf(...workloads).createSubject())],
  ]
  return { createSubject, changes }
}

export function createServiceTheme(context: ThemeContext): Theme {
  const { anyIndex, chance, maybe, oneOf } = context
  const createSubject = () =>
    apply('svc', 'a', {
      spec: {
        selector: LABELS,
        ...oneOf({}, {}, { clusterIP: 'None' }, { type: 'NodePort' }, { type: 'LoadBalancer' }),
        publishNotReadyAddresses: maybe(0.25, true),
        ports: [{ name: 'p', port: 80, targetPort: oneOf(80, 'http', 'http') }],
      },
    })
  const generateChange = () =>
    oneOf(
      { selector: oneOf(LABELS, LABELS, { app: 'b' }, null) },
      { publishNotReadyAddresses: chance(0.5) },
      { type: oneOf('ClusterIP', 'NodePort', 'LoadBalancer') },
      { type: 'ExternalName', externalName: 'example.com' },
      { externalTrafficPolicy: oneOf('Local', 'Cluster') },
      { trafficDistribution: oneOf('PreferClose', null) },
      { sessionAffinity: oneOf('ClientIP', 'None') },
      {
        ports: [
          { name: 'p', port: 80 },
          { name: 'q', port: 81, targetPort: oneOf('http', 'absent') },
        ],
      },
    )
  const changes: Changes = [
    [0.7, createSubject],
    [0.4, () => generateDeletion(context, 'svc', 'a')],
    [0.3, () => remove(oneOf('slice', 'ep'), anyIndex())],
    [2.5, () => patchSpec('svc', 'a', generateChange())],
    [0.3, () => label('svc', 'a', { tier: oneOf('x', null) })],
  ]
  return { createSubject, changes }
}

/** There is only one budget, because upstream updates a random one if a pod has two. */
export function createBudgetTheme(context: ThemeContext): Theme {
  const { anyIndex, chance, maybe, oneOf } = context
  const createSubject = () =>
    apply('pdb', 'a', {
      spec: {
        selector: chance(0.75) ? SELECTOR : {},
        [oneOf('minAvailable', 'maxUnavailable')]: oneOf(0, 1, 1, 2, '50%', '100%'),
        unhealthyPodEvictionPolicy: maybe(0.3, 'AlwaysAllow'),
      },
    })
  const changes: Changes = [
    [1.2, createSubject],
    [3, () => evict(anyIndex())],
    [0.3, () => generateDeletion(context, 'pdb', 'a')],
  ]
  return { createSubject, changes }
}

export function createQuotaTheme({ anyIndex, between, maybe, oneOf }: ThemeContext): Theme {
  const generateSpec = () =>
    oneOf(
      { hard: { pods: `${between(2, 8)}` } },
      { hard: { 'requests.cpu': oneOf('600m', '2'), 'count/pods': '20' } },
      {
        hard: {
          persistentvolumeclaims: `${between(2, 5)}`,
          'requests.storage': '6Gi',
          'now.storageclass.storage.k8s.io/requests.storage': '5Gi',
        },
      },
      {
        hard: {
          services: '2',
          'services.nodeports': oneOf('0', '1'),
          'services.loadbalancers': '1',
          configmaps: '5',
          'count/replicasets.apps': '3',
          'count/jobs.batch': '1',
        },
      },
      { hard: { pods: '5' }, scopes: [oneOf('BestEffort', 'NotBestEffort', 'NotTerminating', 'Terminating')] },
    )
  const generateLimit = () => ({
    type: 'Container',
    default: { cpu: oneOf('200m', '1200m') },
    defaultRequest: maybe(0.5, { cpu: '50m' }),
    max: maybe(0.3, { memory: '100Mi' }),
  })
  const createSubject = () => apply('quota', oneOf('a', 'a', 'b'), { spec: generateSpec() })
  const changes: Changes = [
    [1.5, createSubject],
    [0.5, () => remove('quota', anyIndex())],
    [0.7, () => apply('limits', 'a', { spec: { limits: [generateLimit()] } })],
  ]
  return { createSubject, changes }
}
