/**
 * The handle through which a test reads and controls one simulated actor, as it would an XState actor:
 *
 *     const order = simulation.spawn(orderMachine)
 *     order.send({ type: 'buy' })
 *     simulation.run('1s')
 *     order.getSnapshot().matches('paid')
 *
 * A handle does not hold its actor, which may restart, move to another host or be forked. Each call finds the actor
 * anew: `#system` is the actor system that is under test, `#locate` gives the actor's address in it, `#read` reads the
 * running or ended actor, and `#show` turns that reading into an XState snapshot.
 *
 * Reads are also reported to the test engine, which thereby knows when to evaluate a condition again, and what to print
 * when it fails. A *blind spot* is something that a condition asks for but that no snapshot can show, such as a state
 * that is left in the step that enters it.
 */

import * as v from 'valibot'
import type {
  AnyActorLogic,
  AnyEventObject,
  AnyMachineSnapshot,
  AnyStateMachine,
  AnyStateNode,
  EmittedFrom,
  EventFromLogic,
  InteropSubscribable,
  Observer,
  SnapshotFrom,
  StateValue,
  Subscribable,
  Subscription,
} from 'xstate'
import { isMachineSnapshot, toObserver } from 'xstate'
import { type Address, getAddressHost } from '#actor-model/contract'
import { checkArguments, rejectExtraArguments } from '#actor-model/options/arguments'
import { refuseMembers } from '#actor-model/options/members'
import { callbackSchema, expecting, openObject, stringSchema } from '#actor-model/options/schema'
import { UsageError } from '#actor-model/options/usage-error'
import type { ActorSystem } from '../actor-system.ts'
import type { ResolveArguments } from '../engines/stub-types.ts'
import { getStatechart } from '../engines/xstate/actor-kind.ts'
import { mapActorReferences, toActorReferences } from '../engines/xstate/actor-reference.ts'
import { allowTimersOfAsyncCallbacks } from '../engines/xstate/script-clock.ts'
import { withSimulatedGlobals } from '../engines/xstate/simulated-globals.ts'
import { isXStateSnapshot, type XStateActorSnapshot } from '../engines/xstate/snapshot.ts'
import { createRejectEvent, EMIT, isEventObject, RESOLVE } from '../engines/xstate/stub.ts'
import { isSupervised } from '../processes/supervision.ts'
import type { ActorIncarnation } from '../state/state.ts'
import { formatStateValue } from '../statechart/state-value.ts'
import type { ActorSighting } from './actor-reads.ts'
import {
  type ActorFollower,
  type ActorReading,
  findActor,
  findSnapshotMachine,
  followActor,
  getFinalSnapshot,
  readActor,
  readEndedActor,
} from './actor-watch.ts'
import { resolveStateNodes, withCheckedMatches } from './checked-matches.ts'
import { adviseOnTransientState, refuseNewCounter, withCheck } from './current-check.ts'
import { EntryCounter } from './entry-counter.ts'
import { freezePayload } from './freeze.ts'
import { findPendingActor, listPendingActors, type PendingActor } from './pending-stubs.ts'
import {
  createSystemResolver,
  findListener,
  getEvaluation,
  reportActorRead,
  reportOtherRead,
  toSnapshotResult,
} from './reads.ts'
import { getRootAddress, RestartObserver } from './spawned.ts'

/** The snapshot type of a machine. If the machine is unknown, any state can be matched. */
export type HandleSnapshot<M extends AnyActorLogic> = AnyStateMachine extends M ? AnyMachineSnapshot : SnapshotFrom<M>

/** The events that a machine emits. If the machine declares none, any event. */
type HandleEmitted<M extends AnyActorLogic> = string extends EmittedFrom<M>['type'] ? AnyEventObject : EmittedFrom<M>

const optionalCallbackSchema = v.nullish(callbackSchema)
const observerSchema = v.optional(v.union([callbackSchema, openObject()], expecting('a function or an observer')))

/** The advice for members that a user may expect on the handle, but that belong to its snapshot. */
const CURES = {
  ...Object.fromEntries(
    ['value', 'context', 'status', 'matches', 'hasTag'].map((name) => [name, `Write getSnapshot().${name}.`]),
  ),
  state: 'Write getSnapshot().value.',
}

/**
 * A handle to a simulated actor, as `cluster.actor` and `cluster.spawn` return it. It is an XState `ActorRef`, so you
 * can pass it to `waitFor`, `toPromise`, `useSelector`, and RxJS's `from`.
 *
 * The handle keeps working when the actor restarts. A handle to the scheduler or a controller moves to the new leader
 * when the leader changes, unless you asked for the instance on a particular machine. If a test continues on a copy of
 * the cluster from `fork()`, the handle refers to the actor in that copy.
 */
export class ActorHandle<M extends AnyActorLogic = AnyStateMachine> {
  /**
   * The XState machine that the actor runs. For other actor logic, such as a promise, it is a small machine whose
   * states are the actor's statuses.
   */
  readonly machine: M extends AnyStateMachine ? M : AnyStateMachine
  /** The logic that the actor runs. */
  readonly src: AnyActorLogic
  readonly #getSystem: () => ActorSystem
  readonly #locate: (system: ActorSystem) => Address
  /** Whether the handle has one address, instead of following a leader. */
  readonly #isFixed: boolean
  /** These two remember the actor, so that its last snapshot can still be found after it has ended. */
  readonly #firstSeen: ActorSighting | undefined
  readonly #lastSeen = new WeakMap<ActorSystem, ActorSighting>()
  readonly #lastShown = new WeakMap<ActorSystem, { readonly key: unknown[]; readonly snapshot: HandleSnapshot<M> }>()

  /**
   * @param address A fixed address, or a function that returns the current one, as for a handle that follows a leader.
   * @internal
   */
  constructor(system: ActorSystem, machine: M, address: Address | ((system: ActorSystem) => Address)) {
    this.machine = getStatechart(machine) as this['machine']
    this.src = machine
    this.#getSystem = createSystemResolver(system)
    this.#isFixed = typeof address === 'string'
    this.#locate = typeof address === 'string' ? () => address : address
    this.#firstSeen = findActor(system, this.#locate(system))
  }

  get #system(): ActorSystem {
    return this.#getSystem()
  }

  /** The actor's address: `role/host` or `role/host/path`. */
  get id(): Address {
    return this.#locate(this.#system)
  }
  /** Lets a handle be the target of `sendTo`. @internal */
  get actorAddress(): Address {
    return this.id
  }
  /** Tells a handle in a payload from data. @internal */
  get xstate$$type(): 1 {
    return 1
  }
  /** The `systemId` that the actor was spawned or invoked with, if any. It remains after the actor has ended. */
  get systemId(): string | undefined {
    const snapshot = this.#read(this.#system)?.snapshot
    return isXStateSnapshot(snapshot) ? snapshot.identity.systemId : undefined
  }
  /** The actor's address, as in a reference to it inside a machine. */
  get sessionId(): Address {
    return this.id
  }
  /** The node or other machine on which the actor runs, such as `node-1`. */
  get host(): string {
    return getAddressHost(this.id)
  }

  /**
   * Returns an XState snapshot with `value`, `context`, `matches` and `hasTag`: the same object until the actor
   * changes. Its `status` is `'done'` after a final state, and `'error'` after an exception. Otherwise, while no actor
   * is running, `status` is `'stopped'`, no state matches, and `context` is the last one.
   *
   * `matches` and `hasTag` throw a `UsageError` for a state or a tag that the machine lacks. A condition that calls
   * this method is evaluated each time the actor handles an event.
   *
   * `children` has the handles of the live children in the actor's process, by id. A built-in actor's id is its
   * address.
   */
  getSnapshot(): HandleSnapshot<M> {
    rejectExtraArguments('getSnapshot()', arguments)
    const system = this.#system
    const address = this.#locate(system)
    const reading = this.#read(system) ?? NOT_STARTED
    const label = `actor ${address}`
    reportOtherRead(system, label, () => `${label}: ${describeReading(reading)}`)
    findListener(system)?.onActorRead?.(address)
    reportActorRead(system.internals, () => system.peek(address))
    getBlindSpots()?.noteActor(address, reading === NOT_STARTED ? undefined : reading.status)
    return toSnapshotResult(this.#show(system, reading), label)
  }

  /**
   * Starts counting how often the actor enters a state. This includes transient states, which no snapshot shows. The
   * count continues when the actor restarts, and when the handle moves to a new leader.
   *
   * @param state A dotted path or a state value, as for `matches`.
   * @throws {UsageError} When `state` does not name exactly one state of the machine, or the method is called inside a
   *   condition.
   * @example
   * const failures = scheduler.countEntries('loop.scheduling.failed')
   * always('scheduling never fails', () => failures.count === 0)
   */
  countEntries(state: StateValue): EntryCounter {
    rejectExtraArguments('countEntries(state)', arguments)
    refuseNewCounter()
    const [node, ...others] = this.resolveStates(state, 'countEntries')
    if (node?.parent === undefined || others.length > 0)
      throw new UsageError(`countEntries takes one state, such as 'parent.child', but got ${JSON.stringify(state)}`)
    return new EntryCounter(this.#system, this.#locate, node, this.#isFixed)
  }

  /**
   * Calls `next` with a snapshot after each event that the actor handles.
   *
   * If the actor's machine throws, `error` is called. If the actor ends in any other way, such as a final state, a
   * crash or a power loss, `next` gets the last snapshot and `complete` is called. Both callbacks end the subscription,
   * and are called at once if the actor has already ended. If you omit the callback that would be called, the
   * subscription instead continues with the restarted actor or the new leader.
   *
   * In `next`, `matches` throws a `UsageError` for a state that is always transient, because no snapshot could match
   * it.
   */
  subscribe(observer: Observer<HandleSnapshot<M>>): Subscription
  subscribe(
    next: (snapshot: HandleSnapshot<M>) => void,
    error?: (error: unknown) => void,
    complete?: () => void,
  ): Subscription
  subscribe(...callbacks: Parameters<typeof toObserver<HandleSnapshot<M>>>): Subscription {
    checkArguments('subscribe(next, error, complete)', arguments, [
      observerSchema,
      optionalCallbackSchema,
      optionalCallbackSchema,
    ])
    const { next, error, complete } = toSubscriber(...callbacks)
    const system = this.#system
    return this.#follow(system, {
      onStep: (reading) =>
        reading.status !== 'error' && withCheck(() => next?.(this.#show(system, reading)), 'subscriber'),
      findEndCallback: (reading) => {
        if (reading.status !== 'error') return complete
        return error && (() => error(reading.error))
      },
    })
  }

  /** Derives a value from the snapshot. Its subscribers are called when the value changes, and when the actor ends. */
  select<T>(
    selector: (snapshot: HandleSnapshot<M>) => T,
    isEqual: (a: T, b: T) => boolean = Object.is,
  ): Subscribable<T> & { get(): T } {
    checkArguments('select(selector, isEqual)', arguments, [callbackSchema, optionalCallbackSchema])
    const get = (): T => selector(this.getSnapshot())
    const subscribe = (...callbacks: Parameters<typeof toObserver<T>>): Subscription => {
      const observer = toSubscriber(...callbacks)
      let previous = get()
      const next = (snapshot: HandleSnapshot<M>): void => {
        const selected = selector(snapshot)
        if (isEqual(previous, selected)) return
        previous = selected
        observer.next?.(selected)
      }
      return this.subscribe({ ...observer, next })
    }
    return { get, subscribe }
  }

  /** Makes `from(handle)` of RxJS work, as for an XState actor. */
  declare [Symbol.observable]: () => InteropSubscribable<HandleSnapshot<M>>
  static {
    Object.defineProperty(ActorHandle.prototype, Symbol.observable ?? '@@observable', {
      value(this: ActorHandle) {
        return this
      },
    })
    refuseMembers(ActorHandle.prototype, 'the handle of an actor', CURES)
  }

  /**
   * Listens for the events of one type that the actor's `emit` actions produce, or for all of them with `'*'`. XState's
   * `log` action emits `xstate.log`. The listener stays active when the actor restarts.
   */
  on(type: 'xstate.log', listener: (event: { type: 'xstate.log'; values: unknown[] }) => void): Subscription
  on<Type extends HandleEmitted<M>['type'] | '*'>(
    type: Type,
    listener: (event: HandleEmitted<M> & (Type extends '*' ? unknown : { type: Type })) => void,
  ): Subscription
  on(type: string, listener: (event: never) => void): Subscription {
    checkArguments('on(type, listener)', arguments, [stringSchema, callbackSchema])
    let isSubscribed = true
    const { unsubscribe } = this.#follow(this.#system, {
      onStep: (_, after) => {
        for (const event of isXStateSnapshot(after) ? after.emitted : [])
          if (isSubscribed && (type === '*' || event.type === type)) listener(event as never)
      },
    })
    return {
      unsubscribe: () => {
        isSubscribed = false
        unsubscribe()
      },
    }
  }

  /**
   * Does nothing, because the simulation starts its actors itself. The method exists because XState's `ActorRef` has
   * it.
   */
  start(): void {
    rejectExtraArguments('start()', arguments)
  }

  /**
   * Stops the actor and its children at once. A machine from `cluster.spawn` then never starts again, even if it was
   * down and waiting for a restart. For any other actor that is not running, the call does nothing.
   *
   * @throws {UsageError} When the actor is a child, as in XState.
   */
  stop(): void {
    rejectExtraArguments('stop()', arguments)
    if (isSupervised(this.#system.internals, this.id))
      return void this.#system.operate({ op: 'stop', process: this.id, isFinal: true })
    const process = findActor(this.#system, this.id)?.incarnation.process
    if (process === undefined) return
    if (process !== this.id) throw new UsageError(`stop: ${this.id} is a child. Stop its process, ${process}.`)
    this.#system.operate({ op: 'stop', process })
  }

  /** @throws {UsageError} Always: timers and messages in flight belong to the simulation. Use `fork()` or a recording. */
  getPersistedSnapshot(): never {
    throw new UsageError(`${this.id} cannot be persisted by itself. Use fork(), or save the recording.`)
  }

  /** @throws {UsageError} Always: the simulation takes the place of XState's actor system. */
  get system(): never {
    throw new UsageError(`${this.id} has no XState system. Use actor(address) of its cluster or simulation.`)
  }

  /**
   * Queues an event for the actor. The actor handles the event only when simulated time advances, for example with
   * `cluster.run('10ms')`. If a random fault has taken your spawned machine down, this call first waits until the
   * machine runs again.
   *
   * @throws {UsageError} When the event has no type.
   * @throws {Error} When the actor is not running.
   */
  send(event: EventFromLogic<M>): void {
    rejectExtraArguments('send(event)', arguments)
    if (typeof event?.type !== 'string') throw new UsageError("send takes an event object, such as { type: 'toggle' }")
    this.#awaitRestart()
    if (this.#system.peek(this.id) === undefined)
      throw new Error(`cannot send "${event.type}": ${this.id} is not running`)
    this.#system.send(this.id, freezePayload(toActorReferences(event)))
  }

  /**
   * The promise, callback and observable actors that this actor and its descendants have started, and that have not
   * finished yet.
   */
  get pending(): readonly PendingActor[] {
    reportActorRead(this.#system.internals)
    return listPendingActors(this.#system, this.id)
  }

  /**
   * Resolves a pending promise actor with `output`, or completes an observable actor. As with `send`, this takes effect
   * when simulated time advances.
   *
   * @param name The actor's name in `setup`, its `id`, its `systemId` or its address.
   * @throws {Error} Unless exactly one pending actor has the name.
   * @throws {UsageError} When that kind of actor cannot end in this way.
   */
  resolve<Name extends string>(name: Name, ...output: ResolveArguments<M, Name>): void
  resolve(name: string, output?: unknown): void {
    checkArguments('resolve(name, output)', arguments, [stringSchema])
    const { address, kind } = this.#findPending(name)
    if (kind === 'callback') throw new UsageError(`resolve: "${name}" is a callback, which has no result; use emit`)
    if (kind !== 'promise' && output !== undefined)
      throw new UsageError(`resolve: "${name}" is an observable, which completes without an output; use emit`)
    this.#sendToStub(address, { type: RESOLVE, value: output })
  }

  /** Makes a pending promise, callback or observable actor fail with `error`. The name is given as for `resolve`. */
  reject(name: string, error: unknown): void {
    checkArguments('reject(name, error)', arguments, [stringSchema])
    this.#sendToStub(this.#findPending(name).address, createRejectEvent(error))
  }

  /**
   * Makes a pending observable actor emit a value, or makes a callback or event observable actor send an event to its
   * parent. The name is given as for `resolve`.
   */
  emit(name: string, value: unknown): void {
    checkArguments('emit(name, value)', arguments, [stringSchema])
    const { address, kind } = this.#findPending(name)
    if (kind === 'promise') throw new UsageError(`emit: "${name}" is a promise; use resolve or reject`)
    if (kind !== 'observable' && !isEventObject(value))
      throw new UsageError(`emit: "${name}" sends events, such as { type: 'tick' }`)
    this.#sendToStub(address, { type: EMIT, value })
  }

  /** Lets the test engine wait for a spawned actor that is down and will be restarted. */
  #awaitRestart(): void {
    const system = this.#system
    const root = getRootAddress(this.id)
    if (system.peek(root) === undefined && isSupervised(system.internals, root))
      system.observers.getExtension(RestartObserver).awaitRestart?.(root)
  }

  #findPending(name: string): PendingActor {
    this.#awaitRestart()
    return findPendingActor(this.#system, this.id, name)
  }

  #sendToStub(address: Address, event: AnyEventObject): void {
    this.#system.send(address, freezePayload(toActorReferences(event)))
  }

  /** Calls `resolveStateNodes` with the other machines of the system. @internal */
  resolveStates(state: StateValue, call: string): AnyStateNode[] {
    return resolveStateNodes(this.machine, state, call, () => listMachines(this.#system))
  }

  toJSON(): { readonly id: string; readonly machine: string } {
    return { id: this.id, machine: this.machine.id }
  }

  /** Reads the actor at the address, or else the last one that ran there. Returns undefined if none is known. */
  #read(system: ActorSystem): ActorReading | undefined {
    const address = this.#locate(system)
    const running = findActor(system, address)
    const seenByCondition = getEvaluation()?.listener.actorReads?.sightings
    if (running !== undefined) {
      this.#lastSeen.set(system, running)
      seenByCondition?.set(address, running)
      return readActor(system, running)
    }
    const seen = this.#lastSeen.get(system) ?? this.#firstSeen ?? seenByCondition?.get(address)
    const final = system.peekFinal(address) ?? (seen && getFinalSnapshot(system, seen))
    return final && readEndedActor(final)
  }

  /**
   * Calls `onStep` after each step of the actor. If the actor has already ended, calls the callback for that end
   * instead, if there is one.
   */
  #follow(system: ActorSystem, { onStep, findEndCallback }: Omit<ActorFollower, 'onSeen'>): Subscription {
    const reading = this.#read(system)
    const hasEnded = reading !== undefined && reading.status !== 'active'
    const onEnd = hasEnded ? findEndCallback?.(reading) : undefined
    if (onEnd !== undefined) {
      onEnd()
      return { unsubscribe: () => undefined }
    }
    const onSeen = (actor: ActorSighting) => this.#lastSeen.set(system, actor)
    return followActor(system, () => this.#locate(system), { onSeen, onStep, findEndCallback })
  }

  /** Returns the previous XState snapshot if nothing has changed, because React compares snapshots by identity. */
  #show(system: ActorSystem, reading: ActorReading): HandleSnapshot<M> {
    const { snapshot, status } = reading
    const spawned = status === 'active' ? listSpawnedChildren(system, this.#locate(system)) : []
    const state = isXStateSnapshot(snapshot) ? snapshot.xstate : snapshot.value
    const key = [status, snapshot.context, state, spawned.length, ...spawned]
    const last = this.#lastShown.get(system)
    if (last?.key.every((part, i) => part === key[i])) return last.snapshot
    let shown = this.#toMachineSnapshot(system, reading, spawned) as HandleSnapshot<M>
    if (isMachineSnapshot(shown))
      shown = withCheckedMatches(shown, {
        advise: adviseOnTransientState,
        onMatch: () => getBlindSpots()?.noteMatch(),
        onMismatch: (nodes) =>
          getBlindSpots()?.watchStates(system.internals, this.#locate(system), nodes, this.#isFixed),
        listMachines: () => listMachines(system),
      })
    if (!isXStateSnapshot(snapshot)) {
      // Most tests ask only for the state, and a built-in actor's context can be too large to copy at every step.
      const { context } = shown as AnyMachineSnapshot
      Object.defineProperty(shown, 'context', { get: () => system.toPrivate(context) })
    }
    if (status === 'stopped') {
      // A condition that reads the status knows that the actor may be down.
      const getStatus = (): string => {
        getBlindSpots()?.actorsWithStatusRead.add(this.#locate(system))
        return status
      }
      const { value } = shown as AnyMachineSnapshot
      const getValue = (): StateValue => {
        getBlindSpots()?.noteValueRead(this.#locate(system))
        return value
      }
      Object.defineProperties(shown, { status: { get: getStatus }, value: { get: getValue } })
    }
    this.#lastShown.set(system, { key, snapshot: shown })
    return shown
  }

  /** Builds the snapshot that the test sees, in which children and references to other actors are handles. */
  #toMachineSnapshot(
    system: ActorSystem,
    { snapshot, status, error }: ActorReading,
    spawned: readonly Address[],
  ): object {
    if (status === 'stopped') {
      const resolved = this.machine.resolveState({ value: {}, context: snapshot.context ?? {} })
      return { ...resolved, status, value: {}, tags: new Set(), can: () => false }
    }
    const handles = Object.fromEntries(spawned.map((address) => [address, findActorHandle(system, address)]))
    if (!isXStateSnapshot(snapshot)) {
      const resolved = this.machine.resolveState({ value: snapshot.value, context: snapshot.context ?? {} })
      return { ...resolved, children: handles, status, error }
    }
    const { context, children } = snapshot.xstate
    const bound = mapActorReferences(
      { ...('context' in snapshot.xstate && { context }), ...(children && { children }) },
      (reference) =>
        findActorHandle(system, reference.actorAddress) ??
        // The reference to a process is named after its address, and stays valid while the process is down.
        handlesBySystem.get(system)?.get(reference.id) ??
        reference,
    )
    if (spawned.length > 0) Object.assign(bound, { children: { ...bound.children, ...handles } })
    const shown = { ...snapshot.xstate, ...bound, status, error } as AnyMachineSnapshot
    if (snapshot.identity.logic !== undefined) return shown
    const can = (event: AnyEventObject): boolean =>
      evaluateAsNextStep(system, snapshot, () => snapshot.xstate.can.call(shown, event))
    return { ...shown, can }
  }
}

/** Evaluates guards with the time and the random numbers that the actor's next step would see. */
function evaluateAsNextStep(
  system: ActorSystem,
  { identity, drawCount }: XStateActorSnapshot,
  evaluate: () => boolean,
): boolean {
  const owner = identity.self.actorAddress
  const globals = {
    owner,
    // These are getters because a condition that reads the time keeps idle time from being skipped.
    get clockMs() {
      return system.clock(getAddressHost(owner))
    },
    get elapsedMs() {
      return system.now
    },
    seed: system.incarnation(owner)?.seed ?? 0,
    drawCount,
    reads: [],
  }
  return withSimulatedGlobals(globals, evaluate)
}

const getBlindSpots = () => getEvaluation()?.listener.blindSpots

const listMachines = ({ internals }: ActorSystem): AnyStateMachine[] =>
  [...internals.logics.values()].map(({ machine }) => machine)

/** Lists the running children that an actor has started with the `spawn` effect, of which XState knows nothing. */
function listSpawnedChildren(system: ActorSystem, parent: Address): Address[] {
  return [...(system.internals.actors.get(parent)?.children ?? [])].filter((address) => {
    const snapshot = system.peek(address)
    const isXStateChild = isXStateSnapshot(snapshot) && snapshot.identity.parent !== undefined
    return snapshot !== undefined && !isXStateChild
  })
}

const NOT_STARTED: ActorReading = { status: 'stopped', snapshot: { value: {}, context: {}, status: 'stopped' } }

/** Leaves out the context, which may be secret. A report adds only the fields that a condition has read. */
function describeReading({ status, snapshot }: ActorReading): string {
  const state = formatStateValue(snapshot.value)
  const hasState = state !== '' && (status === 'active' || status === 'done')
  return hasState ? `state = ${state}` : status
}

/** A user's actor has one handle in each system, so that tests can compare handles with `===`. */
const handlesBySystem = new WeakMap<ActorSystem, Map<Address, ActorHandle>>()
/** Built-in actors are too many to keep by address, so each has one handle only for as long as it runs. */
const builtInHandlesBySystem = new WeakMap<ActorSystem, WeakMap<ActorIncarnation, ActorHandle>>()

/** Returns a handle if an actor is running at the address. */
export function findActorHandle(system: ActorSystem, address: Address): ActorHandle | undefined {
  const incarnation = system.incarnation(address)
  if (incarnation === undefined) return undefined
  const { machine, supportsChildren } = incarnation.logic
  const known = builtInHandlesBySystem.get(system)?.get(incarnation) ?? handlesBySystem.get(system)?.get(address)
  if (known?.machine === machine) return known
  const handle = new ActorHandle(system, machine, address)
  if (supportsChildren) handlesBySystem.set(system, (handlesBySystem.get(system) ?? new Map()).set(address, handle))
  else
    builtInHandlesBySystem.set(system, (builtInHandlesBySystem.get(system) ?? new WeakMap()).set(incarnation, handle))
  return handle
}

/** Returns a handle if a process has ended at this `role/host` address. It shows the new actor after a restart. */
export function findEndedProcessHandle(system: ActorSystem, address: Address): ActorHandle | undefined {
  const final = system.peekFinal(address)
  const machine = final && findSnapshotMachine(final)
  if (machine === undefined) return undefined
  const known = handlesBySystem.get(system)?.get(address)
  return known?.machine === machine ? known : new ActorHandle(system, machine, address)
}

/** `toObserver` binds the methods of an object, which keeps them recognizable as async. */
function toSubscriber<T>(...callbacks: Parameters<typeof toObserver<T>>): Observer<T> {
  return allowTimersOfAsyncCallbacks(toObserver(...callbacks))
}
