/** Names and rates the state of a pod, for every picture and explanation. See docs/reference/inspection.md. */
import { summarizePod } from '#api/printers/pod-row'
import { parseTime } from '#base/time/time'
import { type core, isTerminating, type Pod } from '#protocol/objects'
import { getObjectCondition, isReady } from './views.ts'

/** A pod is `waiting` until it has a node, and `ending` once it has been deleted. */
export type PodSeverity = 'waiting' | 'starting' | 'healthy' | 'completed' | 'ending' | 'failed'

export interface PodState {
  /** The STATUS column of `kubectl get pods`. */
  readonly status: string
  /** The status, with a remark where it would mislead on its own, as in `Running (not ready)`. */
  readonly label: string
  readonly severity: PodSeverity
  /** The RESTARTS column. */
  readonly restarts: number
}

const NORMAL_WAITING_REASONS = [undefined, 'ContainerCreating', 'PodInitializing']

/** The state depends on the object alone, so it is the same wherever a trace or a picture begins. */
export function describePodState(pod: Pod): PodState {
  const { reason, restarts } = summarizePod(pod)
  // Only a pod that no API server has stored lacks a phase.
  const status = reason || 'Pending'
  const severity = getSeverity(pod, restarts)
  const remark = findRemark(pod, status, severity)
  return { status, label: remark === undefined ? status : `${status} (${remark})`, severity, restarts }
}

export const isUnschedulable = (pod: Pod): boolean =>
  getObjectCondition(pod, 'PodScheduled')?.reason === 'Unschedulable'
const hasSucceeded = ({ state }: core.ContainerStatus): boolean => state?.terminated?.exitCode === 0
const runsToCompletion = ({ spec }: Pod): boolean =>
  spec.restartPolicy === 'Never' || spec.restartPolicy === 'OnFailure'

function findRemark(pod: Pod, status: string, severity: PodSeverity): string | undefined {
  if (status === 'Running' && !isReady(pod)) return 'not ready'
  if (status === 'Pending' && isUnschedulable(pod)) return 'unschedulable'
  if (status === 'NotReady' && severity === 'completed') return 'partly completed'
  // The first container may exit with 0 although the pod was evicted, or another container has failed.
  if (status === 'Completed' && pod.status?.phase === 'Failed') return 'phase Failed'
  return undefined
}

function getSeverity(pod: Pod, restarts: number): PodSeverity {
  const phase = pod.status?.phase
  if (phase === 'Succeeded') return 'completed'
  if (isTerminating(pod)) return 'ending'
  if (phase === 'Failed' || isUnschedulable(pod)) return 'failed'
  if (isCompleting(pod)) return 'completed'
  if (hasFailingContainer(pod)) return 'failed'
  if (isReady(pod)) return 'healthy'
  if (restarts > 0 || hasLostReadiness(pod)) return 'failed'
  return pod.spec.nodeName ? 'starting' : 'waiting'
}

/** A pod stops being ready when its first container has finished its work, and becomes `Succeeded` only later. */
function isCompleting(pod: Pod): boolean {
  const { initContainerStatuses = [], containerStatuses = [] } = pod.status ?? {}
  if (!runsToCompletion(pod) || !containerStatuses.some(hasSucceeded)) return false
  if (containerStatuses.every(hasSucceeded)) return true
  // The rest of the work is still under way, so a failing sidecar must stay visible.
  return [...initContainerStatuses, ...containerStatuses].every((each) => each.ready || hasSucceeded(each))
}

function hasFailingContainer(pod: Pod): boolean {
  const { initContainerStatuses = [], containerStatuses = [] } = pod.status ?? {}
  if (!runsToCompletion(pod) && containerStatuses.some(hasSucceeded)) return true
  return [...initContainerStatuses, ...containerStatuses].some(
    ({ state }) => !NORMAL_WAITING_REASONS.includes(state?.waiting?.reason) || Boolean(state?.terminated?.exitCode),
  )
}

/** A kubelet first sets Ready to False before it starts any container, so a later transition is one from True. */
function hasLostReadiness(pod: Pod): boolean {
  const unreadySince = getObjectCondition(pod, 'Ready')?.lastTransitionTime
  if (!unreadySince) return false
  const starts = (pod.status?.containerStatuses ?? []).flatMap(({ state }) => state?.running?.startedAt ?? [])
  return starts.some((startedAt) => parseTime(startedAt) < parseTime(unreadySince))
}

/** The statuses that are ordinary adjectives. Most are not, such as `Error` and `Init:0/1`, and a runtime may add more. */
const ADJECTIVE_STATUSES = ['Pending', 'Terminating']

/** Asks why a pod has its status, in the word that kubectl prints. */
export function askAboutPodStatus(name: string, status: string): string {
  if (status === 'Running') return `Why is ${name} not ready?`
  if (ADJECTIVE_STATUSES.includes(status)) return `Why is ${name} ${status}?`
  return `Why does ${name} have the status ${status}?`
}
