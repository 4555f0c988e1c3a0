/**
 * Names the state that an API object is in, such as `Unschedulable` for a pod or `RollingOut` for a Deployment, so that
 * its history can be compared with a lifecycle, which is a state machine of the allowed changes. An object can have
 * several names, from specific to coarse, and a machine may use any of them. Start with `getStateNames`. See
 * docs/reference/lifecycle-rules.md.
 */

import { UsageError } from '#actor-model/options/usage-error'
import type {
  ApiObject,
  CronJob,
  core,
  DaemonSet,
  Deployment,
  Job,
  Node,
  Pod,
  ReplicaSet,
  StatefulSet,
} from '#protocol/objects'
import { assertSynchronousResult } from '#runtime/cluster-state/condition'
import { describePodState } from '#runtime/cluster-state/queries/pod-state'
import { type Condition, getObjectCondition, hasTrueCondition } from '#runtime/cluster-state/queries/views'
import { countReplicas, getContainerStatuses } from '#runtime/cluster-state/queries/workloads'

/** Returns the name of an object's state, or undefined if it has none yet. */
export type StateFunction<T = ApiObject> = (object: T) => string | undefined

/** The name of a state, followed by the coarser names that a machine may use for it. */
export type StateNames = readonly [string, ...string[]]

/** Before an object's creation. */
export const ABSENT = 'Absent'
/** The state of an object for which there is no other name, such as a custom resource before its first status. */
export const NO_STATUS = 'NoStatus'
export const DELETED = 'Deleted'

interface ObjectWithStatus extends ApiObject {
  readonly status?: { readonly phase?: unknown; readonly conditions?: readonly Condition[] | null }
}

/**
 * An object that exists and calls itself `Absent` or `Deleted` is in the state `Absent (status)` or `Deleted (status)`.
 *
 * @throws {UsageError} When `state` returns neither a string nor undefined.
 */
export function getStateNames(object: ApiObject, state?: StateFunction): StateNames {
  const names = state === undefined ? getDefaultStateNames(object) : callStateFunction(state, object)
  const [name] = names
  return name === ABSENT || name === DELETED ? [`${name} (status)`, ...names] : names
}

function callStateFunction(state: StateFunction, object: ApiObject): StateNames {
  const name: unknown = state(object) ?? ''
  assertSynchronousResult(name, 'the state function')
  if (typeof name !== 'string')
    throw new UsageError(`the state function must return a string or undefined, got ${typeof name}`)
  return [name || NO_STATUS]
}

function getDefaultStateNames(object: ObjectWithStatus): StateNames {
  switch (`${object.apiVersion}/${object.kind}`) {
    case 'v1/Pod':
      // A watch log may have been stripped of its specs.
      return getPodState({ spec: {}, ...object } as Pod)
    case 'v1/Node':
      return getNodeState(object as Node)
    case 'batch/v1/Job':
      return getJobState(object as Job)
    case 'batch/v1/CronJob':
      return [getCronJobState(object as CronJob)]
    case 'apps/v1/Deployment':
      return getWorkloadState(object, findDeploymentRollout(object as Deployment))
    case 'apps/v1/StatefulSet':
      return getWorkloadState(object, findStatefulSetRollout(object as StatefulSet))
    case 'apps/v1/DaemonSet':
      return getWorkloadState(object, findDaemonSetRollout(object as DaemonSet))
    case 'apps/v1/ReplicaSet':
    case 'v1/ReplicationController':
      return getWorkloadState(object, undefined)
    case 'v1/PersistentVolumeClaim':
      return object.metadata.deletionTimestamp ? ['Terminating', getGenericState(object)] : [getGenericState(object)]
    default:
      return [getGenericState(object)]
  }
}

/** The phase, or else the conditions that are True, such as `Accepted+Programmed`. */
function getGenericState({ status }: ObjectWithStatus): string {
  if (typeof status?.phase === 'string' && status.phase !== '') return status.phase
  const conditions = Array.isArray(status?.conditions) ? status.conditions.filter((each) => each?.type) : []
  const trueConditions = conditions.filter((condition) => condition.status === 'True')
  const names = (trueConditions.length > 0 ? trueConditions : conditions).map(formatCondition)
  return names.sort().join('+') || NO_STATUS
}

function formatCondition({ type, status }: Condition): string {
  if (status === 'True') return type
  return status === 'False' ? `Not${type}` : `${type}Unknown`
}

/** The kubelet's reasons for not creating a container, other than a failed pull. */
const CREATION_ERRORS = ['InvalidImageName', 'ErrImageNeverPull', 'CreateContainerConfigError', 'CreateContainerError']

/** The groups and phases whose names kubectl can also print for a pod outside them. */
const AMBIGUOUS_STATUSES = new Set([
  ...CREATION_ERRORS,
  'ContainerCreating',
  'CrashLoopBackOff',
  'ErrImagePull',
  'ImagePullBackOff',
  'Init:CrashLoopBackOff',
  'Init:Error',
  'NotReady',
  'SchedulingGated',
  'Unknown',
])

function getPodState(pod: Pod): StateNames {
  const { label } = describePodState(pod)
  const groups = listPodGroups(pod)
  if (label === groups[0]) return groups
  // In a machine, the plain name of a phase or a group stands for all of its states, and for no other.
  if (label === 'Running') return ['Running (ready)', ...groups]
  if (label === 'Pending') return [pod.spec.nodeName ? 'Pending (scheduled)' : 'Pending (unscheduled)', ...groups]
  if (!AMBIGUOUS_STATUSES.has(label)) return [label, ...groups]
  const phase = groups.at(-1)
  const remark = phase === 'Pending' ? groups[0] : `phase ${phase}`
  return [`${label} (${remark})`, ...groups]
}

/** Lists the names besides its STATUS that a machine may use for a pod, from the most specific to the phase. */
function listPodGroups(pod: Pod): StateNames {
  const phase = pod.status?.phase ?? 'Pending'
  if (phase !== 'Pending' && phase !== 'Running') return [phase]
  if (pod.metadata.deletionTimestamp) return ['Terminating', phase]
  const containers = getContainerStatuses(pod)
  if (phase === 'Running') {
    if (hasTrueCondition(pod, 'Ready')) return ['Ready', phase]
    return [isWaitingFor(containers, 'CrashLoopBackOff') ? 'CrashLoopBackOff' : 'NotReady', phase]
  }
  if (!pod.spec.nodeName) {
    const { reason } = getObjectCondition(pod, 'PodScheduled') ?? {}
    return [reason === 'Unschedulable' || reason === 'SchedulingGated' ? reason : 'Created', 'Unscheduled', phase]
  }
  if (containers.length === 0) return ['Scheduled', 'Starting', phase]
  return [...listStartingGroups(pod), 'Starting', phase]
}

const isWaitingFor = (containers: readonly core.ContainerStatus[], reason: string): boolean =>
  containers.some(({ state }) => state?.waiting?.reason === reason)

function listStartingGroups(pod: Pod): StateNames {
  const containers = getContainerStatuses(pod)
  // These two alternate, so a machine may have one state for both.
  if (isWaitingFor(containers, 'ErrImagePull')) return ['ErrImagePull', 'ImagePullBackOff']
  if (isWaitingFor(containers, 'ImagePullBackOff')) return ['ImagePullBackOff']
  const isInitializing = getObjectCondition(pod, 'Initialized')?.status === 'False'
  const stage = isInitializing ? 'Initializing' : 'ContainerCreating'
  const error = CREATION_ERRORS.find((reason) => isWaitingFor(containers, reason))
  if (error !== undefined) return [error, stage]
  const initContainers = pod.status?.initContainerStatuses ?? []
  if (isWaitingFor(initContainers, 'CrashLoopBackOff')) return ['Init:CrashLoopBackOff', stage]
  if (initContainers.some(({ state }) => state?.terminated?.exitCode)) return ['Init:Error', stage]
  return [stage]
}

function getNodeState(node: Node): StateNames {
  const status = getObjectCondition(node, 'Ready')?.status
  if (status === undefined) return [NO_STATUS]
  if (status === 'True') return node.spec?.unschedulable ? ['Cordoned', 'Ready'] : ['Ready']
  return [status === 'False' ? 'NotReady' : 'Unknown']
}

function getJobState(job: Job): StateNames {
  const findTrue = (...types: string[]) => types.find((type) => hasTrueCondition(job, type))
  const outcome = findTrue('Failed', 'Complete')
  if (outcome !== undefined) return [outcome]
  const comingOutcome = findTrue('FailureTarget', 'SuccessCriteriaMet')
  if (comingOutcome !== undefined) return [comingOutcome, 'Running']
  return [findTrue('Suspended') ?? (job.status?.startTime ? 'Running' : 'Pending')]
}

function getCronJobState({ spec, status }: CronJob): string {
  if (status?.active?.length) return 'Active'
  return spec.suspend ? 'Suspended' : 'Idle'
}

/** The states of a rollout that has not finished. */
export const ROLLOUT_STATES = ['RollingOut', 'Paused', 'ProgressDeadlineExceeded'] as const
type RolloutState = (typeof ROLLOUT_STATES)[number]

/**
 * The conditions of a workload do not show its rollouts: a Deployment is `Available` and `Progressing` before, during
 * and after one, and the other kinds have no conditions.
 */
function getWorkloadState(workload: ApiObject, rollout: RolloutState | undefined): StateNames {
  const { observedGeneration, replicas = 0 } = (workload as ReplicaSet).status ?? {}
  if (!observedGeneration) return [NO_STATUS]
  const { desired, reported: available } = countReplicas(workload)
  const isUnavailable = desired > 0 && available === 0
  if (rollout !== undefined) return isUnavailable ? [`${rollout}+Unavailable`, rollout, 'Unavailable'] : [rollout]
  if (isUnavailable) return ['Unavailable']
  if (available < desired) return ['PartlyAvailable']
  if (replicas > desired) return ['ScalingDown']
  return [desired === 0 ? 'ScaledToZero' : 'Available']
}

/** The reasons of a Deployment's `Progressing` condition while its rollout goes on. */
const ROLLOUT_REASONS = ['NewReplicaSetCreated', 'FoundNewReplicaSet', 'ReplicaSetUpdated', 'ReplicaSetCreateError']

function findDeploymentRollout(deployment: Deployment): RolloutState | undefined {
  if (deployment.spec.paused) return 'Paused'
  const { reason } = getObjectCondition(deployment, 'Progressing') ?? {}
  if (reason === 'ProgressDeadlineExceeded') return reason
  const { replicas = 0, updatedReplicas = 0 } = deployment.status ?? {}
  // A Deployment without a progress deadline has no such condition.
  const isProgressing = ROLLOUT_REASONS.includes(reason ?? '')
  return isProgressing || updatedReplicas < replicas ? 'RollingOut' : undefined
}

function findStatefulSetRollout(statefulSet: StatefulSet): RolloutState | undefined {
  const { currentRevision, updateRevision, updatedReplicas = 0 } = statefulSet.status ?? {}
  // With the strategy OnDelete, `currentRevision` can stay behind after the last pod has been replaced.
  const { desired, reported: available } = countReplicas(statefulSet)
  const partition = statefulSet.spec.updateStrategy?.rollingUpdate?.partition ?? 0
  const hasPodsLeft = updatedReplicas < desired - partition || available < desired
  return currentRevision !== updateRevision && hasPodsLeft ? 'RollingOut' : undefined
}

function findDaemonSetRollout({ status }: DaemonSet): RolloutState | undefined {
  const { currentNumberScheduled = 0, updatedNumberScheduled = 0 } = status ?? {}
  return updatedNumberScheduled < currentNumberScheduled ? 'RollingOut' : undefined
}
