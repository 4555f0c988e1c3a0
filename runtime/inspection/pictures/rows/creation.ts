/** A run that only creates gets the classic figure, with etcd and the recorded deliveries of watch events. */
import { groupToMap } from '#actor-model/base/collections'
import type { ClusterTrace } from '../../trace/trace.ts'
import { API_SERVER, type LaneResolver } from './lanes.ts'
import { formatObjects } from './sentences.ts'
import { getResource, isAboutAutoscaler } from './subjects.ts'
import type { EventGroup, Row, SequenceEvent } from './types.ts'

/** The causes of a periodic loop reach back to the start of the run, so the search for a delivery is bounded. */
const MAX_CAUSES = 100
/** These work on one pod after another, so the causes of a step may lead to a watch event for something else. */
const POD_WORKERS = new Set(['kube-scheduler', 'kubelet'])

/** A `watch.events` message as a trace keeps it, in which an object is `<Kind namespace/name @revision>`. */
interface RecordedWatchEvents {
  readonly type?: string
  readonly changes?: readonly { readonly type?: string; readonly object?: string }[]
}

/** @param createdKeys The keys of the objects that the run creates. */
function goesBeyondCreation(event: SequenceEvent, createdKeys: ReadonlySet<string>): boolean {
  const { kind, key, topic, phase, scale, isFailure, isUserEdit } = event
  // A readiness probe may fail for as long as a program starts.
  if (topic === 'probe') return false
  // An autoscaler has no metrics at first, and raises a new workload to its minimum.
  if (topic === 'status' && isAboutAutoscaler(event)) return false
  const growsNewObject = scale !== undefined && scale.after > scale.before && createdKeys.has(key)
  if (growsNewObject && !isUserEdit) return false
  const isEnd = topic === 'delete' || topic === 'kill' || topic === 'back-off' || phase === 'Succeeded'
  return Boolean(isEnd || isFailure || isUserEdit || scale || kind === 'fault')
}

export function isOnlyCreation(events: readonly SequenceEvent[]): boolean {
  const createdKeys = new Set(events.flatMap(({ topic, key }) => (topic === 'create' ? key : [])))
  return createdKeys.size > 0 && !events.some((event) => goesBeyondCreation(event, createdKeys))
}

/** Whether the classic figure has a step that is otherwise routine. */
export const isCreationStep = ({ topic }: SequenceEvent): boolean => topic === 'scheduling' || topic === 'cri'

/** Finds the watch events among the causes of a decision, and the step in which they reached its component. */
function findDelivery(trace: ClusterTrace, { decisionStep, component }: SequenceEvent) {
  const getActor = (step: number) => trace.actors[trace.steps[step]?.actor ?? -1]
  let arrival = decisionStep
  let count = 0
  for (const step of trace.walkCauses(decisionStep)) {
    if (++count > MAX_CAUSES) break
    const actor = getActor(step)
    if (actor?.component === component) arrival = step
    const { type, changes = [] } = (trace.getDetails(step).event ?? {}) as RecordedWatchEvents
    if (type !== 'watch.events') continue
    // The controllers of one process share its informers.
    const isOwn = actor?.component === component || actor?.process === getActor(decisionStep)?.process
    return isOwn ? { step: arrival, changes } : undefined
  }
  return undefined
}

/**
 * Draws the first watch event of each resource on which a lane acts, if it reports a write that is drawn.
 *
 * @param events Includes the routine events, one of which may be a kubelet's first reaction to a pod.
 */
export function listWatchRows(
  trace: ClusterTrace,
  events: readonly SequenceEvent[],
  groups: readonly EventGroup[],
  getLane: LaneResolver,
): Row[] {
  const writes = new Map(groups.flat().map((event) => [event.revision?.revision, event]))
  const identify = ({ component, key }: SequenceEvent): string => `${component} ${key}`
  const work = groupToMap(events, identify)
  const rows = new Map<string, Row>()
  for (const event of groups.flatMap(([first]) => [work.get(identify(first))?.[0] ?? first, first])) {
    const { step = -1, changes = [] } = findDelivery(trace, event) ?? {}
    for (const { type = '', object = '' } of changes) {
      const write = writes.get(Number(/@(\d+)>$/.exec(object)?.[1]))
      if (write === undefined || write.component === event.component) continue
      if (POD_WORKERS.has(event.component) && write.key !== event.key) continue
      const to = getLane(event)
      const watch = `${to} ${getResource(write)}`
      if (rows.has(watch) || to === API_SERVER) continue
      const label = `watch: ${formatObjects(trace, [write])} ${type.toLowerCase()}`
      rows.set(watch, { step, atMs: trace.getTimeMs(step), from: API_SERVER, to, kind: 'watch', label })
    }
  }
  return [...rows.values()]
}

/** Returns the lane of the etcd member that received a write. */
export function findStore(
  trace: ClusterTrace,
  { revision }: SequenceEvent,
  getLane: LaneResolver,
): Pick<Row, 'storedIn'> {
  const member = trace.actors[trace.steps[revision?.cause ?? -1]?.actor ?? -1]
  return member === undefined ? {} : { storedIn: getLane(member) }
}
