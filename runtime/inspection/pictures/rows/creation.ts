/**
 * Adds detail to the sequence diagram of a run that only creates objects, such as the first `kubectl apply` of a
 * Deployment. Most diagrams leave out watch events and etcd to stay short. Such a run has room for them, and becomes
 * the classic figure of how Kubernetes starts a pod:
 *
 * ```text
 * kubectl               → kube-apiserver → etcd   create Deployment web
 * kube-apiserver        → deployment-controller   watch: Deployment web added
 * deployment-controller → kube-apiserver → etcd   create ReplicaSet web-A
 * ```
 *
 * `listChangeRows` first asks `isOnlyCreation`. If that is true, it keeps the events that `isCreationStep` accepts,
 * adds the arrows from `listWatchRows`, and extends each write to the etcd lane from `findStore`.
 */

import type { ClusterTrace } from '../../trace/trace.ts'
import { API_SERVER, type LaneResolver } from './lanes.ts'
import { formatObjects } from './sentences.ts'
import { getResource, isAboutAutoscaler } from './subjects.ts'
import type { EventGroup, Row, SequenceEvent } from './types.ts'

/** The causes of a periodic loop reach back to the start of the run, so the search for a delivery is bounded. */
const MAX_CAUSES = 100
/**
 * These components work on one pod after another, so a decision's causes may lead to the watch event of another object.
 */
const SERIAL_COMPONENTS = new Set(['kube-scheduler', 'kubelet'])

/** A `watch.events` message as a trace keeps it, in which an object is the text `<Kind namespace/name @revision>`. */
interface RecordedWatchEvents {
  readonly type?: string
  readonly changes?: readonly { readonly type?: string; readonly object?: string }[]
}

/** Returns whether the events create objects, and nothing is edited, stopped or broken along the way. */
export function isOnlyCreation(events: readonly SequenceEvent[]): boolean {
  const createdKeys = new Set(events.flatMap(({ topic, key }) => (topic === 'create' ? key : [])))
  return createdKeys.size > 0 && !events.some((event) => goesBeyondCreation(event, createdKeys))
}

/**
 * Returns whether an event is no part of an ordinary, successful start.
 *
 * @param createdKeys The keys of the objects that the run creates.
 */
function goesBeyondCreation(event: SequenceEvent, createdKeys: ReadonlySet<string>): boolean {
  const { kind, key, topic, phase, scale, isFailure, isUserEdit } = event
  // A readiness probe may fail for as long as a program starts.
  if (topic === 'probe') return false
  // An autoscaler has no metrics at first, and reports that as a failure.
  if (topic === 'status' && isAboutAutoscaler(event)) return false
  // A controller may scale a new workload up, as an autoscaler does to reach its minimum.
  const growsNewObject = scale !== undefined && scale.after > scale.before && createdKeys.has(key)
  if (growsNewObject && !isUserEdit) return false
  const endsSomething = topic === 'delete' || topic === 'kill' || topic === 'back-off' || phase === 'Succeeded'
  return Boolean(endsSomething || isFailure || isUserEdit || scale || kind === 'fault')
}

/** Accepts the work of the scheduler and the calls of the container runtime, which other diagrams treat as routine. */
export const isCreationStep = ({ topic }: SequenceEvent): boolean => topic === 'scheduling' || topic === 'cri'

/**
 * Returns the arrows, such as `watch: Pod web-A1 added`, that show how a component has learned of the write to which it
 * reacts. Each arrow is a delivery that the trace has recorded. A lane gets at most one arrow for each resource.
 *
 * @param events All events, including the routine ones that are not drawn.
 * @param groups The events that are drawn, apart from commands and faults.
 */
export function listWatchRows(
  trace: ClusterTrace,
  events: readonly SequenceEvent[],
  groups: readonly EventGroup[],
  getLane: LaneResolver,
): Row[] {
  const drawnWritesByRevision = new Map(groups.flat().map((event) => [event.revision?.revision, event]))
  const rowsByWatch = new Map<string, Row>()
  for (const reaction of listReactions(events, groups)) {
    const { step = -1, changes = [] } = findDelivery(trace, reaction) ?? {}
    for (const { type = '', object = '' } of changes) {
      const write = drawnWritesByRevision.get(parseRevisionNumber(object))
      const isDrawnWriteOfOther = write !== undefined && write.component !== reaction.component
      if (!isDrawnWriteOfOther) continue
      const isUnrelated = SERIAL_COMPONENTS.has(reaction.component) && write.key !== reaction.key
      if (isUnrelated) continue
      const to = getLane(reaction)
      const watch = `${to} ${getResource(write)}`
      if (rowsByWatch.has(watch) || to === API_SERVER) continue
      const label = `watch: ${formatObjects(trace, [write])} ${type.toLowerCase()}`
      rowsByWatch.set(watch, { step, atMs: trace.getTimeMs(step), from: API_SERVER, to, kind: 'watch', label })
    }
  }
  return [...rowsByWatch.values()]
}

/**
 * Lists the events that a watch event may have caused. Each group contributes the earliest event of its component for
 * its object, and then its own first event. The two differ if, say, a kubelet's first reaction to a pod is not drawn.
 */
function listReactions(events: readonly SequenceEvent[], groups: readonly EventGroup[]): SequenceEvent[] {
  const getWorkKey = ({ component, key }: SequenceEvent): string => `${component} ${key}`
  const eventsByWork = Map.groupBy(events, getWorkKey)
  return groups.flatMap(([first]) => {
    const earliest = eventsByWork.get(getWorkKey(first))?.[0] ?? first
    return [earliest, first]
  })
}

/** Returns 42 for `<Pod default/web-1 @42>`, and NaN for a text without a revision. */
const parseRevisionNumber = (object: string): number => Number(/@(\d+)>$/.exec(object)?.[1])

/**
 * Follows the causes of a decision back to the nearest `watch.events` message. Returns the changes in that message, and
 * the step at which the news reached the deciding component. Returns undefined if the message went to another process.
 */
function findDelivery(trace: ClusterTrace, { decisionStep, component }: SequenceEvent) {
  const getActor = (step: number) => trace.actors[trace.steps[step]?.actor ?? -1]
  let arrivalStep = decisionStep
  let causeCount = 0
  for (const step of trace.walkCauses(decisionStep)) {
    if (++causeCount > MAX_CAUSES) break
    const actor = getActor(step)
    // The walk goes back in time, so this ends as the component's earliest step.
    if (actor?.component === component) arrivalStep = step
    const { type, changes = [] } = (trace.getDetails(step).event ?? {}) as RecordedWatchEvents
    if (type !== 'watch.events') continue
    // The controllers of one process share its informers.
    const isOwn = actor?.component === component || actor?.process === getActor(decisionStep)?.process
    return isOwn ? { step: arrivalStep, changes } : undefined
  }
  return undefined
}

/** Returns, as `storedIn`, the lane of the etcd member that received a write. Returns `{}` for any other event. */
export function findStore(
  trace: ClusterTrace,
  { revision }: SequenceEvent,
  getLane: LaneResolver,
): Pick<Row, 'storedIn'> {
  const member = trace.actors[trace.steps[revision?.cause ?? -1]?.actor ?? -1]
  return member === undefined ? {} : { storedIn: getLane(member) }
}
