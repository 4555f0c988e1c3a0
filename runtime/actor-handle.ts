/** XState-style access to one actor from outside the simulation. */

import type { Subscribable } from 'rxjs'
import type {
  AnyEventObject,
  AnyMachineSnapshot,
  AnyStateMachine,
  EventFromLogic,
  Observer,
  SnapshotFrom,
  Subscription,
} from 'xstate'
import { toObserver } from 'xstate'
import type { ActorSystem } from './actor-system.ts'
import { type Address, getAddressHost } from './contract.ts'
import type { ActorSnapshot } from './logic.ts'
import { withSynchronousErrors } from './observable.ts'
import { mapActorReferences, toActorReferences } from './xstate/actor-reference.ts'
import { isXStateSnapshot } from './xstate/step.ts'

/** The snapshot type of a machine. If the machine is unknown, any state can be matched. */
export type HandleSnapshot<M extends AnyStateMachine> = AnyStateMachine extends M ? AnyMachineSnapshot : SnapshotFrom<M>

/** A handle to the actor at an address. It stays valid when the actor restarts, and belongs to one fork. */
export class ActorHandle<M extends AnyStateMachine = AnyStateMachine> {
  /** The XState machine that the actor runs. */
  readonly machine: M
  readonly #system: ActorSystem
  readonly #locate: () => Address
  #lastSeen: ActorSnapshot | undefined
  /** Observers run before the system stores the new snapshot. */
  #notifying: ActorSnapshot | undefined

  /**
   * @param locate Returns the current address, which changes for a handle that follows a leader.
   * @internal
   */
  constructor(system: ActorSystem, machine: M, locate: () => Address) {
    this.machine = machine
    this.#system = system
    this.#locate = locate
    this.#lastSeen = system.snapshot(locate())
  }

  /** The actor's address: `role/host` or `role/host/path`. */
  get id(): Address {
    return this.#locate()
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
    return this.#toMachineSnapshot(this.#notifying ?? this.#system.snapshot(this.id))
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
    this.#system.send(this.id, toActorReferences(event))
  }

  toJSON(): { readonly id: string; readonly machine: string } {
    return { id: this.id, machine: this.machine.id }
  }

  #observe(listener: (after: ActorSnapshot) => void): Subscription {
    const role = this.id.slice(0, this.id.indexOf('/') + 1)
    return {
      unsubscribe: this.#system.observe(({ to }, { after }) => {
        if (after === undefined || !to.startsWith(role) || to !== this.id) return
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
    this.#lastSeen = snapshot ?? this.#lastSeen
    if (isXStateSnapshot(snapshot)) {
      const { context, children } = snapshot.xstate
      const bound = mapActorReferences(
        { context, children },
        (reference) => findActorHandle(this.#system, reference.actorAddress) ?? reference,
      )
      return { ...snapshot.xstate, ...bound } as HandleSnapshot<M>
    }
    const resolved = this.machine.resolveState({ value: snapshot?.value ?? {}, context: this.#lastSeen?.context ?? {} })
    if (snapshot !== undefined) return resolved as HandleSnapshot<M>
    return { ...resolved, status: 'stopped', value: {}, tags: new Set(), can: () => false } as HandleSnapshot<M>
  }
}

/** Returns a handle if an actor is running at the address. */
export function findActorHandle(system: ActorSystem, address: Address): ActorHandle | undefined {
  const machine = system.internals.actors.get(address)?.incarnation.logic.machine
  return machine && new ActorHandle(system, machine, () => address)
}
