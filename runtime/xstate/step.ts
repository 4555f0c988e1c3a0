/**
 * One step of an ordinary XState machine. XState computes the transition, and everything that it would do to other
 * actors or to its clock becomes an effect.
 */

import type { AnyActorLogic, AnyEventObject, AnyMachineSnapshot, AnyStateMachine, EventObject } from 'xstate'
import { type Address, cancelTimer, type Effect, send, setTimer, spawn, stop } from '../contract.ts'
import { assertMicrostepLimit } from '../interpreter.ts'
import type { ActorSnapshot, StepEnvironment } from '../logic.ts'
import type { TakenMicrostep } from '../taken-microstep.ts'
import { getAsyncKind, getStatechart } from './actor-kind.ts'
import {
  ActorReference,
  getAddressReference,
  type ReferenceResolver,
  withReferenceResolver,
} from './actor-reference.ts'
import { type ActorStubs, assertStubFits, isThenable, StubLogic, USED_STUB_TOPIC } from './stub.ts'
import { type ActorNaming, listActorNames } from './validate.ts'

/** An actor's place in its tree of invoked and spawned actors. */
export interface ActorIdentity {
  readonly self: ActorReference
  readonly root: Address
  readonly parent?: ActorReference
  readonly systemId?: string | undefined
  readonly syncSnapshot?: boolean | undefined
  /** Keeps a finished actor in the system, so that its output can be read. */
  readonly retained: boolean
  /** The names by which a stub or a handle selects the actor. */
  readonly names: readonly string[]
  /** The stubs of the whole tree. */
  readonly stubs?: ActorStubs | undefined
  /** What the actor runs, unless that is a machine. */
  readonly logic?: AnyActorLogic | undefined
}
/** The input of a child's spawn effect. */
export interface ChildInput {
  readonly childIdentity: ActorIdentity
  readonly input: unknown
}
export interface XStateActorSnapshot extends ActorSnapshot {
  readonly xstate: AnyMachineSnapshot
  readonly identity: ActorIdentity
  /** The number of names generated for children and timers. */
  readonly nameCount: number
  /** The children that the actor has started and not stopped. */
  readonly children: readonly ActorIdentity[]
  /** The events that the last step emitted. */
  readonly emitted: readonly EventObject[]
}

export const isXStateSnapshot = (snapshot: ActorSnapshot | undefined): snapshot is XStateActorSnapshot =>
  snapshot !== undefined && 'xstate' in snapshot

/** The timer event of a delayed `sendTo`. */
export const DELAYED_SEND = 'xstate.delayedSend'
export const STOP_EVENT = 'xstate.stop'

interface NewActor extends ActorNaming {
  readonly id: string
  readonly logic: AnyActorLogic
  readonly options: Pick<ActorIdentity, 'systemId' | 'syncSnapshot'> & { readonly input?: unknown }
}
interface ExecutableAction {
  readonly type: string
  readonly info: unknown
  readonly params: unknown
  readonly exec?: (info: unknown, params: unknown) => unknown
}
interface InspectionEvent {
  readonly type: string
  readonly actorRef: NewActor
  readonly snapshot: AnyMachineSnapshot
  readonly event: EventObject
  readonly _transitions: TakenMicrostep['transitions']
}
type RegisterMachine = (machine: AnyStateMachine) => string

/** What a step takes over from the actor's previous snapshot. */
export type StepOrigin = Pick<XStateActorSnapshot, 'identity'> & Partial<XStateActorSnapshot>

export class XStateStep implements ReferenceResolver {
  readonly effects: Effect[] = []
  readonly emitted: EventObject[] = []
  readonly transitions: object[] = []
  readonly microsteps: TakenMicrostep[] = []
  readonly system = this.createSystem()
  readonly identity: ActorIdentity
  nameCount: number
  children: readonly ActorIdentity[]
  /** The actor's own snapshot. As in XState, the new one is visible to deferred actions. */
  private snapshot: AnyMachineSnapshot | undefined
  private readonly environment: StepEnvironment
  private readonly register: RegisterMachine
  private readonly deferred: (() => void)[] = []
  /** The children spawned by this step, which are not running yet. */
  private readonly newChildren = new Map<Address, ChildInput & { readonly logic: AnyActorLogic }>()

  constructor(origin: StepOrigin, environment: StepEnvironment, register: RegisterMachine) {
    this.identity = origin.identity
    this.nameCount = origin.nameCount ?? 0
    this.children = origin.children ?? []
    this.snapshot = origin.xstate
    this.environment = environment
    this.register = register
  }

  /** Calls `compute` with an XState actor scope, and then the actions that it deferred. */
  run(compute: (scope: never) => AnyMachineSnapshot): AnyMachineSnapshot {
    const snapshot = this.compute(compute)
    if (snapshot.status === 'error') throw snapshot.error
    this.snapshot = snapshot
    withReferenceResolver(this, () => {
      for (const action of this.deferred) action()
    })
    return snapshot
  }

  private compute(compute: (scope: never) => AnyMachineSnapshot): AnyMachineSnapshot {
    return withReferenceResolver(this, () => compute(this.createScope() as never))
  }

  send(to: Address, event: AnyEventObject): void {
    this.effects.push(send(to, event))
  }

  getSnapshot(address: Address): unknown {
    if (address === this.identity.self.actorAddress) return this.snapshot
    const child = this.newChildren.get(address)
    if (child !== undefined) {
      const step = new XStateStep({ identity: child.childIdentity }, this.environment, this.register)
      return step.compute((scope) => child.logic.getInitialSnapshot(scope, child.input))
    }
    const actor = this.environment.actors.get(address)
    if (actor === undefined) return { status: 'stopped' }
    const { snapshot, incarnation } = actor
    return isXStateSnapshot(snapshot) ? snapshot.xstate : incarnation.logic.machine.resolveState(snapshot as never)
  }

  private createScope() {
    const { self } = this.identity
    return {
      self,
      system: this.system,
      id: self.id,
      sessionId: self.actorAddress,
      logger: (...values: unknown[]) => this.emitted.push({ type: 'xstate.log', values } as EventObject),
      defer: (action: () => void) => this.deferred.push(action),
      emit: (event: AnyEventObject) =>
        event.type === 'effects' ? this.effects.push(...event.effects) : this.emitted.push(event),
      actionExecutor: (action: ExecutableAction) =>
        // XState executes the actions of the initial state once the actor has a snapshot.
        this.snapshot === undefined ? this.deferred.push(() => this.execute(action)) : this.execute(action),
    }
  }

  private createSystem() {
    return {
      get: (name: string) => this.listRegisteredActors().get(name) ?? this.findOutsideTree(name),
      getAll: () => Object.fromEntries(this.listRegisteredActors()),
      _set: () => undefined,
      _bookId: () => `x:${++this.nameCount}`,
      _relay: (_: unknown, to: ActorReference, event: EventObject) => this.send(getAddress(to), event),
      _sendInspectionEvent: (event: InspectionEvent) => {
        if (event.type === '@xstate.actor') this.spawnChild(event.actorRef)
        if (event.type === '@xstate.microstep') this.recordMicrostep(event)
      },
      scheduler: {
        schedule: (from: ActorReference, to: ActorReference, event: EventObject, delayMs: number, id?: string) => {
          const due = from === to ? event : { type: DELAYED_SEND, to: getAddress(to), event }
          this.effects.push(setTimer(id ?? `xstate.timer.${++this.nameCount}`, delayMs, due))
        },
        cancel: (_: unknown, id: string) => this.effects.push(cancelTimer(id)),
      },
    }
  }

  private recordMicrostep({ event, snapshot, _transitions: transitions }: InspectionEvent): void {
    this.microsteps.push({ event, transitions, snapshot })
    this.transitions.push(...transitions)
    assertMicrostepLimit(this.microsteps.length, snapshot.machine)
  }

  private execute({ type, info, params, exec }: ExecutableAction): void {
    if (type === 'xstate.stopChild') {
      if (params instanceof ActorReference) this.stopChild(params)
      return
    }
    const isAsync = Object.prototype.toString.call(exec) === '[object AsyncFunction]'
    if (isAsync || isThenable(exec?.(info, params)))
      this.effects.push(noteAssumption('async-action', this.identity.root, type))
  }

  private stopChild(reference: ActorReference): void {
    const address = reference.actorAddress
    const child = this.children.find(({ self }) => self.actorAddress === address)
    this.children = this.children.filter((other) => other !== child)
    // A stub must emit nothing more. Any other child first handles the events that were sent to it.
    const effect = child?.logic instanceof StubLogic ? stop(address) : send(address, { type: STOP_EVENT })
    this.deferred.push(() => this.effects.push(effect))
  }

  private spawnChild(actor: NewActor): void {
    const { id, src, logic, options } = actor
    const { self: parent, root, stubs } = this.identity
    const { input, systemId, syncSnapshot } = options
    const names = listActorNames({ id, systemId, src })
    const label = getAsyncKind(logic) === undefined ? id : names.at(-1)
    // The counter keeps the events of a stopped child apart from those of its successor.
    const address = `${parent.actorAddress}/${label}-${this.nameCount}`
    const self = Object.defineProperty(ActorReference.replace(actor, address), '_parent', { value: parent })
    const place = { self, parent, root, systemId, syncSnapshot, retained: true, names, stubs }
    const childIdentity = withActorLogic(place, logic)
    this.children = [...this.children, childIdentity]
    this.newChildren.set(address, { input, childIdentity, logic: childIdentity.logic ?? logic })
    this.effects.push(spawn(address, this.register(getStatechart(logic)), { input, childIdentity }))
  }

  /** Maps each `systemId` in this actor's tree to its actor, including one that is about to start. */
  private listRegisteredActors(): Map<string, ActorReference> {
    const registered = new Map<string, ActorReference>()
    const visit = ({ self, systemId }: ActorIdentity): void => {
      const snapshot = this.getActorSnapshot(self.actorAddress)
      if (snapshot !== undefined && snapshot.xstate.status !== 'active') return
      if (systemId !== undefined) registered.set(systemId, self)
      const isSelf = self.actorAddress === this.identity.self.actorAddress
      for (const child of isSelf ? this.children : (snapshot?.children ?? [])) visit(child)
    }
    visit(this.getActorSnapshot(this.identity.root)?.identity ?? this.identity)
    return registered
  }

  private findOutsideTree(name: string): ActorReference | undefined {
    const address = this.environment.options?.systemIds?.get(name) ?? name
    if (!address.includes('/')) return undefined
    return findOwnReference(this.environment, address) ?? getAddressReference(address)
  }

  private getActorSnapshot(address: Address): XStateActorSnapshot | undefined {
    const snapshot = this.environment.actors.get(address)?.snapshot
    return isXStateSnapshot(snapshot) ? snapshot : undefined
  }
}

/** Returns the `self` of a running actor. For a child, this is also the object that its parent holds. */
export function findOwnReference(
  environment: StepEnvironment | undefined,
  address: Address,
): ActorReference | undefined {
  const snapshot = environment?.actors.get(address)?.snapshot
  return isXStateSnapshot(snapshot) ? snapshot.identity.self : undefined
}

/** Adds the logic that an actor runs: a stub in place of a promise, callback or observable. */
export function withActorLogic(identity: ActorIdentity, logic: AnyActorLogic): ActorIdentity {
  const kind = getAsyncKind(logic)
  if (kind === undefined) return getStatechart(logic) === logic ? identity : { ...identity, logic }
  const { names, stubs } = identity
  const name = names.find((candidate) => stubs?.has(candidate)) ?? (names.at(-1) as string)
  const stub = stubs?.get(name)
  if (stub !== undefined) assertStubFits(name, stub, kind)
  return { ...identity, logic: new StubLogic(name, kind, stub) }
}

/** Records that a starting actor uses its stub, or that it has none. */
export function noteStubUse({ logic, stubs, root }: ActorIdentity): Effect[] {
  if (!(logic instanceof StubLogic)) return []
  const { name, kind } = logic
  if (stubs?.has(name)) return [{ do: 'note', topic: USED_STUB_TOPIC, key: name, value: {} }]
  return [noteAssumption('pending-actor', root, name, kind)]
}

export const noteAssumption = (feature: string, root: Address, field: string, detail?: string): Effect => ({
  do: 'note',
  topic: feature,
  key: `${root} ${field}`,
  value: { feature, object: `Actor/${root}`, field, ...(detail && { detail }) },
})

function getAddress({ id, actorAddress }: ActorReference): Address {
  if (actorAddress !== undefined) return actorAddress
  throw new Error(`The actor "${id}" runs outside the simulation. Start it with cluster.spawn instead of createActor.`)
}
