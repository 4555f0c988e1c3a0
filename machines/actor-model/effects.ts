/** The effects that a machine can request from the runtime, as plain data, and a creator function for each. */

import type { AnyEventObject, EventObject } from 'xstate'
import type { ActorSpec, Callee, CallId, Recipient, SpawnAddress, StreamSource } from './actor-definition.ts'
import type { Address } from './address.ts'
import { rejectExtraArguments } from './options/arguments.ts'
import type { TimerDeclaration } from './timer-declaration.ts'

/** A one-way message. See {@link send}. */
export interface SendEffect {
  readonly do: 'send'
  readonly to: Address
  readonly event: EventObject
  /** The key under which the runtime keeps the message. See {@link sendRetained}. */
  readonly retainAs?: string
  /** Whether the message ends the retention under that key. See {@link withdrawRetained}. */
  readonly isWithdrawal?: true
  /** See {@link atOnce}. */
  readonly isImmediate?: true
}
/** A request that expects one response. See {@link call}. */
export interface CallEffect {
  readonly do: 'call'
  readonly to: Address
  readonly event: EventObject
  readonly channel: string
  /** The connect timeout. See {@link withConnectTimeout}. */
  readonly connectMs?: number
}
/** The response to a call. See {@link respond}. */
export interface RespondEffect {
  readonly do: 'respond'
  readonly to: Address
  readonly call: number
  readonly event: EventObject
}
/** Closes a call or stream from the client side. See {@link closeChannel}. */
export interface CloseChannelEffect {
  readonly do: 'closeChannel'
  readonly channel: string | undefined
}
/** A request that expects a stream of events. See {@link openStream}. */
export interface OpenStreamEffect {
  readonly do: 'stream'
  readonly to: Address
  readonly event: EventObject
  readonly channel: string
  /** The connect timeout. See {@link withConnectTimeout}. */
  readonly connectMs?: number
}
/** One event for the client of a stream. See {@link pushToStream}. */
export interface PushToStreamEffect {
  readonly do: 'push'
  readonly stream: number
  readonly event: EventObject
  /** See {@link atOnce}. */
  readonly isImmediate?: true
}
/** Ends a stream from the server side. See {@link endStream}. */
export interface EndStreamEffect {
  readonly do: 'end'
  readonly stream: number
}
/** Aborts a call or stream from the server side. See {@link reset}. */
export interface ResetConnectionEffect {
  readonly do: 'reset'
  readonly to: Address
  readonly call: number
}
/** Starts an actor, in a new process if `process` is true. See {@link spawn} and {@link spawnProcess}. */
export interface SpawnEffect {
  readonly do: 'spawn'
  readonly address: Address
  readonly machine: string
  readonly input: unknown
  readonly process: boolean
  /** Does nothing if an actor has the address. By default, that is an error. */
  readonly unlessRunning?: true
  /**
   * The host through which the actor talks to other processes, so that its latencies and partitions apply. The actor
   * still runs on its own host, and outlives the other's loss of power. Default: its own host.
   */
  readonly networkHost?: string
}
/** Stops an actor. See {@link stop}. */
export interface StopActorEffect {
  readonly do: 'stop'
  readonly address: Address
}
/** Watches another actor for termination. See {@link monitor}. */
export interface MonitorActorEffect {
  readonly do: 'monitor'
  readonly address: Address
}
/** Starts or replaces a timer. See {@link setTimer}. */
export interface SetTimerEffect {
  readonly do: 'setTimer'
  readonly key: string
  readonly afterMs: number
  readonly event: EventObject
  /** Set by `periodic` and `housekeeping`. Without it, the timer is ordinary. */
  readonly declaration?: TimerDeclaration
}
/** Cancels a timer. See {@link cancelTimer}. */
export interface CancelTimerEffect {
  readonly do: 'cancel'
  readonly key: string
}
/** Writes one key to the process's disk. See {@link writeDisk}. */
export interface WriteDiskEffect {
  readonly do: 'write'
  readonly key: string
  readonly value: unknown
  /** Whether this write and all earlier ones survive a power loss at once, without a sync. */
  readonly isDurable?: true
}
/** Makes earlier disk writes durable. See {@link syncDisk}. */
export interface SyncDiskEffect {
  readonly do: 'sync'
  readonly key: string
}
/** A nondeterministic choice made by the runtime. See {@link choose}. */
export interface NondeterministicChoiceEffect {
  readonly do: 'choose'
  readonly key: string
  readonly options: readonly string[]
}
/** Changes the power of a host. See {@link setHostPower}. */
export interface HostPowerEffect {
  readonly do: 'power'
  readonly host: string
  readonly power: 'on' | 'off' | 'removed'
}
/** Asks for new hosts. See {@link addHosts}. */
export interface AddHostsEffect {
  readonly do: 'addHosts'
  readonly request: unknown
}
/** The answer to {@link addHosts}. With `error`, no host was added. */
export interface HostsAddedEvent {
  readonly type: 'hosts.added'
  readonly error?: string
}
/** Simulated processing time. See {@link busy}. */
export interface ProcessingDelayEffect {
  readonly do: 'busy'
  readonly ms: number
}
/**
 * Records a fact for the user of the simulation, in `ActorSystem.notes`. It outlives the actor and no machine can read
 * it. The first value of each key is kept, up to `MAX_DIAGNOSTIC_NOTES_PER_TOPIC` keys per topic.
 */
export interface RecordDiagnosticNoteEffect {
  readonly do: 'note'
  readonly topic: string
  readonly key: string
  readonly value: object
  /** If set, the last value is kept instead, with the fields of `NoteSeries`. Another series restarts the count. */
  readonly series?: string
}
export interface NoteSeries {
  readonly series: string
  /** How many notes with the same key have followed the first of the series. */
  readonly repeatCount: number
}
export const MAX_DIAGNOSTIC_NOTES_PER_TOPIC = 1_000
/** A side effect that the runtime performs on behalf of an actor. */
export type Effect =
  | SendEffect
  | CallEffect
  | RespondEffect
  | CloseChannelEffect
  | OpenStreamEffect
  | PushToStreamEffect
  | EndStreamEffect
  | ResetConnectionEffect
  | SpawnEffect
  | StopActorEffect
  | MonitorActorEffect
  | SetTimerEffect
  | CancelTimerEffect
  | WriteDiskEffect
  | SyncDiskEffect
  | NondeterministicChoiceEffect
  | HostPowerEffect
  | AddHostsEffect
  | ProcessingDelayEffect
  | RecordDiagnosticNoteEffect
/** One effect, or a list of effects that are performed in order. */
export type Effects = Effect | readonly Effect[]

/** Sends a one-way message. If another process refuses it, the sender receives `send.refused`. */
export function send<E extends EventObject = AnyEventObject>(to: Recipient<E>, event: NoInfer<E>): SendEffect {
  rejectExtraArguments('send(to, event)', arguments)
  return { do: 'send', to, event }
}
/**
 * Sends state that the receiver cannot miss, like a retained message of MQTT. The runtime keeps the latest event for
 * each receiver and `key`, even after the sender has ended. It delivers the event at once, and again whenever the
 * receiver starts, so handling it must be idempotent. Faults of the network do not affect it.
 *
 * Use it only for what is no message in the real system, such as the wiring of a network or a configuration file.
 */
export const sendRetained = <E extends EventObject = AnyEventObject>(
  to: Recipient<E>,
  key: string,
  event: NoInfer<E>,
): SendEffect => ({ do: 'send', to, event, retainAs: key })
/**
 * Discards the message that {@link sendRetained} has kept under `key`. A running receiver gets `event`, which must undo
 * that message. One that starts later gets neither.
 */
export const withdrawRetained = <E extends EventObject = AnyEventObject>(
  to: Recipient<E>,
  key: string,
  event: NoInfer<E>,
): SendEffect => ({ ...sendRetained(to, key, event), isWithdrawal: true })
/**
 * Sends a request that expects one response. If the connection fails, the caller receives `call.lost`.
 *
 * The call is closed by a later call on the same channel, by `closeChannel`, or when either actor terminates. A
 * response to a closed call is not delivered.
 *
 * @param channel A name chosen by the caller, passed back in `delivery.channel`. Concurrent calls need distinct
 *   channels.
 */
export function call<E extends EventObject = AnyEventObject>(
  to: Callee<E>,
  event: NoInfer<E>,
  channel = '',
): CallEffect {
  rejectExtraArguments('call(to, event, channel)', arguments)
  return { do: 'call', to, event, channel }
}
/** Responds to a call. `to` and `call` are the request's `delivery.from` and `delivery.call`. */
export function respond<E extends EventObject = AnyEventObject>(
  to: Address,
  call: CallId<E>,
  event: NoInfer<E>,
): RespondEffect {
  rejectExtraArguments('respond(to, call, event)', arguments)
  return { do: 'respond', to, call, event }
}
/**
 * Closes the call or stream on `channel`, or on all channels if omitted. The server of a stream receives
 * `stream.closed`.
 */
export function closeChannel(channel?: string): CloseChannelEffect {
  rejectExtraArguments('closeChannel(channel)', arguments)
  return { do: 'closeChannel', channel }
}
/**
 * Opens a stream, such as a watch. The server receives `event` with the stream ID in `delivery.call`, and the events
 * that it pushes arrive on `channel`.
 */
export function openStream<E extends EventObject = AnyEventObject>(
  to: StreamSource<E>,
  event: NoInfer<E>,
  channel = '',
): OpenStreamEffect {
  rejectExtraArguments('openStream(to, event, channel)', arguments)
  return { do: 'stream', to, event, channel }
}
/**
 * Gives a call or stream a dedicated connection with a connect timeout of `connectMs`. By default, two processes share
 * one connection and use client-go's dial timeout of 30 s. With `Infinity`, the attempt lasts as long as the outage.
 */
export const withConnectTimeout = <T extends CallEffect | OpenStreamEffect>(effect: T, connectMs: number): T => ({
  ...effect,
  connectMs,
})
/** Sends an event to the client of a stream. If the stream is closed, the event is not delivered. */
export function pushToStream<E extends EventObject = AnyEventObject>(
  stream: CallId<E>,
  event: NoInfer<E>,
): PushToStreamEffect {
  rejectExtraArguments('pushToStream(stream, event)', arguments)
  return { do: 'push', stream, event }
}
/**
 * Delivers a message or a stream's event before any other event or timer, even one that was sent earlier. Such messages
 * keep their order among themselves. Between hosts, one is an ordinary message while a fault affects its connection, or
 * an ordinary one is on its way there.
 *
 * Use it only to keep copies of what is one piece of state in the real system, such as a file system.
 */
export const atOnce = <T extends SendEffect | PushToStreamEffect>(effect: T): T => ({ ...effect, isImmediate: true })
/** Ends a stream from the server side. The client receives `stream.ended` after all pushed events. */
export function endStream(stream: number): EndStreamEffect {
  rejectExtraArguments('endStream(stream)', arguments)
  return { do: 'end', stream }
}
/**
 * Aborts a client's call or stream, like a TCP reset. The client receives `call.lost` or `stream.ended` with reason
 * `reset`.
 */
export const reset = (to: Address, call: number): ResetConnectionEffect => ({ do: 'reset', to, call })
/** Starts an actor in the current process. `machine` is the ID of a machine registered with the actor system. */
export const spawn = <Machine extends string, Input>(
  address: SpawnAddress<Machine, Input>,
  machine: NoInfer<Machine>,
  input: NoInfer<Input>,
): SpawnEffect => ({
  do: 'spawn',
  address,
  machine,
  input,
  process: false,
})
/** Starts an actor on the same host as the root of a new process, which has its own disk and connections. */
export const spawnProcess = <Machine extends string, Input>(
  address: SpawnAddress<Machine, Input>,
  machine: NoInfer<Machine>,
  input: NoInfer<Input>,
): SpawnEffect => ({
  do: 'spawn',
  address,
  machine,
  input,
  process: true,
})

/** Starts an actor from its {@link ActorSpec}, in a new process if `process` is true. */
export const spawnFromSpec = ({ address, machine, input }: ActorSpec, { process = false } = {}): SpawnEffect => ({
  do: 'spawn',
  address,
  machine,
  input,
  process,
})

/** Stops the actor at `address`, if it exists. */
export const stop = (address: Address): StopActorEffect => ({ do: 'stop', address })
/** Requests a `peer.lost` event when the actor at `address` terminates or becomes unreachable. */
export const monitor = (address: Address): MonitorActorEffect => ({ do: 'monitor', address })
/**
 * Delivers `event` to this actor after `afterMs` of simulated time, replacing any timer with the same key. Timers end
 * with the actor.
 */
export const setTimer = <E extends EventObject>(key: string, afterMs: number, event: E): SetTimerEffect => ({
  do: 'setTimer',
  key,
  afterMs,
  event,
})
/** Cancels this actor's timer with the given key, if it exists. */
export const cancelTimer = (key: string): CancelTimerEffect => ({ do: 'cancel', key })
/**
 * Writes to the page cache of the process's disk. The write survives a process crash, but a power loss can lose it
 * until it is synced. A value of `undefined` deletes the key.
 */
export function writeDisk(key: string, value: unknown): WriteDiskEffect {
  rejectExtraArguments('writeDisk(key, value)', arguments)
  return { do: 'write', key, value }
}
/** Like `writeDisk`, but the write survives a power loss at once, so the same step may acknowledge it. */
export const writeDiskDurably = (key: string, value: unknown): WriteDiskEffect => ({
  ...writeDisk(key, value),
  isDurable: true,
})
/** Flushes the disk, like fsync. The actor receives `disk.synced` with `key` once all earlier writes are durable. */
export function syncDisk(key = ''): SyncDiskEffect {
  rejectExtraArguments('syncDisk(key)', arguments)
  return { do: 'sync', key }
}
/**
 * Lets the runtime pick one of `options`, so that state-space exploration can branch on the choice. The actor receives
 * `chosen` at the same simulated time, before any other message.
 */
export function choose(key: string, options: readonly string[]): NondeterministicChoiceEffect {
  rejectExtraArguments('choose(key, options)', arguments)
  return { do: 'choose', key, options }
}
/** Powers a host on or off, or removes it for good. An actor that powers off its own host performs no further effects. */
export const setHostPower = (host: string, power: HostPowerEffect['power']): HostPowerEffect => ({
  do: 'power',
  host,
  power,
})
/**
 * Adds hosts without power. The system's `HostPlanner` reads `request`, which is plain data, and decides their names and
 * what they run. The actor receives `hosts.added` at the same simulated time, for each request in turn.
 */
export const addHosts = (request: unknown): AddHostsEffect => ({ do: 'addHosts', request })
/** Blocks the actor for `ms` of simulated time. Messages that arrive meanwhile are queued in order. */
export const busy = (ms: number): ProcessingDelayEffect => ({ do: 'busy', ms })
