/**
 * What `--wait` waits for: Helm 3's `ReadyChecker`, and the kstatus library that Helm 4 uses. Both are weaker than
 * `waitForReady`, because they have no stability window.
 */
import { getScaledValueFromIntOrPercent } from '#api/meta/int-or-percent'
import { parseTime } from '#base/time/time'
import { findNewReplicaSet } from '#machines/control-plane/kube-controller-manager/controllers/deployment/replica-sets'
import { computeMaxUnavailable } from '#machines/control-plane/kube-controller-manager/controllers/deployment/surge'
import {
  type ApiObject,
  type DaemonSet,
  type Deployment,
  isTerminating,
  type Job,
  type PersistentVolumeClaim,
  type Pod,
  type ReplicaSet,
  type Service,
  type StatefulSet,
} from '#protocol/objects'
import type { ObjectReader } from '#runtime/cluster-state/queries/object-reader'
import { isUnschedulable } from '#runtime/cluster-state/queries/pod-state'
import { getObjectCondition, hasTrueCondition } from '#runtime/cluster-state/queries/views'
import { getController } from '#runtime/cluster-state/queries/workloads'
import type { WaitStrategy } from './command-line.ts'

/** The statuses of kstatus. A wait does not go on for an object that has `Failed`. */
export type ObjectStatus = 'Current' | 'InProgress' | 'Failed'

interface WaitContext {
  readonly reader: ObjectReader
  readonly waitForJobs: boolean
  /** The time in milliseconds since the epoch. */
  readonly nowMs: number
}
type Rules = Readonly<Record<string, (object: never, context: WaitContext) => ObjectStatus>>

/** How long kstatus gives the scheduler to place a pod. */
const SCHEDULE_WINDOW_MS = 15_000

/** Returns the function that gives the status of an object during one wait. `live` is undefined for a missing object. */
export function createStatusReader(strategy: WaitStrategy) {
  const known = new Map<string, ObjectStatus>()
  return (resource: string, live: ApiObject | undefined, context: WaitContext): ObjectStatus => {
    if (strategy === 'legacy') return computeLegacyStatus(resource, live, context)
    if (live === undefined) return 'InProgress'
    // The status of a Pod also depends on the time.
    if (resource === 'pods') return computeKstatus(resource, live, context)
    // Helm 4 watches only the objects of the release. It notices a pod's crash loop only if the pod's owner changes too.
    const version = `${live.metadata.uid} ${live.metadata.resourceVersion}`
    return known.getOrInsertComputed(version, () => computeWatchedStatus(resource, live, context))
  }
}

function computeLegacyStatus(resource: string, live: ApiObject | undefined, context: WaitContext): ObjectStatus {
  const rule = LEGACY_RULES[resource]
  // Helm 3 does not even fetch these, so they may be gone, as a Job is after its time to live.
  if (rule === undefined || (resource === 'jobs.batch' && !context.waitForJobs)) return 'Current'
  return live === undefined ? 'InProgress' : rule(live as never, context)
}

function computeWatchedStatus(resource: string, live: ApiObject, context: WaitContext): ObjectStatus {
  if (resource === 'deployments.apps' && (live as Deployment).spec.paused) return 'Current'
  const status = computeKstatus(resource, live, context)
  const followsPods = status === 'InProgress' && ['statefulsets.apps', 'replicasets.apps'].includes(resource)
  // An autoscaler may still add a node for a pod that does not fit.
  const hasFailed = (pod: Pod): boolean => !isUnschedulable(pod) && computeKstatus('pods', pod, context) === 'Failed'
  return followsPods && listOwned<Pod>(context, 'pods', live).some(hasFailed) ? 'Failed' : status
}

function computeKstatus(resource: string, live: ApiObject, context: WaitContext): ObjectStatus {
  const observed = getObservedGeneration(live)
  const isOutdated = observed !== undefined && observed !== live.metadata.generation
  if (isTerminating(live) || isOutdated || hasTrueCondition(live, 'Reconciling')) return 'InProgress'
  if (hasTrueCondition(live, 'Stalled')) return 'Failed'
  const rule = KSTATUS_RULES[resource]
  if (rule !== undefined) return rule(live as never, context)
  return toStatus((getObjectCondition(live, 'Ready')?.status ?? 'True') === 'True')
}

const toStatus = (isReady: boolean): ObjectStatus => (isReady ? 'Current' : 'InProgress')
const getObservedGeneration = (object: ApiObject) => (object as Deployment).status?.observedGeneration
const isObserved = (object: ApiObject): boolean => getObservedGeneration(object) === object.metadata.generation
const areAllAtLeast = (wanted: number, ...counts: (number | undefined)[]): boolean =>
  counts.every((count = 0) => count >= wanted)
const getClaimStatus = ({ status }: PersistentVolumeClaim): ObjectStatus => toStatus(status?.phase === 'Bound')

const listOwned = <T extends ApiObject>({ reader }: WaitContext, resource: string, { metadata }: ApiObject): T[] =>
  reader.list(resource, metadata.namespace).filter((each) => getController(each)?.uid === metadata.uid) as T[]

const getLegacyReplicaSetStatus = (replicaSet: ReplicaSet, context: WaitContext): ObjectStatus =>
  toStatus(
    isObserved(replicaSet) && listOwned(context, 'pods', replicaSet).every((pod) => hasTrueCondition(pod, 'Ready')),
  )

const LEGACY_RULES: Rules = {
  pods: (pod: Pod) => toStatus(hasTrueCondition(pod, 'Ready')),
  persistentvolumeclaims: getClaimStatus,
  replicationcontrollers: getLegacyReplicaSetStatus,
  'replicasets.apps': getLegacyReplicaSetStatus,
  services({ spec, status }: Service) {
    const needsAddress = spec.type === 'LoadBalancer' && !spec.externalIPs?.length
    return toStatus(!needsAddress || Boolean(status?.loadBalancer?.ingress))
  },
  'jobs.batch'({ spec, status }: Job) {
    if ((status?.failed ?? 0) > (spec.backoffLimit ?? 0)) return 'Failed'
    return toStatus(areAllAtLeast(spec.completions ?? 0, status?.succeeded))
  },
  'deployments.apps'(deployment: Deployment, context) {
    if (deployment.spec.paused) return 'Current'
    const replicaSet = findNewReplicaSet(deployment, listOwned(context, 'replicasets.apps', deployment))
    if (replicaSet === undefined || !isObserved(replicaSet) || !isObserved(deployment)) return 'InProgress'
    const expected = (deployment.spec.replicas ?? 1) - computeMaxUnavailable(deployment)
    return toStatus(areAllAtLeast(expected, replicaSet.status?.readyReplicas))
  },
  'daemonsets.apps'(daemonSet: DaemonSet) {
    const { spec, status } = daemonSet
    if (!isObserved(daemonSet)) return 'InProgress'
    if (spec.updateStrategy?.type !== 'RollingUpdate') return 'Current'
    const desired = status?.desiredNumberScheduled ?? 0
    const maxUnavailable = getScaledValueFromIntOrPercent(
      spec.updateStrategy.rollingUpdate?.maxUnavailable ?? 1,
      desired,
      true,
    )
    const isUpdated = (status?.updatedNumberScheduled ?? 0) === desired
    return toStatus(isUpdated && areAllAtLeast(desired - (maxUnavailable ?? desired), status?.numberReady))
  },
  'statefulsets.apps'(statefulSet: StatefulSet) {
    const { spec, status } = statefulSet
    if (!isObserved(statefulSet)) return 'InProgress'
    if (spec.updateStrategy?.type !== 'RollingUpdate') return 'Current'
    const replicas = spec.replicas ?? 1
    const partition = spec.updateStrategy.rollingUpdate?.partition ?? 0
    const isRolledOut = partition > 0 || status?.currentRevision === status?.updateRevision
    const isReady = (status?.readyReplicas ?? 0) === replicas
    return toStatus(isRolledOut && isReady && areAllAtLeast(replicas - partition, status?.updatedReplicas))
  },
  'customresourcedefinitions.apiextensions.k8s.io': (crd: ApiObject) =>
    toStatus(hasTrueCondition(crd, 'Established') || getObjectCondition(crd, 'NamesAccepted')?.status === 'False'),
}

const KSTATUS_RULES: Rules = {
  persistentvolumeclaims: getClaimStatus,
  pods(pod: Pod, { nowMs }) {
    const { phase, containerStatuses = [] } = pod.status ?? {}
    if (phase === 'Succeeded' || phase === 'Failed' || hasTrueCondition(pod, 'Ready')) return 'Current'
    const isCrashLooping = containerStatuses.some(({ state }) => state?.waiting?.reason === 'CrashLoopBackOff')
    const isOverdue = nowMs - parseTime(pod.metadata.creationTimestamp ?? '') > SCHEDULE_WINDOW_MS
    return (phase === 'Running' && isCrashLooping) || (isUnschedulable(pod) && isOverdue) ? 'Failed' : 'InProgress'
  },
  'jobs.batch'(job: Job, { waitForJobs }) {
    if (hasTrueCondition(job, 'Failed')) return 'Failed'
    return toStatus(hasTrueCondition(job, 'Complete') || (!waitForJobs && job.status?.startTime !== undefined))
  },
  'deployments.apps'(deployment: Deployment) {
    const { spec, status } = deployment
    const progress = getObjectCondition(deployment, 'Progressing')?.reason
    if (progress === 'ProgressDeadlineExceeded') return 'Failed'
    const replicas = spec.replicas ?? 1
    const hasProgressed = progress === 'NewReplicaSetAvailable' || spec.progressDeadlineSeconds === 2 ** 31 - 1
    const isComplete =
      (status?.replicas ?? 0) === replicas &&
      areAllAtLeast(replicas, status?.updatedReplicas, status?.availableReplicas, status?.readyReplicas)
    return toStatus(isComplete && hasProgressed && hasTrueCondition(deployment, 'Available'))
  },
  'replicasets.apps'(replicaSet: ReplicaSet) {
    const { spec, status } = replicaSet
    const replicas = spec?.replicas ?? 1
    const isComplete =
      (status?.replicas ?? 0) === replicas &&
      areAllAtLeast(replicas, status?.fullyLabeledReplicas, status?.availableReplicas, status?.readyReplicas)
    return toStatus(isComplete && !hasTrueCondition(replicaSet, 'ReplicaFailure'))
  },
  'daemonsets.apps'(daemonSet: DaemonSet) {
    const { status } = daemonSet
    const counts = [
      status?.currentNumberScheduled,
      status?.updatedNumberScheduled,
      status?.numberAvailable,
      status?.numberReady,
    ]
    return toStatus(isObserved(daemonSet) && areAllAtLeast(status?.desiredNumberScheduled ?? 0, ...counts))
  },
  'statefulsets.apps'({ spec, status }: StatefulSet) {
    if (spec.updateStrategy?.type === 'OnDelete') return 'Current'
    const replicas = spec.replicas ?? 1
    if ((status?.replicas ?? 0) !== replicas || !areAllAtLeast(replicas, status?.readyReplicas)) return 'InProgress'
    const partition = spec.updateStrategy?.rollingUpdate?.partition
    if (partition !== undefined) return toStatus(areAllAtLeast(replicas - partition, status?.updatedReplicas))
    return toStatus(
      areAllAtLeast(replicas, status?.currentReplicas) && status?.currentRevision === status?.updateRevision,
    )
  },
  'customresourcedefinitions.apiextensions.k8s.io'(crd: ApiObject) {
    if (getObjectCondition(crd, 'NamesAccepted')?.status === 'False') return 'Failed'
    return toStatus(hasTrueCondition(crd, 'Established'))
  },
}
