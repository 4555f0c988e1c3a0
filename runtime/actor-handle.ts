/** XState-style access to one actor from outside the simulation. */

import type { Subscribable } from 'rxjs'
import type {
  AnyActorLogic,
  AnyEventObject,
  AnyMachineSnapshot,
  AnyStateMachine,
  EventFromLogic,
  Observer,
  SnapshotFrom,
  Subscription,
} from 'xstate'
import { isMachineSnapshot, toObserver } from 'xstate'
import type { ActorSystem } from './actor-system.ts'
import { type Address, getAddressHost } from './contract.ts'
import { freezePayload } from './explore/freeze.ts'
import { withCheckedMatches } from './inspect/checked-matches.ts'
import type { ActorSnapshot } from './logic.ts'
import { withSynchronousErrors } from './observable.ts'
import { getStatechart } from './xstate/actor-kind.ts'
import { mapActorReferences, toActorReferences } from './xstate/actor-reference.ts'
import { findPendingActor, listPendingActors, type PendingActor } from './xstate/pending.ts'
import { isXStateSnapshot } from './xstate/step.ts'
import { createRejectEvent, EMIT, isEventObject, RESOLVE } from './xstate/stub.ts'
import type { ResolveArguments } from './xstate/stub-types.ts'

/** The snapshot type of a machine. If the machine is unknown, any state can be matched. */
export type HandleSnapshot<M extends AnyActorLogic> = AnyStateMachine extends M ? AnyMachineSnapshot : SnapshotFrom<M>

let checksStateNames = false

/** Calls `read`, in which `matches` on the snapshot of any handle throws for a state that the machine lacks. */
export function withCheckedStateNames<T>(read: () => T): T {
  const previous = checksStateNames
  checksStateNames = true
  try {
    return read()
  } finally {
    checksStateNames = previous
  }
}

/**
 * A handle to the actor at an address. It stays valid when the actor restarts. It belongs to the cluster that returned
 * it, but follows a later fork while that is under test.
 */
export class ActorHandle<M extends AnyActorLogic = AnyStateMachine> {
  /** The XState machine that the actor runs. For other logic, a chart of its status. */
  readonly machine: M extends AnyStateMachine ? M : AnyStateMachine
  readonly #getSystem: () => ActorSystem
  readonly #locate: (system: ActorSystem) => Address
  readonly #lastSeen = new WeakMap<ActorSystem, ActorSnapshot | undefined>()
  readonly #firstSeen: ActorSnapshot | undefined
  /** Observers run before the system stores the new snapshot. */
  #notifying: ActorSnapshot | undefined

  /**
   * @param locate Returns the current address, which changes for a handle that follows a leader.
   * @internal
   */
  constructor(system: ActorSystem, machine: M, locate: (system: ActorSystem) => Address) {
    this.machine = getStatechart(machine) as this['machine']
    this.#getSystem = system.lineage.createResolver()
    this.#locate = locate
    this.#firstSeen = system.snapshot(locate(system))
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
  get host(): string {
    return getAddressHost(this.id)
  }

  /**
   * Returns an XState snapshot with `value`, `context`, `matches` and `hasTag`. While no actor is running, `status` is
   * `'stopped'`, no state matches, and `context` is the last one that this handle saw.
   */
  getSnapshot(): HandleSnapshot<M> {
    const snapshot = this.#toMachineSnapshot(this.#notifying ?? this.#system.snapshot(this.id))
    return checksStateNames && isMachineSnapshot(snapshot) ? withCheckedMatches(snapshot) : snapshot
  }

  /** Calls the observer after each event that the actor handles. It completes when the actor reaches a final state. */
  subscribe(observer: Observer<HandleSnapshot<M>> | ((snapshot: HandleSnapshot<M>) => void)): Subscription {
    const { next, complete } = toObserver(observer)
    if ((this.getSnapshot() as AnyMachineSnapshot).status === 'done') {
      complete?.()
      return { unsubscribe: () => undefined }
    }
    const subscription = this.#observe((after) => {
      const snapshot = this.#toMachineSnapshot(after)
      next?.(snapshot)
      if ((snapshot as AnyMachineSnapshot).status !== 'done') return
      subscription.unsubscribe()
      complete?.()
    })
    return subscription
  }

  /** Makes `from(handle)` of RxJS work, as for an XState actor. */
  declare [Symbol.observable]: () => Subscribable<HandleSnapshot<M>>
  static {
    Object.defineProperty(ActorHandle.prototype, Symbol.observable ?? '@@observable', {
      value(this: ActorHandle) {
        return this
      },
    })
  }

  /** Listens for events from the `emit` action, or for all with `'*'`. The `log` action emits `xstate.log`. */
  on(type: string, listener: (event: AnyEventObject) => void): Subscription {
    return this.#observe((after) => {
      if (!isXStateSnapshot(after)) return
      for (const event of after.emitted) if (type === '*' || event.type === type) listener(event)
    })
  }

  /**
   * Queues an event, as a recorded operation. The actor handles it when virtual time advances, for example with
   * `cluster.run('10ms')`.
   *
   * @throws {TypeError} When the event has no type.
   * @throws {Error} When the actor is not running.
   */
  send(event: EventFromLogic<M>): void {
    if (typeof event?.type !== 'string') throw new TypeError("send takes an event object, such as { type: 'toggle' }")
    if (this.#system.snapshot(this.id) === undefined)
      throw new Error(`cannot send "${event.type}": ${this.id} is not running`)
    this.#system.send(this.id, freezePayload(toActorReferences(event)))
  }

  /** The active promise, callback and observable actors of this actor and its descendants, with or without a stub. */
  get pending(): readonly PendingActor[] {
    return listPendingActors(this.#system, this.id)
  }

  /**
   * Resolves a pending promise with `output`, or completes an observable. Like `send`, this is a recorded operation that
   * takes effect when virtual time advances.
   *
   * @param name The actor's name in `setup`, its `id`, its `systemId` or its address.
   * @throws {Error} Unless exactly one pending actor has the name.
   * @throws {TypeError} When that kind of actor cannot end in this way.
   */
  resolve<Name extends string>(name: Name, ...output: ResolveArguments<M, Name>): void
  resolve(name: string, output?: unknown): void {
    const { address, kind } = findPendingActor(this.#system, this.id, name)
    if (kind === 'callback') throw new TypeError(`resolve: "${name}" is a callback, which has no result; use emit`)
    if (kind !== 'promise' && output !== undefined)
      throw new TypeError(`resolve: "${name}" is an observable, which completes without an output; use emit`)
    this.#sendToStub(address, { type: RESOLVE, value: output })
  }

  /** Fails a pending promise, callback or observable with `error`. See `resolve`. */
  reject(name: string, error: unknown): void {
    this.#sendToStub(findPendingActor(this.#system, this.id, name).address, createRejectEvent(error))
  }

  /** Makes an observable emit a value, or a callback or event observable send an event to its parent. See `resolve`. */
  emit(name: string, value: unknown): void {
    const { address, kind } = findPendingActor(this.#system, this.id, name)
    if (kind === 'promise') throw new TypeError(`emit: "${name}" is a promise; use resolve or reject`)
    if (kind !== 'observable' && !isEventObject(value))
      throw new TypeError(`emit: "${name}" sends events, such as { type: 'tick' }`)
    this.#sendToStub(address, { type: EMIT, value })
  }

  #sendToStub(address: Address, event: AnyEventObject): void {
    this.#system.send(address, freezePayload(toActorReferences(event)))
  }

  toJSON(): { readonly id: string; readonly machine: string } {
    return { id: this.id, machine: this.machine.id }
  }

  #observe(listener: (after: ActorSnapshot) => void): Subscription {
    const system = this.#system
    const role = this.id.slice(0, this.id.indexOf('/') + 1)
    return {
      unsubscribe: system.observe(({ to }, { after }) => {
        if (after === undefined || !to.startsWith(role) || to !== this.#locate(system)) return
        this.#notifying = after
        try {
          withSynchronousErrors(() => listener(after))
        } finally {
          this.#notifying = undefined
        }
      }),
    }
  }

  #toMachineSnapshot(snapshot: ActorSnapshot | undefined): HandleSnapshot<M> {
    const system = this.#system
    const lastSeen = snapshot ?? system.finalSnapshot(this.id) ?? this.#lastSeen.get(system) ?? this.#firstSeen
    this.#lastSeen.set(system, lastSeen)
    if (isXStateSnapshot(snapshot)) {
      const { context, children } = snapshot.xstate
      const bound = mapActorReferences(
        { ...('context' in snapshot.xstate && { context }), ...(children && { children }) },
        (reference) =>
          findActorHandle(this.#system, reference.actorAddress) ??
          // The reference to a process is named after its address, and stays valid while the process is down.
          handlesBySystem.get(this.#system)?.get(reference.id) ??
          reference,
      )
      return { ...snapshot.xstate, ...bound } as HandleSnapshot<M>
    }
    const resolved = this.machine.resolveState({ value: snapshot?.value ?? {}, context: lastSeen?.context ?? {} })
    if (snapshot !== undefined) return resolved as HandleSnapshot<M>
    return { ...resolved, status: 'stopped', value: {}, tags: new Set(), can: () => false } as HandleSnapshot<M>
  }
}

/** A user's actor has one handle in each system, so that tests can compare handles with `===`. */
const handlesBySystem = new WeakMap<ActorSystem, Map<Address, ActorHandle>>()

/** Returns a handle if an actor is running at the address. */
export function findActorHandle(system: ActorSystem, address: Address): ActorHandle | undefined {
  const machine = system.internals.actors.get(address)?.incarnation.logic.machine
  if (machine === undefined) return undefined
  const handles = handlesBySystem.get(system) ?? new Map<Address, ActorHandle>()
  const known = handles.get(address)
  if (known?.machine === machine) return known
  const handle = new ActorHandle(system, machine, () => address)
  if (isXStateSnapshot(system.snapshot(address))) handlesBySystem.set(system, handles.set(address, handle))
  return handle
}
