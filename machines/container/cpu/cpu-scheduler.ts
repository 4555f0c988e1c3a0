/**
 * The kernel's CPU scheduler on one node. The first container with declared CPU usage starts it, and it knows
 * only such containers.
 */
import { setup } from 'xstate'
import { SortedMap } from '#actor-model/base/sorted-map'
import {
  type ActionResult,
  type Address,
  contextFromInput,
  createActionHelpers,
  type Effect,
  type EventDeliveryMetadata,
  getAddressHost,
  getMonotonicTime,
  monitor,
  type PeerLostEvent,
  type ProtocolEvent,
  send,
} from '#actor-model/contract'
import { recordSimulatorAssumption } from '#api/assumptions/assumption'
import { declareWaits } from '#protocol/causes'
import { METRICS_SERVER_ADDRESS } from '#protocol/metrics'
import { containerActor } from '#protocol/workload'
import { detectOverload, detectSlowdown } from './overload.ts'
import {
  addJob,
  CPU_PERIOD_MS,
  type CpuJob,
  countJobs,
  createRunQueue,
  getSteadyCores,
  isRunnable,
  type NodeCpu,
  planInterval,
  type RunQueue,
  runQueues,
} from './run-queues.ts'
import {
  type CpuConfigure,
  type CpuDone,
  type CpuOverloadChanged,
  type CpuSchedulerProtocol,
  type CpuSlowdownChanged,
  SLOWED_POD_TOPIC,
} from './types.ts'

export interface CpuSchedulerContext extends NodeCpu {
  /** The monotonic time up to which the queues have run. */
  readonly updatedAt: number
  /** The counters of each queue when metrics-server was last told about it, by container ID. */
  readonly reported: SortedMap<{ readonly usedMs: number; readonly clockMs: number }>
  /** The IDs of the containers that have been told of an overload. */
  readonly overloaded: SortedMap<true>
  /** What each container has last been told slows its requests, by container ID. */
  readonly slowdowns: SortedMap<string | undefined>
}
type Context = CpuSchedulerContext
type Events = ProtocolEvent<CpuSchedulerProtocol> | PeerLostEvent
const { update, effect, updateWithEffects, when, delay } = createActionHelpers<Context, Events, CpuSchedulerProtocol>()

function runUntilNow(context: Context, _: unknown, delivery: EventDeliveryMetadata): ActionResult<Context> {
  const updatedAt = getMonotonicTime(delivery)
  // Simulated time has a resolution of a microsecond, and the difference of two large times has a rounding error.
  const elapsedMs = Math.round((updatedAt - context.updatedAt) * 1_000) / 1_000
  const [{ queues, periods }, finished] = runQueues(context, elapsedMs)
  const results = finished.map(({ owner, id }) => send<CpuDone>(owner, { type: 'cpu.done', id }))
  if (elapsedMs === 0) return [{ queues, periods, updatedAt }, results]
  const { slowdowns, effects } = reportSlowdowns({ ...context, queues, periods }, finished, delivery.self)
  return [{ queues, periods, updatedAt, slowdowns }, [...effects, ...results]]
}

/** Finds the request that shows how a container fares: one that has ended, or else one that is a period old. */
function findMeasuredJob({ containerId, running, clockMs }: RunQueue, finished: readonly CpuJob[]): CpuJob | undefined {
  const ended = finished.find((job) => job.containerId === containerId && job.cpuMs > 0)
  return ended ?? running.find((job) => clockMs - (job.idealEndMs - job.cpuMs) >= CPU_PERIOD_MS)
}

function reportSlowdowns(context: Context, finished: readonly CpuJob[], self: Address) {
  let { slowdowns } = context
  const effects: Effect[] = []
  for (const queue of context.queues) {
    const job = findMeasuredJob(queue, finished)
    if (job === undefined) continue
    const slowdown = detectSlowdown(context, queue, job)
    if (slowdown === slowdowns.get(queue.containerId)) continue
    slowdowns = slowdowns.set(queue.containerId, slowdown)
    for (const address of new Set([getContainerAddress(self, queue.containerId), job.owner]))
      effects.push(send<CpuSlowdownChanged>(address, { type: 'cpu.slowdownChanged', slowdown }))
    effects.push({ do: 'note', topic: SLOWED_POD_TOPIC, key: queue.podUid, value: {} })
  }
  return { slowdowns, effects }
}

function configureQueue(
  { queues }: Context,
  { containerId, settings }: CpuConfigure,
  { from }: EventDeliveryMetadata,
): ActionResult<Context> {
  if (!queues.some((queue) => queue.containerId === containerId))
    return [{ queues: [...queues, createRunQueue(containerId, settings)] }, monitor(from)]
  return [
    { queues: queues.map((queue) => (queue.containerId === containerId ? { ...queue, ...settings } : queue)) },
    [],
  ]
}

/** On a node that steady usage fills, the containers without a queue would be slower too. */
function reportFullNode(
  context: Context,
  { settings, origin }: CpuConfigure,
  { self }: EventDeliveryMetadata,
): Effect[] {
  if (origin === undefined || settings.steadyMillis === 0) return []
  const steadyCores = context.queues.reduce((total, queue) => total + getSteadyCores(context, queue), 0)
  if (steadyCores < context.cores) return []
  const detail = `all cores of ${getAddressHost(self)} are busy`
  return [recordSimulatorAssumption({ feature: 'cpu-throttling', object: origin.object, field: origin.field, detail })]
}

const removeQueue = ({ queues, reported, overloaded, slowdowns }: Context, containerId: string): Partial<Context> => ({
  queues: queues.filter((queue) => queue.containerId !== containerId),
  reported: reported.delete(containerId),
  overloaded: overloaded.delete(containerId),
  slowdowns: slowdowns.delete(containerId),
})

/** Reports the usage of a busy container once per period, and the rest when its work ends. */
function reportUsage(context: Context): ActionResult<Context> {
  let { reported } = context
  const effects: Effect[] = []
  for (const queue of context.queues) {
    const { containerId: id, usedMs, clockMs } = queue
    const last = reported.get(id) ?? { usedMs: 0, clockMs: 0 }
    const isDue = !isRunnable(queue) || clockMs - last.clockMs >= CPU_PERIOD_MS
    if (!isDue || usedMs === last.usedMs) continue
    reported = reported.set(id, { usedMs, clockMs })
    effects.push(send(METRICS_SERVER_ADDRESS, { type: 'container.cpuUsed', id, cpuMs: usedMs - last.usedMs }))
  }
  return [{ reported }, effects]
}

const getContainerAddress = (self: Address, containerId: string): Address =>
  containerActor.at(getAddressHost(self), containerId)

function reportOverloads(context: Context, _: unknown, { self }: EventDeliveryMetadata): ActionResult<Context> {
  let { overloaded } = context
  const effects: Effect[] = []
  for (const queue of context.queues) {
    const { containerId } = queue
    const wasOverloaded = overloaded.has(containerId)
    const reason = wasOverloaded ? undefined : detectOverload(context, queue)
    if (reason !== undefined) overloaded = overloaded.set(containerId, true)
    else if (wasOverloaded && countJobs(queue) === 0) overloaded = overloaded.delete(containerId)
    else continue
    effects.push(
      send<CpuOverloadChanged>(getContainerAddress(self, containerId), { type: 'cpu.overloadChanged', reason }),
    )
  }
  return [{ overloaded }, effects]
}

export const cpuSchedulerMachine = setup({
  types: { context: {} as Context, events: {} as Events, input: {} as CpuSchedulerProtocol['input'] },
  delays: {
    // A long job is interrupted once per period, so that usage and overloads are reported in time.
    'time until next change': delay((context) =>
      Math.min(CPU_PERIOD_MS, Math.ceil(planInterval(context).durationMs * 1_000) / 1_000),
    ),
  },
  guards: { 'a container has work': when(({ queues }) => queues.some(isRunnable)) },
  actions: {
    'run queues until now': updateWithEffects(runUntilNow),
    'configure queue': updateWithEffects('cpu.configure', configureQueue),
    'report full node': effect('cpu.configure', reportFullNode),
    'add job': update('cpu.enqueue', ({ queues }, { containerId, id, cpuMs }, { from }) => ({
      queues: queues.map((queue) => (queue.containerId === containerId ? addJob(queue, from, id, cpuMs) : queue)),
    })),
    'remove queue': update('cpu.remove', (context, { containerId }) => removeQueue(context, containerId)),
    'remove queue of lost container': update('peer.lost', (context, { address }, { self }) => {
      const lost = context.queues.find(({ containerId }) => getContainerAddress(self, containerId) === address)
      return lost === undefined ? {} : removeQueue(context, lost.containerId)
    }),
    'report usage': updateWithEffects(reportUsage),
    'report overloads': updateWithEffects(reportOverloads),
  },
}).createMachine({
  id: 'cpu-scheduler',
  description:
    "Divides a node's cores among the requests and the steady usage of its containers, by their CPU requests and limits.",
  meta: declareWaits({ 'time until next change': "work that needs the node's CPU" }),
  context: contextFromInput(
    ({ cores }: CpuSchedulerProtocol['input'], clock): Context => ({
      cores,
      queues: [],
      periods: {},
      updatedAt: getMonotonicTime(clock),
      reported: SortedMap.of(),
      overloaded: SortedMap.of(),
      slowdowns: SortedMap.of(),
    }),
  ),
  initial: 'idle',
  on: {
    'cpu.configure': {
      target: '.scheduling',
      actions: ['run queues until now', 'configure queue', 'report full node'],
    },
    'cpu.enqueue': { target: '.scheduling', actions: ['run queues until now', 'add job'] },
    'cpu.remove': { target: '.scheduling', actions: ['run queues until now', 'remove queue'] },
    'peer.lost': { target: '.scheduling', actions: ['run queues until now', 'remove queue of lost container'] },
  },
  states: {
    idle: { tags: 'at rest', description: 'Every queue is empty or paused.' },
    scheduling: {
      description: 'Each free thread takes the next job of its container.',
      entry: ['run queues until now', 'report usage', 'report overloads'],
      always: [{ guard: 'a container has work', target: 'busy' }, { target: 'idle' }],
    },
    busy: {
      description: 'Each container keeps its speed until a job ends, or a quota runs out or is renewed.',
      after: { 'time until next change': 'scheduling' },
    },
  },
})
