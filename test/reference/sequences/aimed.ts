/**
 * The short sequences that CI replays: differences that were found and shrunk, and places that the generator does not
 * reach. After a change, record them again with `record.ts`.
 */
import { fileURLToPath } from 'node:url'
import type { Kind } from './kinds.ts'
import {
  addFinalizer,
  apply,
  CSI_DRIVER,
  create,
  evict,
  LABELS,
  patch,
  patchContainer,
  patchSpec,
  RESUME_KUBELET,
  remove,
  SELECTOR,
  WAIT,
} from './operations.ts'
import type { Operation, Owner, Sequence, WriteOperation } from './types.ts'

export const AIMED_PATH = fileURLToPath(new URL('recordings/aimed', import.meta.url))

const HOLD_TERMINATION: Operation = { do: 'kubelet', starts: true, stops: false }
const CREATE_WIDGET = create('widget', 'a', { spec: { replicas: 2 } })
const WIDGET: Owner = { kind: 'widget', name: 'a', controller: true, block: true }
const ROLE: Owner = { kind: 'role', name: '$NS-r' }
const IGNORE_DISRUPTIONS = { action: 'Ignore', onPodConditions: [{ type: 'DisruptionTarget', status: 'True' }] }

const buildPodTemplate = (spec: object = {}) => ({
  metadata: { labels: LABELS },
  spec: { nodeSelector: { 'kubernetes.io/hostname': 'shared' }, containers: [{ name: 'c', image: 'app:1' }], ...spec },
})
const buildClaim = (storageClassName: string) => ({
  metadata: { name: 'data' },
  spec: { accessModes: ['ReadWriteOnce'], storageClassName, resources: { requests: { storage: '1Gi' } } },
})
const buildService = (spec: object) => ({ spec: { selector: LABELS, ports: [{ port: 80 }], ...spec } })
const createFromTemplate = (name: string) => create('pod', name, buildPodTemplate())
const createWorkload = (kind: Kind, spec: object = {}) =>
  create(kind, 'a', { spec: { selector: SELECTOR, template: buildPodTemplate(), ...spec } })
const createJob = (spec: object) =>
  create('job', 'a', { spec: { template: buildPodTemplate({ restartPolicy: 'Never' }), ...spec } })
const createBudget = (spec: object) => create('pdb', 'a', { spec: { selector: SELECTOR, ...spec } })
const ownedBy = (owner: Owner, operation: WriteOperation): WriteOperation => ({ ...operation, owners: [owner] })

const OPERATIONS: Readonly<Record<string, readonly Operation[]>> = {
  deletedClaim: [
    createWorkload('sts', { volumeClaimTemplates: [buildClaim('absent')] }),
    WAIT,
    remove('pvc', 'data-a-0'),
    patch('pod', 'a-0', { metadata: { annotations: { updated: 'true' } } }),
  ],
  // The new set has backed off for long by the time that the old pod goes, and its removal does not wake the set.
  recreatedStatefulSet: [
    createWorkload('sts'),
    { do: 'all', ops: [HOLD_TERMINATION, remove('sts', 'a'), createWorkload('sts')] },
    ...Array.from({ length: 6 }, () => WAIT),
    RESUME_KUBELET,
  ],
  budgetOfCustomOwner: [
    CREATE_WIDGET,
    ownedBy(WIDGET, createFromTemplate('p')),
    ownedBy(WIDGET, createFromTemplate('q')),
    createBudget({ maxUnavailable: 1 }),
    evict('p'),
    evict('q'),
  ],
  budgetOfCustomRollout: [
    CREATE_WIDGET,
    ownedBy(WIDGET, createWorkload('rs', { replicas: 2 })),
    createBudget({ minAvailable: '50%' }),
    evict(0),
  ],
  ownedClusterObjects: [
    create('role', '$NS-r'),
    ownedBy(ROLE, create('hook', '$NS-h')),
    ownedBy(ROLE, create('sc', '$NS-c', { provisioner: CSI_DRIVER })),
    ownedBy(ROLE, create('priority', '$NS-p', { value: 5 })),
    remove('role', '$NS-r'),
  ],
  foregroundClass: [create('priority', '$NS-p', { value: 5 }), remove('priority', '$NS-p', 'Foreground')],
  duplicateOwner: [CREATE_WIDGET, { ...ownedBy(WIDGET, create('cm', 'm')), twice: true }],
  evictTerminating: [createFromTemplate('p'), HOLD_TERMINATION, remove('pod', 'p'), evict('p')],
  evictFinished: [createFromTemplate('p'), addFinalizer('pod', 'p'), { do: 'fail', name: 'p' }, evict('p')],
  evictJobPod: [
    createJob({ backoffLimit: 0, podFailurePolicy: { rules: [IGNORE_DISRUPTIONS] } }),
    HOLD_TERMINATION,
    remove('pod', 0),
    evict(0),
    RESUME_KUBELET,
  ],
  quotaScope: [
    create('quota', 'a', { spec: { hard: { pods: '1' }, scopes: ['Terminating'] } }),
    create('quota', 'b', { spec: { hard: { pods: '5' }, scopes: ['NotTerminating'] } }),
    createFromTemplate('p'),
    createFromTemplate('q'),
    patchSpec('pod', 'p', { activeDeadlineSeconds: 9_000 }),
    patchSpec('pod', 'q', { activeDeadlineSeconds: 9_000 }),
  ],
  customQuota: [
    create('quota', 'a', { spec: { hard: { 'count/widgets.example.com': '1' } } }),
    CREATE_WIDGET,
    create('widget', 'b'),
    remove('widget', 'a'),
    create('widget', 'b'),
  ],
  recreateStrategy: [
    createWorkload('deploy', { strategy: { type: 'Recreate' } }),
    addFinalizer('pod', 0),
    HOLD_TERMINATION,
    patchContainer('deploy', 'a', { image: 'app:2' }),
    RESUME_KUBELET,
    { do: 'unfinalize' },
  ],
  serviceTypes: [
    apply('svc', 'a', buildService({ type: 'LoadBalancer', externalTrafficPolicy: 'Local' })),
    createFromTemplate('p'),
    { do: 'replace', kind: 'svc', name: 'a', body: buildService({ type: 'NodePort' }) },
    patchSpec('svc', 'a', { selector: null }),
    remove('pod', 'p'),
    patchSpec('svc', 'a', { selector: LABELS }),
  ],
  lostVolume: [
    create('pvc', 'data', buildClaim('now')),
    remove('pv', 0),
    patch('pv', 0, { metadata: { finalizers: null } }),
    create('pod', 'p', buildPodTemplate({ volumes: [{ name: 'v', persistentVolumeClaim: { claimName: 'data' } }] })),
  ],
}

export const AIMED_SEQUENCES: readonly Sequence[] = Object.entries(OPERATIONS).map(([name, ops]) => ({
  id: name.toLowerCase(),
  nodes: 0,
  ops,
}))
