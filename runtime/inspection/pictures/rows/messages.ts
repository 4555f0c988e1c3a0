/** The rows of a sequence diagram that shows each message. */
import type { SequenceMessage } from '#runtime/diagrams/sequence'
import { collectCauses, isInRange, type RunFilter } from '../../changes/run-filter.ts'
import { type ClusterTrace, findAtStep, type TracedActor, type TraceStep } from '../../trace/trace.ts'
import { listFaultRows } from './changes.ts'
import { createLaneResolver, type LaneResolver, listReplicated, NODE_COMPONENTS, OUTSIDE_LANE } from './lanes.ts'

/** Reads and successful responses, which would double the length of an object's diagram. */
const ROUTINE_KINDS = new Set<TraceStep['messageKind']>([
  'api-get',
  'api-success',
  'api-not-found',
  'etcd',
  'cri-response',
])

export function listMessageRows(
  trace: ClusterTrace,
  key: string | undefined,
  filter: RunFilter & { readonly background?: boolean | undefined },
): SequenceMessage[] {
  const { background = false, actors = [] } = filter
  const getLane = createLaneResolver([...NODE_COMPONENTS, ...(background ? ['etcd'] : []), ...listReplicated(actors)])
  const getActorLane = createActorLaneResolver(trace, getLane)
  const writes = new Map([...trace.objects.values()].flat().map((revision) => [revision.cause, revision]))
  const causes = key === undefined ? undefined : collectCauses(trace, key)
  const isRoutine = (id: number) => !writes.has(id) && ROUTINE_KINDS.has(trace.steps[id]?.messageKind)
  const messages = trace.steps.flatMap(({ atMs, isBackground }, id) => {
    const isSelected = isBackground ? background : causes === undefined || (causes.has(id) && !isRoutine(id))
    if (!isSelected || !isInRange(atMs, filter)) return []
    if (!trace.isCluster || isAmongSpawnedActors(trace, id)) return toActorMessages(trace, id, getActorLane)
    const message = toMessage(trace, id, getActorLane)
    const write = writes.get(id)
    if (message === undefined || write === undefined) return message ?? []
    return { ...message, label: `${write.json ? 'put' : 'delete'} (rev ${write.revision})` }
  })
  return trace.isCluster ? [...listFaultRows(trace, key, filter), ...messages] : messages
}

type ActorLaneResolver = (actor: TracedActor) => string

/** The actors of a component share its lane, but each of the user's actors has its own, such as `bakery/oven-1`. */
function createActorLaneResolver({ isCluster }: ClusterTrace, getLane: LaneResolver): ActorLaneResolver {
  if (!isCluster) return ({ address }) => address
  return (actor) => {
    const { isSpawned, address, process } = actor
    const isChild = isSpawned && address.startsWith(`${process}/`)
    return isChild ? getLane(actor) + address.slice(process.length) : getLane(actor)
  }
}

/** Whether a spawned actor, or a child of one, hears from another, from its own timer or from the test. */
function isAmongSpawnedActors({ steps, actors }: ClusterTrace, id: number): boolean {
  const { actor, sender } = steps[id] as TraceStep
  return actors[actor]?.isSpawned === true && (sender < 0 || actors[sender]?.isSpawned === true)
}

/** Draws a step of one of the user's actors. Timers, faults and changes of state are notes. */
function toActorMessages(trace: ClusterTrace, id: number, getLane: ActorLaneResolver): SequenceMessage[] {
  const { atMs, actor, sender, label, states } = trace.steps[id] as TraceStep
  const toRow = (from: string, to: string, text: string) => ({ step: id, atMs, from, to, label: text })
  const sendingActor = trace.actors[sender]
  const senderLane = sendingActor === undefined ? OUTSIDE_LANE : getLane(sendingActor)
  const receiver = trace.actors[actor]
  if (receiver === undefined) {
    const { undeliveredTo } = trace.getDetails(id)
    if (undeliveredTo !== undefined) return [{ ...toRow(senderLane, undeliveredTo, label), isFailure: true }]
    const marker = findAtStep(trace.markers, id)
    const isFault = marker?.step === id && marker.kind === 'fault'
    return isFault ? [toRow(OUTSIDE_LANE, OUTSIDE_LANE, label)] : []
  }
  // The steps before the first marker only list the actors that were already running.
  if (id < (trace.markers[0]?.step ?? 0)) return []
  const to = getLane(receiver)
  const from = receiver.firstStep === id ? to : senderLane
  const previous = trace.getStates(actor, id - 1)
  const entered = states.filter((state) => !previous.includes(state))
  if (entered.length === 0) return [toRow(from, to, label)]
  const change = `→ ${entered.join(', ')}`
  return from === to ? [toRow(to, to, `${label} ${change}`)] : [toRow(from, to, label), toRow(to, to, change)]
}

/** The load balancer and shared informers only pass messages on, so they get no lane. */
const isRelay = (actor: TracedActor | undefined): boolean =>
  actor?.machine === 'load-balancer' ||
  (actor?.machine === 'reflector' && actor.component === 'kube-controller-manager')

function toMessage(trace: ClusterTrace, id: number, getLane: ActorLaneResolver): SequenceMessage | undefined {
  const step = trace.steps[id] as TraceStep
  const receiver = trace.actors[step.actor]
  if (receiver === undefined || isRelay(receiver) || receiver.firstStep === id) return undefined
  const originId = isRelay(trace.actors[step.sender]) ? step.cause : id
  const origin = trace.steps[originId]
  const sender = trace.actors[origin?.sender ?? -1]
  if (
    origin === undefined ||
    isRelay(sender) ||
    origin.messageKind === 'cache' ||
    (sender === undefined && !origin.isRequest)
  )
    return undefined
  const from = sender === undefined ? (trace.getDetails(originId).client ?? 'external client') : getLane(sender)
  const to = getLane(receiver)
  return from === to ? undefined : { step: id, atMs: step.atMs, from, to, label: origin.label }
}
