/**
 * The data of an actor system. `ActorSystemState` has all of it, and the other types describe its entries.
 *
 * The state consists of mutable maps of immutable values, so a fork copies the maps and shares the values. To change a
 * value, replace it in its map. Actor records change at every step, so they are an exception, and are copied only
 * before their first change after a fork:
 *
 *     const fork = forkSystemState(state)                     // both share every ActorRecord
 *     getWritableActor(fork, address, record).timers = []     // copies one record, so `state` is unchanged
 *
 * An *actor* is one running machine at an address, such as `kubelet/node-1`. A *process* is a tree of actors that share
 * a disk and crash together. An *incarnation* is one life of an actor, from its start to its end. A *channel* is an
 * open call or stream.
 */

import type { AnyStateMachine, EventObject, StateValue } from 'xstate'
import type { ActorSpec } from '#actor-model/actor-definition'
import { SortedMap } from '#actor-model/base/sorted-map'
import type { Address } from '#actor-model/contract'
import type { ActorExceptionHandler } from '#actor-model/recovery'
import { type CallStack, copyCallStack } from '../engines/call-stack.ts'
import type { ActorSnapshot, MachineLogic } from '../engines/logic.ts'
import { EventQueue } from '../queue/event-queue.ts'
import type { EventQueueItem } from '../queue/queue-item.ts'
import type { ChannelTable, OpenChannel } from './channel-table.ts'
import type { Disk } from './disk.ts'
import type { NetworkLatencies } from './network.ts'
import { createNetworkState, forkNetworkState, type NetworkState } from './network.ts'

export interface ActorSystemState {
  /** The simulated time in ms since the simulation began. */
  now: number
  /** The next sequence number. These numbers order the items that are due at the same time, and also serve as IDs. */
  seq: number
  /** The number of steps so far, including those that reached no actor. It positions operations in a recording. */
  steps: number
  /** The number of the last delivery or actor start. */
  count: number
  delivered: number
  started: number
  /** The number of messages whose receiver was gone, or whose call was closed. */
  deadLetters: number
  /** The number of events delivered to users' ordinary XState actors, including embedded ones. */
  userDeliveries: number
  /** The number of queued timers that were cancelled, were replaced or outlived their actor. */
  staleTimers: number
  /** The number of the delivery whose effects are being applied, or the negative ID of an external operation. */
  cause: number
  options: ActorSystemOptions
  /** Shared with forks, so registering a machine replaces the map. */
  logics: ReadonlyMap<string, MachineLogic>
  owner: OwnerToken
  readonly actors: Map<Address, ActorRecord>
  /** The unfinished work of each tree of users' actors that has not settled, by the address of its root. */
  readonly callStacks: Map<Address, CallStack>
  /** How many times each `role/host` address has been started. */
  readonly incarnations: Map<Address, number>
  /** The snapshot with which each such address last terminated. */
  readonly finalSnapshots: Map<Address, ActorSnapshot>
  /** The actors that a handle has seen, each with its final snapshot once it has ended. Forks do not inherit them. */
  watchedActors: WeakMap<ActorIncarnation, ActorSnapshot | undefined> | undefined
  /** By the id of each machine that is being counted, and then by address and state. Forks inherit the counts. */
  entryCounts: SortedMap<SortedMap<EntryCount>> | undefined
  /** By the address of each spawned actor and the ID of each machine in its tree. Only reports read this. */
  takenTransitions: SortedMap<TakenTransitions> | undefined
  readonly hosts: Map<string, HostState>
  readonly streams: Map<number, OpenStream>
  /** The number of open channels to each address, so that termination can skip the search when there are none. */
  readonly inbound: Map<Address, number>
  readonly monitors: Map<Address, readonly ActorMonitor[]>
  readonly disks: Map<Address, Disk>
  /** By receiver, and then by key. */
  readonly retainedMessages: Map<Address, SortedMap<RetainedMessage>>
  readonly paused: Map<Address, PausedProcess>
  /** The buffered stream events of each actor whose streams are held. */
  readonly heldStreams: Map<Address, readonly EventQueueItem[]>
  /** The handlers of addresses that are bound to code outside the simulation. */
  readonly externalHandlers: Map<Address, (item: EventQueueItem) => void>
  /** The calls and streams opened by external clients, by ID. */
  readonly externalChannels: Map<number, ExternalChannel>
  /** Whether any host's clock was ever skewed. If not, reading the time skips the host lookup. */
  skewed: boolean
  /** Whether any host's disk was ever full. If not, a step skips the host lookup. */
  hasFilledDisk: boolean
  /** The simulated time of the last operation that injected or ended a fault. */
  lastFaultAt: number
  /** The simulated time of the last ordinary timer, fault or external operation. */
  lastActivityAt: number
  quietPeriod: QuietPeriod | undefined
  /** The total of the idle time that has been skipped, in ms. */
  skippedMs: number
  /** The immutable data of the `FaultScheduler`. Undefined until the first fault. */
  faultSchedule: unknown
  /** Whether the `FaultScheduler` sees each message between processes. */
  interceptsMessages: boolean
  pendingChoices: readonly PendingNondeterministicChoice[]
  /** What the `HostPlanner` has to do when the current step ends. */
  hostChanges: readonly HostChange[]
  /** The values of `note` effects, by topic and key. */
  notes: SortedMap<SortedMap<object>>
  eventQueue: EventQueue<EventQueueItem>
  readonly network: NetworkState
}

/** The properties of an actor that are fixed from its start to its termination. */
export interface ActorIncarnation {
  readonly logic: MachineLogic
  readonly host: string
  /** The address of the root actor of this actor's process. */
  readonly process: Address
  /** Set for an actor with a `networkHost`. It takes the place of `process` in the actor's links to other processes. */
  readonly endpoint?: Address | undefined
  readonly parent: Address | undefined
  /** The sequence number at which the actor started. It distinguishes incarnations of one address. */
  readonly startSeq: number
  /** How many times the address, or its process, has been started. */
  readonly generation: number
  readonly seed: number
}

/**
 * An actor's runtime state. Its owning system mutates it in place, and forks copy it on write (see `getWritableActor`).
 */
export interface ActorRecord {
  readonly incarnation: ActorIncarnation
  readonly owner: OwnerToken
  snapshot: ActorSnapshot
  timers: readonly ActorTimer[]
  channels: ChannelTable
  /** The in-process children, which terminate with this actor. */
  children: Set<Address> | undefined
  /** The simulated time until which the actor is busy. Meanwhile, items wait in `mailbox`. */
  busyUntil: number
  mailbox: readonly EventQueueItem[]
}
/** Identifies the system that may mutate an actor record. Forking gives both systems new tokens. */
type OwnerToken = object
/** An active timer, represented by the queue item that fires it. */
export type ActorTimer = EventQueueItem

/** The two ends of an open stream. */
export interface OpenStream {
  readonly client: Address
  readonly channel: string
  readonly server: Address
  /** The event with which the client opened the stream. */
  readonly request: EventObject
}

/** A call or stream opened by a client outside the simulation. */
export interface ExternalChannel extends OpenChannel {
  readonly from: Address
}
/** The actor incarnation to notify when a monitored actor terminates. */
export interface ActorMonitor {
  readonly address: Address
  readonly startSeq: number
}

/** A suspended process and the items deferred until it resumes. */
export interface PausedProcess {
  readonly since: number
  /** Whether clients health-check the process. `timedOut` is set once that check has failed. */
  readonly isPinged: boolean
  readonly timedOut: boolean
  readonly items: readonly EventQueueItem[]
}

/** How a spawned process is kept running. */
export interface SupervisionSpec {
  /** The actor that restarts the process. The first one finds it running, and gets `adopts: true` in its input. */
  readonly supervisor: NonNullable<HostState['boot']>
  /** The process only helps a test, so generated faults spare it. */
  readonly isStandIn: boolean
}

export interface Supervision extends SupervisionSpec {
  /** The generation with which the process was spawned. Earlier ones belong to other actors at its address. */
  readonly firstGeneration: number
  /** The process has finished, or has been stopped for good. */
  readonly hasEnded: boolean
  /** The last states that the process and its child machines have entered, oldest first. Only reports read this. */
  readonly recentStates?: readonly EnteredState[]
  /** What the process was doing when the last faults struck, oldest first. Only reports read this. */
  readonly statesAtFaults?: readonly StatesAtFault[]
  /** Whether the test has sent an event to one of the machines of the process. Only reports read this. */
  readonly hasEventsFromTest?: boolean
}

export interface EnteredState {
  readonly value: StateValue
  readonly atMs: number
  /** The ID of the child machine that has entered the state. Undefined for the process's own machine. */
  readonly childId: string | undefined
  /** Whether the process has restarted into this state. */
  readonly isRestart: boolean
}

export interface StatesAtFault {
  readonly faultId: number
  readonly atMs: number
  /** The states of the process's machine, and then of its child machines. The list is empty if the process was down. */
  readonly active: readonly Pick<EnteredState, 'value' | 'childId'>[]
  /** The first states that the process and its child machines have entered since. */
  readonly following: readonly EnteredState[]
}

/** The transitions that the actors of one of the user's machines have taken, within the tree of one spawned actor. */
export interface TakenTransitions {
  readonly root: Address
  readonly machine: AnyStateMachine
  /** The machine's ID or, if it has none, the name of its first actor. */
  readonly name: string
  /** XState's definitions of the transitions. */
  readonly transitions: ReadonlySet<object>
}

export interface HostState {
  /** The processes that were spawned with a supervisor. The boot actor gets the supervisors' inputs as `installed`. */
  readonly supervised?: ReadonlyMap<Address, Supervision>
  readonly up: boolean
  /** The host never powers on again. Its entry remains, so that connections to it time out. */
  readonly removed?: true
  /** The offset of the host's clock from simulation time, in ms. */
  readonly skewMs: number
  /** The actor to start when the host powers on. */
  readonly boot: ActorSpec | undefined
  readonly boots: number
  readonly diskMs: number
  readonly diskFull: boolean
  /** The sequence number of the last power loss. `timedOut` is set once connections to the host have failed. */
  readonly since: number
  readonly timedOut: boolean
  /** Notices of connections broken by the power loss, delivered when the health check fails or the host boots. */
  readonly pendingNotices: readonly DisconnectNotice[]
  /** Failure notices for the clients that are trying to connect while the host is off. */
  readonly connectAttempts: readonly DisconnectNotice[]
}
/** Informs an actor that a call, stream or peer is gone. `number` is the ID of the receiver's channel, or 0. */
export interface DisconnectNotice {
  readonly from: Address
  readonly to: Address
  readonly event: EventObject
  readonly number: number
}

/** An effect `addHosts`. */
export interface HostOrder {
  readonly from: Address
  readonly request: unknown
  /** The number of the delivery that made the order. */
  readonly cause: number
}
export type HostChange = HostOrder | { readonly removed: string }

/** The latest message of `sendRetained` for one receiver and key. */
export interface RetainedMessage {
  readonly from: Address
  readonly to: Address
  readonly event: EventObject
  readonly seq: number
}

/** A `choose` effect that has not been resolved yet. */
export interface PendingNondeterministicChoice {
  readonly address: Address
  readonly startSeq: number
  readonly key: string
  readonly options: readonly string[]
  readonly cause: number
}

/** A stretch of time in which only periodic and housekeeping timers have fired. */
export interface QuietPeriod {
  readonly sinceMs: number
  readonly sampledAtMs: number
  /** What the ticks must leave unchanged. */
  readonly signature: readonly unknown[]
  /** Whether the period has lasted for a full round. */
  readonly isIdle: boolean
}

/** How often an actor has entered a state, and the simulated time of the last entry. */
export interface EntryCount {
  readonly count: number
  readonly lastAtMs: number
  /** The entries that no snapshot has shown, because the same step left the state. */
  readonly unseenCount: number
}

export interface ActorSystemOptions {
  /** The seed from which all randomness in the run is derived. Default 42. */
  readonly seed: number
  /** The wall-clock time at simulated time 0, in ms since the Unix epoch. Default 2026-01-01T00:00:00Z. */
  readonly epochMs: number
  readonly latencies: NetworkLatencies
  /** The duration of a disk sync in ms. Default 1. */
  readonly diskMs: number
  /**
   * The time in ms after which clients abandon a paused process, by its role. Default 45,000. Use `null` if clients do
   * not ping, as on a Unix socket.
   */
  readonly healthCheckMsByRole: Readonly<Record<string, number | null>>
  /**
   * The roles of the processes whose calls and streams, in either direction, follow TCP's retransmission back-off after
   * a partition. All other messages arrive as soon as it heals. Default: none.
   */
  readonly backoffRoles: readonly string[]
  /** Whether an exception in a machine throws `MachineCrashedError` instead of crashing its process. Default true. */
  readonly strict: boolean
  /** Whether the ticks of periodic timers may be skipped. Default true. */
  readonly skipIdle: boolean
  /** Consulted when an actor throws and `strict` is false. By default the actor's process crashes. */
  readonly recover?: ActorExceptionHandler
  /** Immutable settings that every actor receives with each event. Default: none. */
  readonly environment?: unknown
  /** The addresses that every XState actor finds with `system.get`, by name. Default: none. */
  readonly systemIds?: ReadonlyMap<string, Address>
  /** Whether an actor's work can go on at the same address on another host, as after a change of leader. Default: no. */
  readonly movesBetweenHosts?: (address: Address, machineId: string) => boolean
  /** Whether the leaders of those actors can be elected on a host. Default: no. */
  readonly isElectionHost?: (host: string) => boolean
}

export const NO_TIMERS: readonly ActorTimer[] = []
export const EMPTY_MAILBOX: readonly EventQueueItem[] = []

export const createSystemState = (
  logics: ReadonlyMap<string, MachineLogic>,
  options: ActorSystemOptions,
): ActorSystemState => ({
  now: 0,
  seq: 1,
  steps: 0,
  count: 0,
  delivered: 0,
  started: 0,
  deadLetters: 0,
  userDeliveries: 0,
  staleTimers: 0,
  cause: 0,
  options,
  logics,
  owner: {},
  actors: new Map(),
  callStacks: new Map(),
  incarnations: new Map(),
  finalSnapshots: new Map(),
  watchedActors: undefined,
  entryCounts: undefined,
  takenTransitions: undefined,
  hosts: new Map(),
  streams: new Map(),
  inbound: new Map(),
  monitors: new Map(),
  disks: new Map(),
  retainedMessages: new Map(),
  paused: new Map(),
  heldStreams: new Map(),
  externalHandlers: new Map(),
  externalChannels: new Map(),
  skewed: false,
  hasFilledDisk: false,
  lastFaultAt: -Infinity,
  lastActivityAt: 0,
  quietPeriod: undefined,
  skippedMs: 0,
  faultSchedule: undefined,
  interceptsMessages: false,
  pendingChoices: [],
  hostChanges: [],
  notes: SortedMap.of(),
  eventQueue: new EventQueue(),
  network: createNetworkState(),
})

/** Returns an actor record that is safe to mutate, copying it first if it is shared with a fork. */
export function getWritableActor(
  { actors, owner }: ActorSystemState,
  address: Address,
  actor: ActorRecord,
): ActorRecord {
  if (actor.owner === owner) return actor
  const { incarnation, snapshot, timers, channels, children, busyUntil, mailbox } = actor
  const copy: Required<ActorRecord> = {
    incarnation,
    owner,
    snapshot,
    timers,
    channels,
    children: children && new Set(children),
    busyUntil,
    mailbox,
  }
  actors.set(address, copy)
  return copy
}

/** Returns an independent copy of the state, in which external handlers discard their messages. */
export function forkSystemState(state: ActorSystemState): ActorSystemState {
  // With a new token, the original no longer owns its actor records either, so it too copies them before a change.
  state.owner = {}
  return copyState(state)
}
const copyState = (state: ActorSystemState): ActorSystemState => ({
  ...state,
  owner: {},
  actors: new Map(state.actors),
  callStacks: new Map([...state.callStacks].map(([root, stack]) => [root, copyCallStack(stack)])),
  incarnations: new Map(state.incarnations),
  finalSnapshots: new Map(state.finalSnapshots),
  watchedActors: undefined,
  hosts: new Map(state.hosts),
  streams: new Map(state.streams),
  inbound: new Map(state.inbound),
  monitors: new Map(state.monitors),
  disks: new Map(state.disks),
  retainedMessages: new Map(state.retainedMessages),
  paused: new Map(state.paused),
  heldStreams: new Map(state.heldStreams),
  externalHandlers: new Map([...state.externalHandlers.keys()].map((address) => [address, () => undefined])),
  externalChannels: new Map(state.externalChannels),
  eventQueue: state.eventQueue.fork(),
  network: forkNetworkState(state.network),
})
