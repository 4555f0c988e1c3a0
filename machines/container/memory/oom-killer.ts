/**
 * The kernel's OOM killer on one node. The first container that declares or exhausts memory starts it, and it knows
 * only such containers. It needs neither the kubelet nor the container runtime.
 */
import { setup } from 'xstate'
import {
  type ActionResult,
  contextFromInput,
  createActionHelpers,
  type Effect,
  type EventDeliveryMetadata,
  getAddressHost,
  monitor,
  type PeerLostEvent,
  type ProtocolEvent,
  send,
} from '#actor-model/contract'
import { recordSimulatorAssumption } from '#api/assumptions/assumption'
import { declareCauses, declareWaits } from '#protocol/causes'
import { hostActor } from '#protocol/host'
import { evictionManagerActor } from '#protocol/kubelet'
import type { MemoryPeaked, OomKillerProtocol } from '#protocol/node-pressure'
import type { ContainerCrashRequest } from '#protocol/workload'
import { MEMORY_ALLOCATION_MS } from '../usage.ts'
import {
  describeKill,
  getBadness,
  isWaitingForMemory,
  type NodeMemory,
  selectVictim,
  setDemand,
} from './node-memory.ts'

export interface OomKillerContext extends NodeMemory {
  readonly killCount: number
}
type Context = OomKillerContext
type Events = ProtocolEvent<OomKillerProtocol> | PeerLostEvent
const { update, effect, updateWithEffects, when } = createActionHelpers<Context, Events, OomKillerProtocol>()

/** A host's PIDs are not simulated, so victims are numbered from here. */
const FIRST_PID = 10_000

function killVictim(context: Context, _: unknown, { self }: EventDeliveryMetadata): [Context, Effect[]] {
  const node = getAddressHost(self)
  const victim = selectVictim(context)
  if (victim === undefined) throw new Error(`Invariant violated: the OOM killer of ${node} has no victim`)
  const { processName, origin } = victim.container
  const reason = describeKill(context, victim, node)
  const effects: Effect[] = [
    send<ContainerCrashRequest>(victim.address, { type: 'container.crash', exitCode: 137, isOomKill: true, reason }),
    send(evictionManagerActor.at(node), { type: 'memory.systemOom', processName, pid: FIRST_PID + context.killCount }),
  ]
  // The capacity is the score of a BestEffort container that uses next to nothing.
  if (origin !== undefined && getBadness(context, victim) < context.capacityBytes)
    effects.push(recordSimulatorAssumption({ feature: 'oom-victim', object: origin.object, field: origin.field }))
  const memory = setDemand(context, { address: victim.address, neededBytes: 0 })
  return [{ ...memory, killCount: context.killCount + 1 }, effects]
}

/** Kills the containers that the kernel would have chosen before the sender's process, which has already ended. */
function killVictimsOfPeak(
  context: Context,
  event: MemoryPeaked,
  delivery: EventDeliveryMetadata,
): ActionResult<Context> {
  const { container, neededBytes } = event
  const address = delivery.from
  const effects: Effect[] = []
  let current = { ...context, ...setDemand(context, { address, container, neededBytes }) }
  while (current.consumers.some((each) => each.address === address && isWaitingForMemory(each))) {
    const [next, kill] = killVictim(current, event, delivery)
    // With cgroup v1, the sender's other processes live on, and keep their memory.
    effects.push(...kill.filter((each) => each.do !== 'send' || each.to !== address))
    current = next
  }
  const steadyBytes = context.consumers.find((each) => each.address === address)?.neededBytes ?? 0
  return [{ ...current, ...setDemand(current, { address, container, neededBytes: steadyBytes }) }, effects]
}

/** A kill is caused by the largest consumer or the one that was allocating, and if possible not by the victim. */
const KILL_CAUSES = declareCauses<Context>({
  queue: ({ event, from }) => (event.type === 'memory.demandChanged' ? [{ key: from }] : []),
  step({ event, before, after }) {
    if (after.killCount === before.killCount || event.type === 'memory.peaked') return undefined
    const victim = selectVictim(before)
    const bySize = before.consumers.toSorted((a, b) => b.neededBytes - a.neededBytes)
    const culprit = bySize.find((each) => each !== victim && isWaitingForMemory(each)) ?? bySize[0]
    if (culprit === undefined) return undefined
    if (culprit.container === undefined) return { queued: 'memoryBytes', queuedAt: culprit.address }
    return { queued: culprit.address }
  },
})

export const oomKillerMachine = setup({
  types: { context: {} as Context, events: {} as Events, input: {} as OomKillerProtocol['input'] },
  delays: { 'memory allocation time': MEMORY_ALLOCATION_MS },
  guards: { 'containers need more than is left': when((context) => selectVictim(context) !== undefined) },
  actions: {
    'request host usage': effect((_, __, { self }) =>
      send(hostActor.at(getAddressHost(self)), { type: 'usage.request' }),
    ),
    'store container demand': updateWithEffects(
      'memory.demandChanged',
      (context, { container, neededBytes }, { from }) => {
        const isNew = neededBytes > 0 && !context.consumers.some(({ address }) => address === from)
        return [setDemand(context, { address: from, container, neededBytes }), isNew ? monitor(from) : []]
      },
    ),
    'store host demand': update('usage.hostChanged', (context, { usage }, { from }) =>
      setDemand(context, { address: from, neededBytes: usage.memoryBytes ?? 0 }),
    ),
    'free memory of lost container': update('peer.lost', (context, { address }) =>
      setDemand(context, { address, neededBytes: 0 }),
    ),
    'kill containers that outscore the sender': updateWithEffects('memory.peaked', killVictimsOfPeak),
    'kill container with highest score': updateWithEffects(killVictim),
  },
}).createMachine({
  id: 'oom-killer',
  meta: {
    ...KILL_CAUSES,
    ...declareWaits({ 'memory allocation time': "the growth of the containers' memory" }),
  },
  description:
    "The kernel's out-of-memory (OOM) killer. When the containers need more memory than their node has, it kills those with the highest OOM score.",
  context: contextFromInput(
    ({ capacityBytes }: OomKillerProtocol['input']): Context => ({ capacityBytes, consumers: [], killCount: 0 }),
  ),
  entry: 'request host usage',
  initial: 'idle',
  on: {
    'memory.demandChanged': { actions: 'store container demand' },
    'memory.peaked': { actions: 'kill containers that outscore the sender' },
    'usage.hostChanged': { actions: 'store host demand' },
    'peer.lost': { actions: 'free memory of lost container' },
  },
  states: {
    idle: {
      tags: 'at rest',
      description: 'Every container has the memory that it needs.',
      always: { guard: 'containers need more than is left', target: 'allocating' },
    },
    allocating: {
      description: 'A process is taking the last free memory.',
      after: { 'memory allocation time': 'killing' },
    },
    killing: {
      description: "Each victim's memory goes to the processes that still allocate, and the scores are computed again.",
      always: [
        {
          guard: 'containers need more than is left',
          target: 'killing',
          reenter: true,
          actions: 'kill container with highest score',
        },
        { target: 'idle' },
      ],
    },
  },
})
