/**
 * Replays scheduling queue traces and compares each pod's sub-queue after every step. Upstream's queue tracks events
 * while a pod is in flight. Simulated attempts are instantaneous, so the replay applies those events when the attempt
 * ends.
 */

import { EMPTY_SCHEDULER_CACHE } from '#machines/control-plane/kube-scheduler/cache/cache'
import { moveAllToActiveOrBackoffQueue } from '#machines/control-plane/kube-scheduler/event-handlers'
import type { SchedulingEvent, SchedulingEventType } from '#machines/control-plane/kube-scheduler/queue/cluster-events'
import { isPodWorthRequeuing } from '#machines/control-plane/kube-scheduler/queue/hints'
import {
  addPodToQueue,
  addUnschedulablePod,
  calculatePodBackoffMs,
  deleteQueuedPod,
  EMPTY_SCHEDULING_QUEUE,
  flushBackoffQueue,
  flushUnschedulablePods,
  movePodToActiveOrBackoffQueue,
  popNextPod,
  type QueuedPod,
  type SchedulingQueue,
} from '#machines/control-plane/kube-scheduler/queue/queue'
import type { Node, Pod } from '#protocol/objects'
import { makeNode, makePodWithRequests } from '#test/support/fixtures/scheduler'
import { createCaseFamily, type RecordingFamily } from '../family.ts'
import { readSchedulerRecords, type SchedulerRecord } from './records.ts'

interface Step {
  readonly op: 'add' | 'pop' | 'tick' | 'event' | 'unschedulable' | 'bound'
  readonly t: number
  readonly pod?: string
  readonly popped?: string
  readonly plugins?: readonly string[]
  readonly backoff?: number
  readonly event?: SchedulingEventType
  readonly what?: string
  readonly state: Readonly<Record<string, readonly string[]>>
}
interface PodOptions {
  readonly nodeSelector?: Record<string, string>
  readonly priority?: number
  readonly gated?: boolean
}
interface Trace extends Omit<SchedulerRecord, 'pods'> {
  readonly ops: readonly Step[]
  readonly pods: Readonly<Record<string, PodOptions>>
}

export const schedulingQueueFamily: RecordingFamily = createCaseFamily(
  'scheduler',
  'cases/queue',
  (folder) => readSchedulerRecords<Trace & SchedulerRecord>(folder, 'queue') as unknown as readonly Trace[] | undefined,
  (trace) => ({ name: trace.name, differences: replayTrace(trace) }),
)

/** Returns the difference in the first step that does not match the recording, if any. */
function replayTrace(trace: Trace): readonly string[] {
  let queue = EMPTY_SCHEDULING_QUEUE
  const inFlightEvents: Record<string, (SchedulingEvent | 'flush')[]> = {}
  for (const [i, step] of trace.ops.entries()) {
    const before = queue
    queue = applyStep(queue, step, trace, inFlightEvents)
    const difference = diffStep(queue, before, step)
    if (difference !== undefined) return [`step ${i} ${step.op}: ${difference}`]
  }
  return []
}

function diffStep(
  queue: SchedulingQueue,
  before: SchedulingQueue,
  { op, state, popped: next, backoff, pod }: Step,
): string | undefined {
  const [actual, expected] = [JSON.stringify(toRecordedState(queue)), JSON.stringify(sortState(state))]
  if (actual !== expected) return `${actual} is not ${expected}`
  const first = popNextPod(before)?.[0].key
  if (op === 'pop' && next !== undefined && first !== `default/${next}`) return `${first} comes first, not ${next}`
  const backOff = calculatePodBackoffMs(queue.pods.get(`default/${pod}`)?.attempts ?? 0)
  return backoff === undefined || backOff === backoff * 1_000 ? undefined : `backs off ${backOff} ms, not ${backoff} s`
}

function applyStep(
  queue: SchedulingQueue,
  step: Step,
  { pods }: Trace,
  inFlightEvents: Record<string, (SchedulingEvent | 'flush')[]>,
): SchedulingQueue {
  const at = Math.round(step.t * 1_000)
  const key = `default/${step.pod}`
  switch (step.op) {
    case 'add':
      return addPodToQueue(
        queue,
        restoreTracedPod(step.pod as string, pods),
        at,
        getGatingPlugin(pods[step.pod as string]),
      )
    case 'pop': {
      const taken = popNextPod(queue)
      if (taken === undefined) return queue
      inFlightEvents[taken[0].key] = []
      return taken[1]
    }
    case 'bound':
      delete inFlightEvents[key]
      return deleteQueuedPod(queue, key)
    case 'tick': {
      if (isFlushDue(queue, at)) for (const events of Object.values(inFlightEvents)) events.push('flush')
      return flushUnschedulablePods(flushBackoffQueue(queue, at), at)
    }
    case 'event': {
      const event = toClusterEvent(step)
      for (const events of Object.values(inFlightEvents)) events.push(event)
      return moveAllToActiveOrBackoffQueue({ cache: EMPTY_SCHEDULER_CACHE, queue }, [event], at).queue
    }
    case 'unschedulable': {
      const afterRejection = addUnschedulablePod(queue, key, step.plugins ?? [], at)
      const waiting = afterRejection.pods.get(key)
      const isRequeued =
        waiting !== undefined && (inFlightEvents[key] ?? []).some((event) => shouldRequeue(waiting, event))
      delete inFlightEvents[key]
      return isRequeued ? movePodToActiveOrBackoffQueue(afterRejection, key, at) : afterRejection
    }
  }
}

/** A flush acts as a wildcard event. Gated pods are flushed too, but remain gated. */
const shouldRequeue = (waiting: QueuedPod, event: SchedulingEvent | 'flush') =>
  waiting.rejectedBy.length > 0 && (event === 'flush' || isPodWorthRequeuing(waiting, event, EMPTY_SCHEDULER_CACHE))
const isFlushDue = ({ pods }: SchedulingQueue, at: number) =>
  pods
    .values()
    .some(({ subQueue, since }) => (subQueue === 'unschedulable' || subQueue === 'gated') && since < at - 300_000)

const getGatingPlugin = (options: PodOptions | undefined) => (options?.gated === true ? 'SchedulingGates' : undefined)

function restoreTracedPod(name: string, pods: Trace['pods']): Pod {
  const { nodeSelector, priority } = pods[name] as PodOptions
  const containers = [{ name: 'c', resources: { requests: { cpu: '2' } } }]
  const spec = { containers, priority: priority ?? 0, ...(nodeSelector === undefined ? {} : { nodeSelector }) }
  return makePodWithRequests(name, { spec } as object)
}

const buildNode = (cpu: string, labels: object = {}, spec: object = {}): Node =>
  makeNode('n', { metadata: { labels }, spec, status: { allocatable: { cpu, memory: '8Gi', pods: '110' } } } as object)
const TAINTED = { taints: [{ key: 'x', effect: 'NoSchedule' }] }
const SSD = { disk: 'ssd' }
const CHANGES: Readonly<Record<string, { previous?: Node | Pod; current?: Node | Pod }>> = {
  'node allocatable cpu 1 -> 3': { previous: buildNode('1'), current: buildNode('3') },
  'node label disk=ssd added to a 4 cpu node': { previous: buildNode('4'), current: buildNode('4', SSD) },
  'node added: 1 cpu, label disk=ssd': { current: buildNode('1', SSD) },
  'node added: 4 cpu, no labels, no taints': { current: buildNode('4') },
  'taint x:NoSchedule removed from a 4 cpu node': { previous: buildNode('4', {}, TAINTED), current: buildNode('4') },
  'assigned pod deleted (cpu 1)': { previous: makePodWithRequests('gone', { spec: { nodeName: 'n' } }) },
}
const toClusterEvent = ({ event, what }: Step): SchedulingEvent => ({
  event: event as SchedulingEventType,
  ...CHANGES[what as string],
})

function toRecordedState(queue: SchedulingQueue): Record<string, string[]> {
  const state: Record<string, string[]> = {}
  queue.pods.forEach(({ subQueue, pod }) => {
    const { name } = pod.metadata
    if (subQueue === 'active') state['active'] = [...(state['active'] ?? []), name]
    if (subQueue === 'backingOff') state['backoff'] = [...(state['backoff'] ?? []), name]
    if (subQueue === 'unschedulable') state['unschedulable'] = [...(state['unschedulable'] ?? []), name]
    if (subQueue === 'gated') state['unschedulable'] = [...(state['unschedulable'] ?? []), `${name}(gated)`]
  })
  return sortState(state)
}

const sortState = (state: Readonly<Record<string, readonly string[]>>): Record<string, string[]> =>
  Object.fromEntries(
    Object.keys(state)
      .sort()
      .map((subQueue) => [subQueue, [...(state[subQueue] ?? [])].sort()]),
  )
