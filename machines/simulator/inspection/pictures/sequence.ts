/** Selects the changes or messages of a trace that a sequence diagram shows. */

import { isReady } from '#cluster-core/queries/views'
import { CONTAINER_RUNTIME_NAMES } from '#protocol/container-runtimes'
import type { Node } from '#protocol/objects'
import { isLongDuration } from '#runtime/base/options/duration'
import { isBanner, type SequenceDiagram, type SequenceMessage } from '#runtime/diagrams/sequence'
import { listChanges } from '../changes/changes.ts'
import { listNotes } from '../changes/notes.ts'
import {
  assertKnownActors,
  collectCauses,
  expandActors,
  isInRange,
  matchesActor,
  type RunFilter,
} from '../changes/run-filter.ts'
import type { Change } from '../changes/types.ts'
import { formatSkip } from '../recording/labels.ts'
import { resolveObjectKey } from '../trace/object-reference.ts'
import { listRelatedRevisions, parseRevision } from '../trace/objects.ts'
import { listRequestRows } from '../trace/program-requests.ts'
import { type ClusterTrace, findAtStep, findLastAtMost, type TracedActor, type TraceStep } from '../trace/trace.ts'
import {
  API_SERVER,
  CONTAINER_LANE,
  findWriteBehindRow,
  type LaneResolver,
  listChangeRows,
  listSequenceEvents,
  type SequenceEvent,
} from './change-rows.ts'
import { CLIENT_LANE, listLeaseRows, listPacketRows, listRaftRows } from './exchange-rows.ts'

export interface SequenceDiagramFilter extends RunFilter {
  /** Shows each message between components instead of each change. Default false; always so without a cluster. */
  readonly messages?: boolean | undefined
  /** Shows messages, including heartbeats, health checks and Raft. Default false. */
  readonly background?: boolean | undefined
  /** The maximum number of rows. Default 300. */
  readonly limit?: number | undefined
}

/** Reads and successful responses, which would double the length of an object's diagram. */
const ROUTINE_LABEL = /^(get |response (2|404)|etcd\.|cri\.response)/
const DEFAULT_LIMIT = 300
/** The messages that are under way when a trace begins have had their effect after this time. */
const MAX_BOOT_TAIL_MS = 1_000
const MAX_PACKET_STEPS = 40
const OUTSIDE_LANE = 'outside'
const LEADING_LANES = ['kubectl', 'helm', 'operator', 'external client', 'etcd', 'kube-apiserver']
const NODE_COMPONENTS = new Set([
  'kube-proxy',
  'flanneld',
  'calico-node',
  'netfilter',
  'kubelet',
  ...CONTAINER_RUNTIME_NAMES,
])
/** The control plane's other components come before these. */
const TRAILING_LANES = [...NODE_COMPONENTS, CONTAINER_LANE, 'coredns', 'pod']

/**
 * @param isOverview Leaves out the boot, and the lanes that only listen.
 * @throws {UsageError} When `object` matches no object of the trace, or several.
 * @throws {DiagramOptionsError} When one of `actors` is unknown.
 */
export function selectSequence(
  trace: ClusterTrace,
  given: SequenceDiagramFilter = {},
  isOverview = false,
): SequenceDiagram {
  const filter = trace.isCluster ? { ...given, actors: expandActors(trace, given.actors) } : given
  const showsMessages = filter.messages || filter.background || !trace.isCluster
  const key = filter.object === undefined ? undefined : resolveObjectKey(trace, filter.object)
  const firstStep = isOverview ? (findOpeningNote(trace, filter)?.step ?? 0) : 0
  const selected = showsMessages ? selectMessages(trace, key, filter) : selectChangeRows(trace, key, filter, firstStep)
  const rows = [...listModelRows(trace, filter), ...selected]
    .filter(({ step }) => step >= firstStep)
    .sort((a, b) => a.step - b.step)
  const matching = insertSkipRows(
    trace,
    isOverview ? selectOverview(trace, rows, filter) : selectActors(trace, rows, filter),
  )
  const messages = matching.slice(0, filter.limit ?? DEFAULT_LIMIT)
  const arrows = messages.filter((message) => !isBanner(message))
  const lanes = [...new Set((arrows.length > 0 ? arrows : messages).flatMap(({ from, to }) => [from, to]))]
  if (trace.isCluster) lanes.sort(compareLanes)
  return { lanes, messages, omitted: matching.length - messages.length }
}

/** Each step of a model is a banner above the rows that its action causes. */
function listModelRows({ modelSteps, isCluster }: ClusterTrace, filter: RunFilter): SequenceMessage[] {
  const lane = isCluster ? API_SERVER : OUTSIDE_LANE
  return modelSteps
    .filter(({ startMs }) => isInRange(startMs, filter))
    .map(({ step, startMs, event, state, status }) => {
      const label = `${event} → ${state}${status === 'passed' ? '' : ` (${status})`}`
      return { kind: 'note', step, atMs: startMs, from: lane, to: lane, label }
    })
}

/** Whether a filter leaves it to the diagram to choose its start and its lanes. */
export const isOverviewFilter = (trace: ClusterTrace, filter: SequenceDiagramFilter): boolean =>
  trace.isCluster && !filter.background && (filter.object ?? filter.actors ?? filter.fromMs) === undefined

/** Returns the first note, before which a scenario only prepares its cluster, unless nothing changes after it. */
export function findOpeningNote(trace: ClusterTrace, { toMs = Infinity }: RunFilter) {
  const [note] = listNotes(trace)
  const isLater = ({ step, atMs, isBackground }: Change) => step >= (note?.step ?? 0) && atMs <= toMs && !isBackground
  return listChanges(trace).some(isLater) ? note : undefined
}

/** Returns the steps in which the cluster finishes its boot: the consequences of messages sent before the trace. */
function collectBootSteps(trace: ClusterTrace): Set<number> {
  const steps = new Set<number>()
  const endMs = trace.getTimeMs(0) + MAX_BOOT_TAIL_MS
  for (const [id, { atMs, actor, sender, cause }] of trace.steps.entries()) {
    if (atMs > endMs) break
    if (cause < 0 ? sender >= 0 && sender !== actor : steps.has(cause)) steps.add(id)
  }
  return steps
}

function selectOverview(
  trace: ClusterTrace,
  all: readonly SequenceMessage[],
  filter: SequenceDiagramFilter,
): SequenceMessage[] {
  // A diagram of changes has left out the start of the nodes already.
  const boot = filter.messages ? collectBootSteps(trace) : undefined
  const rows = all.filter(({ step }) => !boot?.has(step))
  const senders = new Set(rows.map(({ from }) => from))
  return rows.filter((row) => row.from !== API_SERVER || senders.has(row.to) || !filter.messages)
}

function rankLane(lane: string): number {
  const [component = ''] = lane.split('/')
  const leading = LEADING_LANES.indexOf(component)
  return leading >= 0 ? leading : LEADING_LANES.length + TRAILING_LANES.indexOf(component) + 1
}

/** The replicas of a listed component are ordered by host. Other lanes keep the order in which they appear. */
function compareLanes(a: string, b: string): number {
  const areReplicas = a.split('/')[0] === b.split('/')[0] && rankLane(a) < LEADING_LANES.length
  return areReplicas ? Number(a > b) - Number(a < b) : rankLane(a) - rankLane(b)
}

function selectActors(
  trace: ClusterTrace,
  rows: readonly SequenceMessage[],
  { actors }: SequenceDiagramFilter,
): readonly SequenceMessage[] {
  if (actors === undefined) return rows
  const lanes = rows.flatMap(({ from, to }) => [from, to])
  assertKnownActors(trace, actors, lanes)
  const isSelected = ({ from, to, onBehalfOf = from }: SequenceMessage) =>
    actors.some((actor) => [from, to, onBehalfOf].some((lane) => matchesActor(lane, actor)))
  const selected = rows.filter((row) => isBanner(row) || isSelected(row))
  return selected.every(isBanner) ? [] : selected
}

/** Puts one row between two others if a long time was skipped between them. */
function insertSkipRows(trace: ClusterTrace, rows: readonly SequenceMessage[]): SequenceMessage[] {
  const skips = trace.listSkips()
  const countSkipsUntil = ({ step }: SequenceMessage): number => findLastAtMost(skips, step, (skip) => skip.step) + 1
  return rows.flatMap((row, i): SequenceMessage[] => {
    const between = skips.slice(countSkipsUntil(rows[i - 1] ?? row), countSkipsUntil(row))
    const durationMs = between.reduce((sum, { fromMs, toMs }) => sum + toMs - fromMs, 0)
    const [first] = between
    if (first === undefined || !isLongDuration(durationMs)) return [row]
    const label = formatSkip(durationMs)
    return [{ step: first.step, atMs: first.fromMs, from: row.to, to: row.to, kind: 'skip', label }, row]
  })
}

/** Lists the components of those lanes that name a replica, such as `etcd` for `etcd/cp-1`. */
const listReplicated = (lanes: readonly string[]): string[] => [
  ...new Set(lanes.flatMap((lane) => lane.split('/').slice(0, -1))),
]

const createLaneResolver =
  (replicated: readonly string[]): LaneResolver =>
  ({ component, host }) =>
    replicated.includes(component) ? `${component}/${host}` : component

/** A component has one lane, unless its replicas hold an election or `actors` names one of them. */
function selectChangeRows(
  trace: ClusterTrace,
  key: string | undefined,
  filter: SequenceDiagramFilter,
  firstStep: number,
): SequenceMessage[] {
  const { actors = [] } = filter
  const isShown = ({ atMs }: SequenceMessage) => isInRange(atMs, filter)
  const elections = key === undefined ? [...listRaftRows(trace), ...listLeaseRows(trace)].filter(isShown) : []
  const getLane = createLaneResolver(listReplicated([...actors, ...elections.map(({ from }) => from)]))
  const events = selectChanges(trace, key, filter)
  const detailed = filter.actors === undefined ? selectSinglePodCreation(events) : []
  // An earlier change must neither get a watch arrow nor take later ones into its row.
  const drawn = events.filter(({ step }) => step >= firstStep)
  const changes = listChangeRows(trace, drawn, getLane, new Set(detailed))
  const packets = key === undefined ? selectNetworkRows(trace, filter) : []
  const notes = listNotes(trace)
    .map((note): SequenceMessage => ({ ...note, from: API_SERVER, to: API_SERVER }))
    .filter(isShown)
  return [...notes, ...changes, ...elections, ...packets].sort((a, b) => a.step - b.step)
}

/**
 * If the events create a pod and concern no other, returns the creations up to the pod's, and its own events until
 * it is ready or backs off. With more pods, or in a crash loop, the rows of etcd and the runtime would only repeat.
 */
function selectSinglePodCreation(events: readonly SequenceEvent[]): SequenceEvent[] {
  const creations = events.filter(({ topic }) => topic === 'create')
  const [pod, ...later] = events.filter(({ key }) => key.startsWith('pods/'))
  if (pod?.topic !== 'create' || later.some(({ key }) => key !== pod.key)) return []
  const end = later.find(({ topic }) => topic === 'readiness' || topic === 'back-off')
  const start = later.filter(({ step }) => step <= (end?.step ?? Infinity))
  return [...creations.filter(({ step }) => step <= pod.step), ...start]
}

/** The requests of programs are drawn from pod to pod, and all others hop by hop. */
function selectNetworkRows(trace: ClusterTrace, filter: SequenceDiagramFilter): SequenceMessage[] {
  const requests = listRequestRows(trace, (atMs) => isInRange(atMs, filter))
  const showsHops = requests.length === 0 || filter.actors?.includes(CLIENT_LANE)
  return showsHops ? listPacketRows(trace, selectPacketSteps(trace, filter)) : requests
}

/** Continuous traffic would bury the changes, so it is shown only on request. */
function selectPacketSteps(trace: ClusterTrace, filter: SequenceDiagramFilter): number[] {
  const steps = trace.steps.flatMap(({ label, atMs }, step) =>
    (label === 'packet' || label === 'packet.reply') && isInRange(atMs, filter) ? step : [],
  )
  return steps.length <= MAX_PACKET_STEPS || filter.actors?.includes(CLIENT_LANE) ? steps : []
}

/** A node that became Ready just before the trace began loses its not-ready taints within the trace. */
function isNodeStartup({ component, key, cause, revision }: SequenceEvent): boolean {
  const isNodeUpdate = component === 'node-lifecycle-controller' && key.startsWith('nodes/')
  return isNodeUpdate && cause < 0 && revision !== undefined && isReady(parseRevision(revision) as Node | undefined)
}

/** Leaves out commands that only read, and routine writes unless another component reacts to them. */
function listNotableEvents(trace: ClusterTrace): SequenceEvent[] {
  const watched = new Set<number>()
  const notable: SequenceEvent[] = []
  for (const event of listSequenceEvents(trace).toReversed()) {
    const isRoutine = event.isBackground && !event.detail && !watched.has(event.id)
    if (isRoutine || event.purpose === 'read') continue
    notable.push(event)
    const write = findWriteBehindRow(trace, event)
    // The writer is unknown if its request was in flight when the trace began.
    if (write !== undefined && write.component !== 'etcd') watched.add(write.id)
  }
  return notable.reverse()
}

function selectChanges(trace: ClusterTrace, key: string | undefined, filter: SequenceDiagramFilter): SequenceEvent[] {
  const changes = listChanges(trace)
  const events = listNotableEvents(trace)
  const isShown = ({ atMs }: SequenceEvent) => isInRange(atMs, filter)
  if (key === undefined) return events.filter((event) => isShown(event) && !isNodeStartup(event))
  const keys = new Set(listRelatedRevisions(trace, key).map((revision) => revision.key))
  const related = new Set(events.filter((event) => keys.has(event.key)))
  for (const { cause } of related) if (changes[cause] !== undefined) related.add(changes[cause])
  return events.filter((event) => related.has(event) && isShown(event))
}

function selectMessages(
  trace: ClusterTrace,
  key: string | undefined,
  filter: SequenceDiagramFilter,
): SequenceMessage[] {
  const { background = false, actors = [] } = filter
  const getLane = createLaneResolver([...NODE_COMPONENTS, ...(background ? ['etcd'] : []), ...listReplicated(actors)])
  const getActorLane = createActorLaneResolver(trace, getLane)
  const writes = new Map([...trace.objects.values()].flat().map((revision) => [revision.cause, revision]))
  const causes = key === undefined ? undefined : collectCauses(trace, key)
  const isRoutine = (id: number) => !writes.has(id) && ROUTINE_LABEL.test(trace.steps[id]?.label ?? '')
  const messages = trace.steps.flatMap(({ atMs, isBackground }, id) => {
    const isSelected = isBackground ? background : causes === undefined || (causes.has(id) && !isRoutine(id))
    if (!isSelected || !isInRange(atMs, filter)) return []
    if (!trace.isCluster || isAmongSpawnedActors(trace, id)) return toActorMessages(trace, id, getActorLane)
    const message = toMessage(trace, id, getActorLane)
    const write = writes.get(id)
    if (message === undefined || write === undefined) return message ?? []
    return { ...message, label: `${write.json ? 'put' : 'delete'} (rev ${write.revision})` }
  })
  if (!trace.isCluster) return messages
  const faults = selectChanges(trace, key, filter).filter(({ kind }) => kind === 'fault')
  return [...listChangeRows(trace, faults, getLane).filter(isBanner), ...messages].sort((a, b) => a.step - b.step)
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
    origin.label.startsWith('cache.') ||
    (sender === undefined && !origin.isRequest)
  )
    return undefined
  const from = sender === undefined ? (trace.getDetails(originId).client ?? 'external client') : getLane(sender)
  const to = getLane(receiver)
  return from === to ? undefined : { step: id, atMs: step.atMs, from, to, label: origin.label }
}
