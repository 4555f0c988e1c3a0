/** Whether each workload is ready at this instant, and why not. `readiness.ts` adds the stability window. */

import { omitPostFilterMessage } from '#api/scheduling/fit-error'
import { memoizeByIdentity } from '#base/collections/memoize-by-identity'
import { parseTime } from '#base/time/time'
import type { ApiObject, core, DaemonSet, Deployment, Job, Pod, ReplicaSet, StatefulSet } from '#protocol/objects'
import { describePodState } from './pod-state.ts'
import { compareByCreationTime, getObjectCondition, hasTrueCondition, isDeploymentRolledOut, isReady } from './views.ts'

export const WORKLOAD_RESOURCES: readonly string[] = [
  'deployments.apps',
  'statefulsets.apps',
  'daemonsets.apps',
  'replicasets.apps',
  'replicationcontrollers',
  'jobs.batch',
  'pods',
]

export interface Workload {
  /** `Kind/namespace/name`. */
  readonly id: string
  readonly object: ApiObject
  /** The object and everything that it controls, directly or not. */
  readonly members: readonly ApiObject[]
  readonly pods: readonly Pod[]
  /** False when another workload answers for this one: its controller, or a later Job of the same CronJob. */
  readonly topLevel: boolean
  /** Undefined when the workload is ready. */
  readonly problem: string | undefined
}

/**
 * Evaluates the objects of all `WORKLOAD_RESOURCES`. `clockMs` is the cluster's clock in milliseconds since the epoch.
 */
export function assessWorkloadReadiness(
  objects: readonly ApiObject[],
  clockMs: number,
  { onlyTopLevel = false } = {},
): readonly Workload[] {
  const nodes = objects.map(toOwnershipNode)
  const uids = new Set(nodes.map(({ uid }) => uid))
  const owned = nodes.filter(({ ownerUid }) => ownerUid !== undefined)
  const controlled = Map.groupBy(owned, ({ ownerUid }) => ownerUid)
  const isTopLevel = ({ object, ownerUid, ownerKind }: OwnershipNode): boolean => {
    if (ownerUid === undefined) return true
    if (ownerKind !== 'CronJob') return !uids.has(ownerUid)
    const isLaterSuccess = ({ object: job }: OwnershipNode): boolean =>
      job !== object && compareByCreationTime(job, object) > 0 && hasTrueCondition(job, 'Complete')
    return !uids.has(ownerUid) && !controlled.get(ownerUid)?.some(isLaterSuccess)
  }
  return (onlyTopLevel ? nodes.filter(isTopLevel) : nodes).map((node) => {
    const { id, object } = node
    const subtree = new Set([node])
    for (const { uid } of subtree) for (const child of controlled.get(uid) ?? []) subtree.add(child)
    const members = [...subtree].map((member) => member.object)
    const pods = members.filter((member): member is Pod => member.kind === 'Pod')
    return { id, object, members, pods, topLevel: isTopLevel(node), problem: findProblem(object, pods, clockMs) }
  })
}

/** All objects are assessed after each write, which has changed only one of them. */
const toOwnershipNode = memoizeByIdentity((object: ApiObject) => {
  const { uid, namespace, name } = object.metadata
  const owner = getController(object)
  return { id: `${object.kind}/${namespace}/${name}`, object, uid, ownerUid: owner?.uid, ownerKind: owner?.kind }
})
type OwnershipNode = Readonly<ReturnType<typeof toOwnershipNode>>

export const getController = ({ metadata }: ApiObject) => metadata.ownerReferences?.find(({ controller }) => controller)

/** The statuses of init containers, sidecars and regular containers. */
export const getContainerStatuses = ({ status }: Pod) => [
  ...(status?.initContainerStatuses ?? []),
  ...(status?.containerStatuses ?? []),
]

const isAvailable = memoizeByIdentity((pod: Pod) => isReady(pod) && findPodProblem(pod) === undefined)

function findProblem(object: ApiObject, pods: readonly Pod[], clockMs: number): string | undefined {
  if (object.kind === 'Pod') return findPodProblem(object as Pod)
  if (object.metadata.deletionTimestamp !== undefined) return 'Terminating'
  if (object.kind === 'Job') return findJobProblem(object as Job, pods, clockMs)
  const { metadata, status } = object as ReplicaSet
  const { desired, reported, rolledOut } = countReplicas(object)
  // The status is stale while the controller is down, so the pods must agree with it.
  const available = Math.min(reported, pods.filter(isAvailable).length)
  const count = `${available}/${desired} available`
  if (available < desired) return count
  if ((status?.observedGeneration ?? 0) < (metadata.generation ?? 0)) return `${count}, latest spec not observed`
  return rolledOut ? undefined : `${count}, rollout incomplete`
}

/** `rolledOut` follows `kubectl rollout status`, except that a paused or OnDelete rollout is not waited for. */
export function countReplicas(object: ApiObject): { desired: number; reported: number; rolledOut: boolean } {
  if (object.kind === 'DaemonSet') {
    const { spec, status } = object as DaemonSet
    const desired = status?.desiredNumberScheduled ?? 0
    const rolledOut = spec.updateStrategy?.type === 'OnDelete' || (status?.updatedNumberScheduled ?? 0) >= desired
    return { desired, reported: status?.numberAvailable ?? 0, rolledOut }
  }
  const { spec, status } = object as StatefulSet
  const counts = { desired: spec.replicas ?? 1, reported: status?.availableReplicas ?? 0 }
  if (object.kind === 'Deployment') {
    const deployment = object as Deployment
    return { ...counts, rolledOut: deployment.spec.paused === true || isDeploymentRolledOut(deployment) }
  }
  const updated =
    spec.updateStrategy?.type !== 'RollingUpdate' ||
    (status?.updatedReplicas ?? 0) >= counts.desired - (spec.updateStrategy.rollingUpdate?.partition ?? 0)
  return { ...counts, rolledOut: updated && (status?.replicas ?? 0) === counts.desired }
}

/** How long a Job of a CronJob may take to start a pod before it counts as unready. */
const SCHEDULED_JOB_START_MS = 30_000

/** Whether the object is a Job that is still in that time. Readiness depends on the clock in no other way. */
export const isStartingJob = ({ kind, metadata }: ApiObject, clockMs: number): boolean =>
  kind === 'Job' && clockMs - parseTime(metadata.creationTimestamp ?? '') < SCHEDULED_JOB_START_MS

function findJobProblem(job: Job, pods: readonly Pod[], clockMs: number): string | undefined {
  if (hasTrueCondition(job, 'Failed')) return joinDetails('Failed', getObjectCondition(job, 'Failed')?.reason)
  if (hasTrueCondition(job, 'Complete') || job.spec.suspend === true) return undefined
  const { succeeded = 0, failed = 0 } = job.status ?? {}
  // A CronJob may have a Job in progress at all times, so its Jobs only need to run without failures.
  if (getController(job)?.kind === 'CronJob' && failed === 0) {
    const starting = isStartingJob(job, clockMs)
    const restarted = pods.flatMap(getContainerStatuses).some(({ restartCount }) => restartCount > 0)
    if (!restarted && (starting || pods.some(({ status }) => status?.phase !== 'Pending'))) return undefined
  }
  return `${succeeded}/${job.spec.completions ?? 1} completions`
}

/** Returns the pod's STATUS and the most specific cause, or undefined when the pod is Ready or has succeeded. */
export function findPodProblem(pod: Pod): string | undefined {
  const { phase, message } = pod.status ?? {}
  if (pod.metadata.deletionTimestamp !== undefined) return describePodState(pod).status
  if (phase === 'Succeeded' || (phase === 'Running' && isReady(pod))) return undefined
  const scheduling = getObjectCondition(pod, 'PodScheduled')?.message
  const cause = message ?? (scheduling && omitPostFilterMessage(scheduling)) ?? findContainerProblem(pod)
  const { status, label } = describePodState(pod)
  if (phase === 'Failed') return joinDetails(label, cause)
  return joinDetails(
    status === 'Running' ? 'Running but not ready' : status,
    cause ?? describeClosedGate(pod) ?? getObjectCondition(pod, 'Ready')?.message,
  )
}

/** The kubelet says only which readiness gate is closed. The gate's own condition says why. */
function describeClosedGate(pod: Pod): string | undefined {
  for (const { conditionType } of pod.spec.readinessGates ?? []) {
    const { status, message } = getObjectCondition(pod, conditionType) ?? {}
    if (status !== 'True' && message) return `its readiness gate ${conditionType} is closed: ${message}`
  }
  return undefined
}

function findContainerProblem(pod: Pod): string | undefined {
  const [blocking] = listBlockingContainers(pod)
  if (blocking === undefined) return undefined
  const { name, state, ready, restartCount } = blocking
  if (state?.running) return `container ${name}: ${ready ? 'still running' : 'not ready'}`
  const exit = findBlockingExit(blocking)
  const reason = state?.waiting?.reason ?? state?.terminated?.reason ?? 'not ready'
  if (exit === undefined) return joinDetails(`container ${name}`, reason, state?.waiting?.message)
  return `container ${name}: ${reason} (exit code ${exit.exitCode}, ${restartCount} restarts)`
}

/** The reasons for which a container waits because of its previous run. */
const RESTART_REASONS = new Set(['CrashLoopBackOff', 'RunContainerError', 'PostStartHookError', 'PreStartHookError'])

/** Returns the exit because of which a container does not run. It may also wait for something else, such as its image. */
export function findBlockingExit({ state, lastState }: core.ContainerStatus) {
  const awaitsRestart = RESTART_REASONS.has(state?.waiting?.reason ?? '')
  return state?.terminated ?? (awaitsRestart ? lastState?.terminated : undefined)
}

/** Whether a regular container has succeeded, and will not be restarted. */
export function hasCompleted({ spec }: Pod, { name, state }: core.ContainerStatus): boolean {
  const container = spec.containers.find((each) => each.name === name)
  if (container === undefined || state?.terminated?.exitCode !== 0) return false
  return ['Never', 'OnFailure'].includes(container.restartPolicy ?? spec.restartPolicy ?? 'Always')
}

/**
 * Lists the containers that keep a pod from becoming ready or from ending, or that have made it fail. The first stands
 * for the pod in every diagnosis. Containers that only wait for their turn are left out, if another one is listed.
 */
export function listBlockingContainers(pod: Pod): core.ContainerStatus[] {
  const { phase, containerStatuses = [] } = pod.status ?? {}
  const unready = getContainerStatuses(pod).filter((status) => !status.ready && !hasCompleted(pod, status))
  if (phase === 'Failed') {
    // The kubelet stops the sidecars of a pod that has failed, so their exits are not the cause.
    const isSidecar = ({ name }: core.ContainerStatus) =>
      pod.spec.initContainers?.some((each) => each.name === name && each.restartPolicy === 'Always')
    return unready.filter((status) => !isSidecar(status))
  }
  const hasEnded = (status: core.ContainerStatus): boolean =>
    hasCompleted(pod, status) || (pod.spec.restartPolicy === 'Never' && status.state?.terminated !== undefined)
  const lingering = containerStatuses.some(hasEnded) ? containerStatuses.filter(({ ready }) => ready) : []
  const begun = unready.filter(({ state }) => state?.waiting?.reason !== 'PodInitializing')
  return [...(begun.length > 0 ? begun : unready.slice(0, 1)), ...lingering]
}

const joinDetails = (...parts: readonly (string | undefined)[]): string => parts.filter(Boolean).join(': ')
