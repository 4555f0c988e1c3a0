/** Starts and terminates actors, and notifies their peers. */
import type { ActorSpec } from '#actor-model/actor-definition'
import { withAddressHost } from '#actor-model/address'
import {
  type Address,
  deriveRandom,
  type EventDeliveryMetadata,
  getAddressHost,
  type PeerLostEvent,
} from '#actor-model/contract'
import type { ActorSnapshot } from '../engines/logic.ts'
import type { StepInput } from '../engines/step-cache.ts'
import { adjustInboundChannelCount, breakChannels, createStreamClosedNotice } from '../messaging/channels.ts'
import { ChannelTable } from '../state/channel-table.ts'
import { EMPTY_DISK } from '../state/disk.ts'
import { enqueueMessage, getProcessAddress, randomizeTimerPhases } from '../state/scheduling.ts'
import {
  type ActorIncarnation,
  type ActorMonitor,
  type ActorRecord,
  type ActorSystemState,
  type DisconnectNotice,
  EMPTY_MAILBOX,
  getWritableActor,
  NO_TIMERS,
} from '../state/state.ts'

export interface SpawnRequest extends ActorSpec {
  readonly parent: Address | undefined
  /** Whether the actor is the root of a new process. */
  readonly process: boolean
  /** See `SpawnEffect`. */
  readonly networkHost?: string | undefined
}

/**
 * Creates the identity of a new actor.
 *
 * @throws {Error} When the machine is not registered or the address is in use.
 */
export function createActorIncarnation(
  state: ActorSystemState,
  { address, machine, parent, process, networkHost }: SpawnRequest,
): ActorIncarnation {
  const logic = state.logics.get(machine)
  if (logic === undefined) throw new Error(`no machine is registered as "${machine}" (requested for ${address})`)
  assertAddressUnused(state, address)
  const parentIncarnation = parent === undefined ? undefined : state.actors.get(parent)?.incarnation
  const root = process || parentIncarnation === undefined ? address : parentIncarnation.process
  const generation = nextGeneration(state, address, root)
  return {
    logic,
    host: parentIncarnation?.host ?? getAddressHost(address),
    process: root,
    endpoint: networkHost === undefined ? undefined : withAddressHost(root, networkHost),
    parent,
    startSeq: state.seq++,
    generation,
    seed: deriveRandom(state.options.seed, address, generation),
  }
}

/** Replaces the system's seed, and gives each running actor the seed that it would have started with, and new phases. */
export function reseedSystem(state: ActorSystemState, seed: number): void {
  state.options = { ...state.options, seed }
  for (const [address, actor] of state.actors) {
    const incarnation = { ...actor.incarnation, seed: deriveRandom(seed, address, actor.incarnation.generation) }
    state.actors.set(address, { ...getWritableActor(state, address, actor), incarnation })
  }
  randomizeTimerPhases(state)
}

export function assertAddressUnused(state: ActorSystemState, address: Address): void {
  if (state.actors.has(address))
    throw new Error(`${address} is running already; stop it first, or name the new one differently`)
}

/**
 * Adds a child that is about to be started from outside. The messages that were sent to its address while no actor was
 * there are dropped: they travel with a latency, so the child would get them after newer ones from its own process.
 */
export function prepareChild(state: ActorSystemState, parent: Address, child: Address): void {
  assertAddressUnused(state, child)
  const actor = state.actors.get(parent)
  if (actor === undefined) throw new Error(`${parent} cannot start ${child}: it is not running`)
  const writable = getWritableActor(state, parent, actor)
  writable.children = (writable.children ?? new Set<Address>()).add(child)
  state.eventQueue = state.eventQueue.filter(({ kind, to }) => kind !== 'message' || to !== child)
}

/**
 * Counts the starts of a `role/host` address. Longer addresses use the generation of their process or the boot count of
 * their host, because tracking each of them would use unbounded memory.
 */
function nextGeneration(state: ActorSystemState, address: Address, root: Address): number {
  if (address.includes('/', address.indexOf('/') + 1))
    return state.actors.get(root)?.incarnation.generation ?? state.hosts.get(getAddressHost(address))?.boots ?? 1
  const generation = (state.incarnations.get(address) ?? 0) + 1
  state.incarnations.set(address, generation)
  return generation
}

/** Returns what a new actor's initial snapshot and effects are computed from. */
export function createInitialStepInput(
  state: ActorSystemState,
  incarnation: ActorIncarnation,
  { address, input, parent }: SpawnRequest,
): StepInput {
  const at = getHostTime(state, incarnation.host)
  const skewMs = getHostSkewMs(state, incarnation.host)
  const disk = incarnation.process === address ? (state.disks.get(address) ?? EMPTY_DISK).written : undefined
  const { seed } = incarnation
  const { environment } = state.options
  const delivery = { self: address, at, skewMs, from: parent ?? '', seed, call: 0, channel: '', disk, environment }
  return {
    logic: incarnation.logic,
    snapshot: undefined,
    event: input,
    delivery: withDiskState(state, incarnation.host, delivery),
  }
}

/** Tells an actor that its host's disk is full. Every other delivery stays without the field, which saves memory. */
export function withDiskState(
  state: ActorSystemState,
  host: string,
  delivery: EventDeliveryMetadata,
): EventDeliveryMetadata {
  if (!state.hasFilledDisk || state.hosts.get(host)?.diskFull !== true) return delivery
  return { ...delivery, isDiskFull: true }
}

/** Returns a host's wall-clock time, including skew, in ms since the Unix epoch. */
export function getHostTime(state: ActorSystemState, host: string): number {
  return state.options.epochMs + state.now + getHostSkewMs(state, host)
}

export const getHostSkewMs = (state: ActorSystemState, host: string): number =>
  state.skewed ? (state.hosts.get(host)?.skewMs ?? 0) : 0

export const createActorRecord = (
  { owner }: ActorSystemState,
  incarnation: ActorIncarnation,
  snapshot: ActorRecord['snapshot'],
): ActorRecord => ({
  incarnation,
  owner,
  snapshot,
  timers: NO_TIMERS,
  channels: ChannelTable.empty,
  children: undefined,
  busyUntil: 0,
  mailbox: EMPTY_MAILBOX,
})

/** Terminates an actor and its in-process descendants, and notifies their peers and monitors. */
export function terminateActor(state: ActorSystemState, address: Address, reason: PeerLostEvent['reason']): void {
  // Use the process's links, so that notices arrive after everything the actor sent.
  const process = getProcessAddress(state, address)
  for (const notice of removeActors(state, listActorSubtree(state, address), reason)) {
    enqueueMessage(state, process, { kind: notice.number > 0 ? 'respond' : 'message', ...notice })
  }
}

/** Lists an actor followed by its in-process descendants. */
export function listActorSubtree(state: ActorSystemState, address: Address): Address[] {
  const actor = state.actors.get(address)
  if (actor === undefined) return []
  const addresses = [address]
  if (actor.children !== undefined)
    for (const child of [...actor.children].sort()) addresses.push(...listActorSubtree(state, child))
  return addresses
}

/** Removes actors from the system and returns the notices for their peers and monitors. */
export function removeActors(
  state: ActorSystemState,
  addresses: readonly Address[],
  reason: PeerLostEvent['reason'],
): DisconnectNotice[] {
  const notices: DisconnectNotice[] = []
  for (const address of addresses) removeActor(state, address, notices)
  const servers = addresses.filter((address) => state.inbound.has(address))
  if (servers.length > 0) {
    const terminated = new Set(servers)
    const forBothSides = breakChannels(state, (_, { to }) => terminated.has(to))
    notices.push(...forBothSides.filter(({ event }) => event.type !== 'stream.closed'))
  }
  for (const address of addresses)
    if (state.monitors.has(address)) notices.push(...takeMonitorNotices(state, address, reason))
  return notices
}

/** Removes one actor and appends a `stream.closed` notice for each stream that it opened. */
function removeActor(state: ActorSystemState, address: Address, notices: DisconnectNotice[]): void {
  const actor = state.actors.get(address)
  if (actor === undefined) return
  state.actors.delete(address)
  keepFinalSnapshot(state, address, actor.incarnation, actor.snapshot)
  if (state.paused.size > 0) state.paused.delete(address)
  if (state.callStacks.size > 0) state.callStacks.delete(address)
  state.staleTimers += actor.timers.length
  detachFromParent(state, address, actor)
  for (const channel of actor.channels.all) {
    adjustInboundChannelCount(state, channel.to, -1)
    if (channel.kind === 'call' || !state.streams.delete(channel.number)) continue
    notices.push(createStreamClosedNotice(address, channel))
  }
}

/** Keeps the snapshot with which an actor ends, if it is a `role/host` process or is watched. Others are too many. */
export function keepFinalSnapshot(
  state: ActorSystemState,
  address: Address,
  incarnation: ActorIncarnation,
  snapshot: ActorSnapshot,
): void {
  if (state.incarnations.has(address)) state.finalSnapshots.set(address, snapshot)
  if (state.watchedActors?.has(incarnation)) state.watchedActors.set(incarnation, snapshot)
}

/** Makes `keepFinalSnapshot` keep that of this actor. No machine can tell. */
export function watchActor(state: ActorSystemState, incarnation: ActorIncarnation): void {
  state.watchedActors ??= new WeakMap()
  if (!state.watchedActors.has(incarnation)) state.watchedActors.set(incarnation, undefined)
}

function detachFromParent(state: ActorSystemState, address: Address, { incarnation }: ActorRecord): void {
  const parent = incarnation.parent === undefined ? undefined : state.actors.get(incarnation.parent)
  if (parent !== undefined) getWritableActor(state, incarnation.parent as Address, parent).children?.delete(address)
}

/** Lists the monitors of `address` whose actors still run. The others stay in the state until a monitor is added. */
export const listLiveMonitors = ({ monitors, actors }: ActorSystemState, address: Address): ActorMonitor[] =>
  (monitors.get(address) ?? []).filter((each) => actors.get(each.address)?.incarnation.startSeq === each.startSeq)

function takeMonitorNotices(
  state: ActorSystemState,
  address: Address,
  reason: PeerLostEvent['reason'],
): DisconnectNotice[] {
  const watchers = listLiveMonitors(state, address)
  state.monitors.delete(address)
  const event: PeerLostEvent = { type: 'peer.lost', address, reason }
  return watchers.map(({ address: to }) => ({ from: address, to, event, number: 0 }))
}
