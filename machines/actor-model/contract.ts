/**
 * The runtime API available to machines: addresses, runtime events, effects and action helpers.
 *
 * A machine has no side effects. It updates its context and returns effects as plain data, which the runtime performs,
 * delays, drops or records. This is the only module that uses XState's action creators.
 */

import type { ActionFunction, EventObject, MachineContext } from 'xstate'
import { assign, emit, enqueueActions } from 'xstate'
import { assertEventType, toEffectList } from './action-results.ts'
import type { ActorAddress, ActorProtocol, CallId, ProtocolResponse } from './actor-definition.ts'
import type { Address } from './address.ts'
import type { SortedMap } from './base/sorted-map.ts'
import type { Effect, Effects } from './effects.ts'
import { checkArguments, rejectExtraArguments } from './options/arguments.ts'
import { callbackSchema, stringSchema } from './options/schema.ts'
import { UsageError } from './options/usage-error.ts'

export * from './actor-definition.ts'
export * from './address.ts'
export * from './assumptions.ts'
export { isAssertionError } from './base/assertion.ts'
export { getErrorMessage } from './base/error-message.ts'
export { findNearestName, findSimilarName } from './base/nearest.ts'
export { deriveRandom, hashString, mixHashes } from './base/random.ts'
export * from './effects.ts'
export { rejectArgumentsBeyondIndex } from './options/arguments.ts'
export { type Duration, formatSimulatedTime, isDuration, toMilliseconds } from './options/duration.ts'
export { LimitExceededError, UsageError } from './options/usage-error.ts'
export type { FailedActorStep } from './recovery.ts'
export { withCreateStateConfig } from './state-config.ts'
export { getRetransmissionTimeoutMs, SYN_TIMEOUT_MS } from './tcp.ts'
export { housekeeping, periodic } from './timer-class.ts'
export type { PeriodicOptions } from './timer-declaration.ts'

/** The type of an event that reports a step of a user's XState actor inside another actor. Conditions see each one. */
export const EMBEDDED_STEP_EVENT = 'embedded.step'

/**
 * The call on `channel` will get no response. `refused`: the request was not sent, because no actor has the address or
 * connecting timed out. `reset`: the connection broke.
 */
export interface CallLostEvent {
  readonly type: 'call.lost'
  readonly channel: string
  readonly reason: 'refused' | 'reset'
  /** Set if connecting timed out: `dial` for an unreachable host, and `handshake` for a paused process. */
  readonly timeout?: 'dial' | 'handshake'
}
/** The stream on `channel` was ended by the server (`ended`), or failed for a reason listed in `CallLostEvent`. */
export interface StreamEndedEvent {
  readonly type: 'stream.ended'
  readonly channel: string
  readonly reason: 'ended' | 'refused' | 'reset'
  /** Set if connecting timed out: `dial` for an unreachable host, and `handshake` for a paused process. */
  readonly timeout?: 'dial' | 'handshake'
  /** Set if the client gave up on an open connection, because the server did not answer its health check. */
  readonly unresponsive?: true
}
/** Delivered to the server of a stream when the client closes the stream or terminates. */
export interface StreamClosedEvent {
  readonly type: 'stream.closed'
  readonly stream: number
}
/** A monitored actor has `ended` (it reached a final state or was stopped), has `crashed`, or is `unreachable`. */
export interface PeerLostEvent {
  readonly type: 'peer.lost'
  readonly address: Address
  readonly reason: 'ended' | 'crashed' | 'unreachable'
  /** The fault that has made a running actor unreachable. It is absent if the actor's host has lost power. */
  readonly cause?: 'partition' | 'reset'
}
/**
 * A `send` to another process failed because no actor has the address. `event` is the type of the undelivered event.
 */
export interface SendRefusedEvent {
  readonly type: 'send.refused'
  readonly to: Address
  readonly event: string
}
/** An event with this field asks for `message.lost`. An actor that forwards the event passes the request on. */
export interface LossTracking {
  readonly ifLost?: { readonly notify: Address; readonly id: number }
}
/** If the receiver's host is up but no actor has the address, the host sends `event` to `notify`, like a TCP reset. */
export interface RefusalTracking {
  readonly ifRefused?: { readonly notify: Address; readonly event: EventObject }
}
/**
 * A partition, a reset or a power loss has destroyed the message whose `ifLost` has this ID, so sending it again cannot
 * duplicate it. If the receiver's host is off, the notice comes when that is back.
 */
export interface MessageLostEvent {
  readonly type: 'message.lost'
  readonly id: number
}
/** The `syncDisk` effect with this key has completed. */
export interface DiskSyncedEvent {
  readonly type: 'disk.synced'
  readonly key: string
}
/** The result of the `choose` effect with this key. */
export interface NondeterministicChoiceMadeEvent {
  readonly type: 'chosen'
  readonly key: string
  readonly option: string
}
/** The events that the runtime itself sends to actors. */
export type RuntimeEvent =
  | CallLostEvent
  | StreamEndedEvent
  | StreamClosedEvent
  | PeerLostEvent
  | SendRefusedEvent
  | MessageLostEvent
  | DiskSyncedEvent
  | NondeterministicChoiceMadeEvent

/**
 * Metadata passed with every event and at actor start. The object is overwritten before each step, so do not retain it.
 */
export interface EventDeliveryMetadata<Self extends Address = Address, Call extends number = number> {
  /** The address of the receiving actor. */
  readonly self: Self
  /** Wall-clock time of the receiver's host, in ms since the epoch; hosts can be skewed. */
  readonly at: number
  /** The part of `at` that is clock skew, in ms. `at - skewMs` is monotonic, so use it to measure elapsed time. */
  readonly skewMs: number
  /** Set while the disk of the receiver's host is full. Only containers read it. @internal */
  readonly isDiskFull?: true
  /** The sender's address. It is the actor's own address for timers, and `''` if there is no sending actor. */
  readonly from: Address
  /**
   * A 32-bit hash of the run's seed, the actor's address and its number of restarts. It is constant until the actor
   * restarts. The built-in machines derive their random numbers from it.
   */
  readonly seed: number
  /** The ID to pass to `respond` or `pushToStream`, or 0 if the event opens neither a call nor a stream. */
  readonly call: Call
  /** The channel on which a response or stream event arrived, or `''` for other events. */
  readonly channel: string
  /** The contents of the process's disk. Set only while the root actor of the process starts. */
  readonly disk: SortedMap<unknown> | undefined
  /** The `environment` option of the actor system. */
  readonly environment?: unknown
}
/** What a process reads from its host at one moment: the clock, and whether the disk is full. */
export interface HostClock extends Pick<EventDeliveryMetadata, 'at' | 'skewMs'> {
  /** @internal */
  readonly isDiskFull?: true
}
/** Returns the time without skew, in ms since the epoch. Timers follow it, like Go's monotonic clock. */
export const getMonotonicTime = ({ at, skewMs }: HostClock): number => at - skewMs
/** The metadata of a request that is answered with `Response`. */
export type RequestDelivery<Response> = EventDeliveryMetadata<Address, CallId<Response>>
/** The metadata of an actor of the protocol `P`, whose `call` allows only the responses to a request of type `Type`. */
export type ProtocolDelivery<P extends ActorProtocol, Type extends string = string> = [P] extends [never]
  ? EventDeliveryMetadata
  : EventDeliveryMetadata<ActorAddress<P>, CallId<ProtocolResponse<P, Type>>>
/** @internal */
export const EMPTY_DELIVERY_METADATA: EventDeliveryMetadata = {
  self: '',
  at: 0,
  skewMs: 0,
  from: '',
  seed: 0,
  call: 0,
  channel: '',
  disk: undefined,
}
/**
 * The delivery of the step in progress. XState offers no way to pass it to guards and actions, so
 * `withEventDeliveryMetadata` sets it during a step. A machine that runs outside an actor system sees these defaults.
 */
export let currentEventDeliveryMetadata: { -readonly [K in keyof EventDeliveryMetadata]: EventDeliveryMetadata[K] } = {
  ...EMPTY_DELIVERY_METADATA,
  environment: undefined,
}

/** @internal */
export function setEventDeliveryMetadata(delivery: EventDeliveryMetadata): void {
  currentEventDeliveryMetadata = delivery
}

/** The XState `emit` event that carries an action's effects. The runtime interprets no other emitted event. */
export interface EmittedEffects {
  readonly type: 'effects'
  readonly effects: readonly Effect[]
}
/** The result of an `updateWithEffects` action: the context fields to change and the effects to perform. */
export type ActionResult<C> = readonly [change: Partial<C>, effects: Effects]

type EventOfType<E, T> = E extends { readonly type: T } ? E : never
type Handler<C, E, R, Delivery = EventDeliveryMetadata> = (context: C, event: E, delivery: Delivery) => R
type Action<C extends MachineContext, E extends EventObject> = ActionFunction<
  C,
  E,
  E,
  undefined,
  never,
  never,
  never,
  never,
  EmittedEffects
>
type Guard<C, E> = (args: { context: C; event: E }) => boolean

/** Metadata that lets the compiler call an action, guard or delay directly, bypassing XState. */
export interface CompilableAction {
  readonly kind: 'update' | 'effect' | 'updateWithEffects' | 'when' | 'delay'
  /** The event type that the handler accepts, or undefined for any event. */
  readonly on: string | undefined
  /** The unwrapped handler from the machine definition. */
  readonly run: Handler<never, never, unknown>
  /** See `createActionHelpersWithMerge`. */
  readonly merge?: ((context: never, change: never) => unknown) | undefined
}

/**
 * Creates the helpers that define a machine's actions, guards and delays, typed for its context `C` and events `E`.
 *
 * - `update` returns context changes, `effect` returns effects, and `updateWithEffects` returns both.
 * - `when` defines a guard.
 * - `delay` computes an `after` delay in milliseconds.
 *
 * Handlers receive `(context, event, delivery)`. Except for `delay`, an optional first argument narrows the event type.
 * On any other event, such a guard is false and such an action throws. With the actor's protocol `P`, `respond` and
 * `pushToStream` accept only the responses to the event.
 *
 * @example
 * const { effect } = createActionHelpers<Context, Event>()
 * const sendPong = effect('ping', (_context, _event, { from }) => send(from, { type: 'pong' }))
 */
export function createActionHelpers<
  C extends MachineContext,
  E extends EventObject,
  P extends ActorProtocol = never,
>() {
  rejectExtraArguments('createActionHelpers()', arguments)
  return createActionHelpersWithMerge<C, E, P>(undefined)
}

/**
 * Like `createActionHelpers`, for a built-in machine that takes many steps. It saves about 2 % of a test's time.
 *
 * @param merge Always `(context, change) => ({ ...context, ...change })`. V8 learns the shapes of objects for each place in
 *   the source, and a spread that has seen the contexts of all machines is several times slower. A shared function or a
 *   factory would be one place, so each machine writes the lambda out.
 */
export function createActionHelpersWithMerge<
  C extends MachineContext,
  E extends EventObject,
  P extends ActorProtocol = never,
>(merge: ((context: C, change: Partial<C>) => C) | undefined) {
  function update(change: Handler<C, E, Partial<C>, ProtocolDelivery<P>>): Action<C, E>
  function update<T extends E['type']>(
    on: T,
    change: Handler<C, EventOfType<E, T>, Partial<C>, ProtocolDelivery<P, T>>,
  ): Action<C, E>
  function update(...args: unknown[]): Action<C, E> {
    const [on, run] = parseOverload<C, E, Partial<C>>('update', args)
    const action = assign(({ context, event }) => {
      assertEventType(on, event)
      return run(context as C, event as E, currentEventDeliveryMetadata)
    })
    return markCompilable(action, { kind: 'update', on, run, merge }) as unknown as Action<C, E>
  }
  function effect(createEffects: Handler<C, E, Effects, ProtocolDelivery<P>>): Action<C, E>
  function effect<T extends E['type']>(
    on: T,
    createEffects: Handler<C, EventOfType<E, T>, Effects, ProtocolDelivery<P, T>>,
  ): Action<C, E>
  function effect(...args: unknown[]): Action<C, E> {
    const [on, run] = parseOverload<C, E, Effects>('effect', args)
    const action = emit(({ context, event }) => {
      assertEventType(on, event)
      return { type: 'effects', effects: toEffectList(run(context as C, event as E, currentEventDeliveryMetadata)) }
    })
    return markCompilable(action, { kind: 'effect', on, run }) as unknown as Action<C, E>
  }
  function updateWithEffects(handler: Handler<C, E, ActionResult<C>, ProtocolDelivery<P>>): Action<C, E>
  function updateWithEffects<T extends E['type']>(
    on: T,
    handler: Handler<C, EventOfType<E, T>, ActionResult<C>, ProtocolDelivery<P, T>>,
  ): Action<C, E>
  function updateWithEffects(...args: unknown[]): Action<C, E> {
    const [on, run] = parseOverload<C, E, ActionResult<C>>('updateWithEffects', args)
    const action = enqueueActions(({ context, event, enqueue }) => {
      assertEventType(on, event)
      const [change, requested] = run(context as C, event as E, currentEventDeliveryMetadata)
      const effects = toEffectList(requested)
      enqueue.assign(change as never)
      if (effects.length > 0) enqueue.emit({ type: 'effects', effects } as never)
    })
    return markCompilable(action, { kind: 'updateWithEffects', on, run, merge }) as unknown as Action<C, E>
  }
  function when(predicate: Handler<C, E, boolean>): Guard<C, E>
  function when<T extends E['type']>(on: T, predicate: Handler<C, EventOfType<E, T>, boolean>): Guard<C, E>
  function when(...args: unknown[]): Guard<C, E> {
    const [on, run] = parseOverload<C, E, boolean>('when', args)
    const guard = ({ context, event }: { context: C; event: E }): boolean =>
      (on === undefined || event.type === on) && run(context, event, currentEventDeliveryMetadata)
    return markCompilable(guard, { kind: 'when', on, run })
  }
  function delay(computeMs: Handler<C, E, number>): (args: { context: C; event: E }) => number {
    checkArguments('delay(computeMs)', arguments, [callbackSchema])
    const run = (context: C, event: E, delivery: EventDeliveryMetadata): number => {
      const delayMs = computeMs(context, event, delivery)
      if (Number.isNaN(Number(delayMs ?? Number.NaN)))
        throw new Error(`Delay evaluated to ${delayMs} on event "${event.type}"; expected milliseconds`)
      return delayMs
    }
    return markCompilable(
      ({ context, event }: { context: C; event: E }) => run(context, event, currentEventDeliveryMetadata),
      {
        kind: 'delay',
        on: undefined,
        run,
      },
    )
  }
  return { update, effect, updateWithEffects, when, delay }
}

/**
 * Defines a machine's initial context as a function of its input and the delivery metadata.
 *
 * @example
 * context: initialContext((input: Input, { at }) => ({ ...input, startedAt: at }))
 */
export function initialContext<I, C>(
  createContext: (input: I, delivery: EventDeliveryMetadata) => C,
): (args: { input: I }) => C {
  checkArguments('initialContext(createContext)', arguments, [callbackSchema])
  return ({ input }) => createContext(input, currentEventDeliveryMetadata)
}

/** Like `initialContext`, for a built-in machine that cannot take its first step without input. */
export function contextFromInput<I, C>(
  createContext: (input: I, delivery: EventDeliveryMetadata) => C,
): (args: { input: I }) => C {
  return ({ input }) => {
    if (input === undefined)
      throw new UsageError(
        'The input of this built-in machine is missing; a cluster supplies it. To generate paths, use ' +
          'createMachineModel(machine) from kube-orrery/testing. To get a running actor, use cluster.actor(name).',
      )
    return createContext(input, currentEventDeliveryMetadata)
  }
}

function parseOverload<C, E, R>(
  name: string,
  args: readonly unknown[],
): readonly [string | undefined, Handler<C, E, R>] {
  if (typeof args[0] !== 'function' && args.length > 1) {
    checkArguments(`${name}(eventType, handler)`, args, [stringSchema, callbackSchema])
    return [args[0] as string, args[1] as Handler<C, E, R>]
  }
  checkArguments(`${name}(handler)`, args, [callbackSchema])
  return [undefined, args[0] as Handler<C, E, R>]
}

const markCompilable = <T extends object>(action: T, compilable: Omit<CompilableAction, 'run'> & { run: unknown }): T =>
  Object.assign(action, { compilable })

/**
 * Identifies the system whose machine took the latest step, among the systems and forks of this thread. It depends on
 * what ran before, so only a cache may read it.
 *
 * @internal
 */
export const steppingSystem = { id: 0 }
