/**
 * Computes one step of an ordinary XState machine, such as one that a test has spawned.
 *
 * XState computes the transition. An `XStateStep` takes the place of XState's class `Actor`, whose methods it follows.
 * Whatever the machine would do to other actors or to its clock becomes an effect, in the same order:
 *
 *     sendTo(child, event)         send(address, event)
 *     after: { 1000: 'next' }      setTimer(key, 1000, event)
 *     invoke: { src: machine }     spawn(address, machineId, input)
 *
 * An instance serves one step. The first step is `initialize(input).start()`, and each later one is `process(event)`.
 * Both return the next snapshot and the effects. Meanwhile, XState calls back the methods from `execute` on, through
 * the scope that `createActorScope` builds.
 *
 * The imported `delivery` changes with each step: it has the time, the sender and the seed of the step in progress. A
 * note is an effect that only records a fact for tests and reports, under a topic and a key.
 */

import type {
  AnyActorLogic,
  AnyActorScope,
  AnyEventObject,
  AnyMachineSnapshot,
  AnyStateMachine,
  EventObject,
} from 'xstate'
import { isAssertionError } from '#actor-model/base/assertion'
import {
  type Address,
  cancelTimer,
  currentEventDeliveryMetadata as delivery,
  deriveRandom,
  type Effect,
  type EventDeliveryMetadata,
  send,
  setTimer,
  spawn,
  stop,
} from '#actor-model/contract'
import { ActorUsageError } from '#actor-model/options/usage-error'
import { withEventDeliveryMetadata } from '#actor-model/with-delivery'
import {
  type AnnouncedChild,
  createActorScope,
  type ExecutableAction,
  getAsyncKind,
  replaceChild,
  type ScopeHost,
  setParent,
  type XStateMicrostep,
} from '../../statechart/xstate-internals.ts'
import { rejectOtherXStateVersion } from '../../statechart/xstate-version.ts'
import { assertMicrostepLimit } from '../interpreter.ts'
import type { StepEnvironment } from '../logic.ts'
import { refuseAtAnyTime } from '../reentry.ts'
import { findLogicKind, getStatechart, isMachine } from './actor-kind.ts'
import { ActorReference, getAddress, type ReferenceResolver, withReferenceResolver } from './actor-reference.ts'
import { refuseAsyncAction, refuseIfMutation, refuseMissingStub, refuseOverlappingTimer } from './refusals.ts'
import { isClock, type SimulatedGlobals, withSimulatedGlobals } from './simulated-globals.ts'
import {
  type ActorIdentity,
  ChildInput,
  DELAYED_SEND,
  STOP_EVENT,
  toParentEvent,
  type XStateActorSnapshot,
  type XStateStepResult,
} from './snapshot.ts'
import { assertStubFits, isThenable, StubLogic, USED_STUB_TOPIC } from './stub.ts'
import type { SteppingMember, TreeView } from './tree-view.ts'
import { listActorNames } from './validate.ts'

/** The topic of the notes that say which actors depend on the clock or on randomness. */
export const READ_GLOBAL_TOPIC = 'read-global'

const fatalErrors = new WeakSet<Error>()

/** Throws an error that no `onError` receives, so that it crashes the process as an exception of the root would. */
export function throwFatalError(error: Error): never {
  fatalErrors.add(error)
  throw error
}

/** Returns the ID by which a machine can be spawned. */
type RegisterMachine = (environment: StepEnvironment, machine: AnyStateMachine) => string

/** What a step takes over from the actor's previous snapshot. */
export type StepOrigin = Pick<XStateActorSnapshot, 'identity'> & Partial<XStateActorSnapshot>

interface UnstartedChild {
  readonly step: XStateStep
  readonly input: unknown
  readonly metadata: EventDeliveryMetadata
}

export class XStateStep implements ScopeHost<ActorReference>, ReferenceResolver, SteppingMember {
  readonly machine: AnyStateMachine
  readonly identity: ActorIdentity
  phase: SteppingMember['phase'] = 'created'
  /** The actor's own snapshot. As in XState, the new one is visible only to deferred actions. */
  xstate: AnyMachineSnapshot | undefined
  children: readonly ActorIdentity[]
  private childCount: number
  private lastError: XStateActorSnapshot['lastError']
  private readonly tree: TreeView
  private readonly register: RegisterMachine
  private readonly scope: AnyActorScope
  private readonly globals: SimulatedGlobals
  private readonly effects: Effect[] = []
  private readonly emitted: EventObject[] = []
  private readonly transitions: object[] = []
  private readonly microsteps: XStateMicrostep[] = []
  private readonly deferred: (() => void)[] = []
  private readonly unstartedChildren = new Map<Address, UnstartedChild>()
  private timerKeys: Set<string> | undefined

  /** @param machine The actor's statechart, which it runs unless its identity has other logic. */
  constructor(machine: AnyStateMachine, origin: StepOrigin, tree: TreeView, register: RegisterMachine) {
    this.machine = machine
    this.identity = origin.identity
    this.xstate = origin.xstate
    this.children = origin.children ?? []
    this.childCount = origin.childCount ?? 0
    this.lastError = origin.lastError
    this.tree = tree
    this.register = register
    this.scope = createActorScope(this)
    this.globals = {
      owner: this.address,
      clockMs: delivery.at,
      elapsedMs: tree.environment.now ?? 0,
      seed: delivery.seed,
      drawCount: origin.drawCount ?? 0,
      reads: [],
    }
    tree.stepping.set(this.address, this)
  }

  get self(): ActorReference {
    return this.identity.self
  }
  get system(): object {
    return this.scope.system
  }
  private get address(): Address {
    return this.identity.self.actorAddress
  }
  private get logic(): AnyActorLogic {
    return this.identity.logic ?? this.machine
  }

  /** Computes the initial snapshot, and those of the children. No action runs before `start`. */
  initialize(input: unknown): this {
    this.run(() => {
      this.xstate = this.logic.getInitialSnapshot(this.scope, input)
    })
    return this
  }

  /** Starts the children, and then runs the initial actions. */
  start(): XStateStepResult {
    const { logic } = this
    const xstate = this.xstate as AnyMachineSnapshot
    if (logic instanceof StubLogic) {
      if (!this.identity.stubs?.has(logic.name)) refuseMissingStub(this.identity, logic.kind, this.tree.rootMachine)
      this.effects.push({ do: 'note', topic: USED_STUB_TOPIC, key: logic.name, value: {} })
    }
    this.phase = 'running'
    if (xstate.status !== 'error')
      this.run(() => {
        if (xstate.status === 'active') logic.start?.(xstate, this.scope)
        for (const action of this.deferred) action()
      })
    this.notifyParent()
    return this.finish()
  }

  /** Computes the transition for one event. */
  process(event: EventObject): XStateStepResult {
    const before = this.xstate
    this.recordChildOutcome(event)
    this.phase = 'running'
    this.run(() => {
      this.xstate = this.logic.transition(before, event, this.scope)
      for (const action of this.deferred) action()
    })
    // A stub, which replaces a promise, callback or observable, has nothing to report if it has ignored the event.
    const isIdleStub = this.logic instanceof StubLogic && this.xstate === before
    if (event.type === STOP_EVENT) this.effects.push(stop(this.address))
    else if (!isIdleStub) this.notifyParent()
    return this.finish()
  }

  /** Remembers the last error of a child, and whether that child has succeeded since. */
  private recordChildOutcome(event: AnyEventObject): void {
    const { lastError } = this
    if (lastError !== undefined && event.type === `xstate.done.actor.${lastError.childId}`)
      this.lastError = { ...lastError, hasSucceededSince: true }
    if (!event.type.startsWith('xstate.error.actor.')) return
    const { actorId: childId, error } = event
    const childName = this.children.find(({ self }) => self.id === childId)?.names.at(-1) ?? childId
    this.lastError = { childId, childName, error, atMs: this.globals.elapsedMs, hasSucceededSince: false }
  }

  /** Runs the user's code. An exception gives a child the status `error`, and crashes the process of a root. */
  private run(code: () => void): void {
    try {
      withSimulatedGlobals(this.globals, () => withReferenceResolver(this, code))
    } catch (error) {
      const empty = this.identity.logic === undefined ? { value: {}, children: {} } : {}
      this.xstate = { ...empty, ...this.xstate, status: 'error', error } as AnyMachineSnapshot
    }
    if (this.xstate?.status !== 'error') return
    const { error } = this.xstate
    refuseIfMutation(this.address, error)
    const bypassesParent =
      error instanceof ActorUsageError || isAssertionError(error) || fatalErrors.has(error as Error)
    if (this.identity.parent === undefined || bypassesParent) throw error
  }

  /** Sends the parent the event that the new snapshot calls for, if any, such as `xstate.done.actor.ID`. */
  private notifyParent(): void {
    const { parent } = this.identity
    const event = toParentEvent(this.identity, this.xstate as AnyMachineSnapshot)
    if (parent !== undefined && event !== undefined) this.send(parent.actorAddress, event)
  }

  /** Builds the step's result, whose snapshot wraps XState's own. */
  private finish(): XStateStepResult {
    this.phase = 'finished'
    const { identity, effects, emitted, transitions, microsteps, childCount, children } = this
    const xstate = this.xstate as AnyMachineSnapshot
    let { value, context } = xstate
    if (identity.logic !== undefined) {
      // Logic without a machine, such as a stub, is shown by a chart with the states `active`, `done` and `error`. That
      // chart has no state `stopped`.
      const { status, ...fields } = xstate
      value = status === 'stopped' ? 'active' : status
      context = fields
      transitions.push(...(this.machine.states.active?.transitions.get(status) ?? []))
    }
    const { reads, drawCount } = this.globals
    // The note comes first, because tree-effects.ts recognizes the event for the parent as the last effect. One read is
    // enough to show that the actor depends on the clock or on randomness.
    if (reads.length > 0)
      effects.unshift({ do: 'note', topic: READ_GLOBAL_TOPIC, key: `${identity.root} reads ${reads[0]}`, value: {} })
    // The actor system removes an actor whose status is `done`. A retained one must stay, so that its output can be
    // read. Its true status is in `xstate`.
    const status = identity.retained ? 'active' : xstate.status
    const { lastError } = this
    const snapshot = { value, context, status, xstate, identity, emitted, childCount, drawCount, children, lastError }
    return { snapshot: snapshot satisfies XStateActorSnapshot, effects, transitions, microsteps }
  }

  /** Runs an action that XState has resolved. Before `start`, the action is only queued. */
  execute(action: ExecutableAction): void {
    if (this.phase === 'created') return this.defer(() => this.execute(action))
    const { type, info, params, exec } = action
    if (type === 'xstate.stopChild') {
      if (params) this.stopChild(params as ActorReference)
      return
    }
    if (type.startsWith('xstate.')) exec?.(info, params)
    else if (exec !== undefined) this.callAction(action)
  }

  /** Calls one of the user's own actions, and notes whether it returns a promise or depends on the clock. */
  private callAction({ type, info, params, exec }: ExecutableAction): void {
    if (Object.prototype.toString.call(exec) === '[object AsyncFunction]') refuseAsyncAction(this.address, type)
    const { reads } = this.globals
    const readCount = reads.length
    const effectCount = this.effects.length
    // The proxy notices whether the action asks for `self` or `system`, through which it could send an event.
    let takesActor = false
    const args = new Proxy(info as object, {
      get(target, key) {
        takesActor ||= key === 'self' || key === 'system'
        return Reflect.get(target, key)
      },
    })
    if (isThenable(exec?.(args, params))) this.effects.push(noteAssumption('async-action', this.identity.root, type))
    // `exploreStateSpace` tries only one value of the clock, so it cannot pass if an actor depends on the clock. An
    // action that cannot send, such as one that logs, affects nothing, so its reads of the clock are dropped from
    // `reads`.
    const maySend = takesActor || this.effects.length > effectCount
    if (!maySend) reads.push(...reads.splice(readCount).filter((name) => !isClock(name)))
  }

  defer(action: () => void): void {
    this.deferred.push(action)
  }

  recordMicrostep(microstep: XStateMicrostep): void {
    this.microsteps.push(microstep)
    this.transitions.push(...microstep.transitions)
    assertMicrostepLimit(this.microsteps.length, this.machine)
  }

  log(values: unknown[]): void {
    this.emit({ type: 'xstate.log', values })
  }

  emit(event: AnyEventObject): void {
    // The simulator's own actions and actor logic, such as `runKubectl`, pass on their effects as this event.
    if (event.type === 'effects') this.effects.push(...event.effects)
    else this.emitted.push(event)
  }

  send(to: Address, event: EventObject): void {
    this.tree.noteSend(to)
    this.effects.push(send(to, event))
  }

  relay(to: ActorReference, event: EventObject): void {
    this.send(getAddress(to), event)
  }

  getSnapshot(address: Address): unknown {
    return this.tree.readSnapshot(this.address, address)
  }

  findNotes(): StepEnvironment['notes'] {
    return this.tree.environment.notes
  }

  findActor(name: string): ActorReference | undefined {
    return this.tree.findActor(name)
  }

  rejectSystemMethod(name: string): never {
    refuseAtAnyTime(
      `${this.address} called system.${name}, but the simulation takes the place of XState's system. Use system.get or system.getAll.`,
    )
  }

  listActors(): Record<string, ActorReference> {
    return Object.fromEntries(this.tree.listRegisteredActors())
  }

  /** Sets a timer for an `after`, or for an event with a `delay`. */
  schedule(to: ActorReference, event: EventObject, delayMs: number, id: string | undefined): void {
    const keys = this.getTimerKeys()
    const key = id ?? findUnusedTimerKey(keys)
    if (keys.has(key) && !key.startsWith('xstate.after.')) refuseOverlappingTimer(this.address, key)
    keys.add(key)
    // A timer fires only at its own actor, which then passes a delayed event on to another receiver.
    const due = to === this.self ? event : { type: DELAYED_SEND, to: getAddress(to), event }
    this.effects.push(setTimer(key, delayMs, due))
  }

  cancel(id: string): void {
    this.getTimerKeys().delete(id)
    this.effects.push(cancelTimer(id))
  }

  private getTimerKeys(): Set<string> {
    this.timerKeys ??= new Set(this.tree.environment.actors.get(this.address)?.timers.map(({ key }) => key))
    return this.timerKeys
  }

  /** XState calls this first for every child, so `createChild` can use `childCount` in the address. */
  nameChild(): string {
    return `x:${++this.childCount}`
  }

  /**
   * Gives a child that XState has just created an address, and computes its initial snapshot. `startChild` spawns it.
   */
  createChild(actor: AnnouncedChild): void {
    const { id, src, logic } = actor
    rejectOtherXStateVersion(logic, `${this.address}: the spawned actor`)
    const { input, systemId, syncSnapshot } = actor.options
    if (systemId && this.tree.listRegisteredActors().has(systemId))
      throw new Error(`Actor with system ID '${systemId}' already exists.`)
    const { self: parent, root, stubs } = this.identity
    // The names are the child's ID, its `systemId` and its name in `setup`, as far as it has them, in that order.
    const names = listActorNames({ id, systemId, src })
    const label = findLogicKind(logic) === undefined ? id : names.at(-1)
    // The counter keeps the events for a stopped child from reaching its successor.
    const address = `${this.address}/${label}-${this.childCount}`
    const self = setParent(replaceChild(actor, new ActorReference(id, address)), parent)
    const identity = withActorLogic({ self, parent, root, systemId, syncSnapshot, retained: true, names, stubs }, logic)
    this.children = [...this.children, identity]
    const seed = deriveRandom(delivery.seed, address)
    const metadata = { ...delivery, self: address, from: this.address, seed, call: 0, channel: '', disk: undefined }
    const step = withEventDeliveryMetadata(metadata, () =>
      new XStateStep(getStatechart(logic), { identity }, this.tree, this.register).initialize(input),
    )
    this.unstartedChildren.set(address, { step, input, metadata })
  }

  /** XState may ask twice, and may ask for a child that has been stopped. */
  startChild(address: Address): void {
    const child = this.unstartedChildren.get(address)
    if (child === undefined) return
    this.unstartedChildren.delete(address)
    const { step, input, metadata } = child
    const firstStep = withEventDeliveryMetadata(metadata, () => step.start())
    const machineId = this.register(this.tree.environment, step.machine)
    this.effects.push(spawn(address, machineId, new ChildInput(input, firstStep)))
  }

  private stopChild(reference: ActorReference): void {
    const address = getAddress(reference)
    const child = this.tree.findMember(address)?.identity
    if (child === undefined) return
    if (child.parent !== this.self)
      throw new Error(`Cannot stop child actor ${reference.id} of ${this.self.id} because it is not a child`)
    this.children = this.children.filter((other) => other !== child)
    // The child of a state that is left at once never starts.
    if (this.unstartedChildren.delete(address)) return
    const effect = child.logic instanceof StubLogic ? stop(address) : send(address, { type: STOP_EVENT })
    this.defer(() => this.effects.push(effect))
  }
}

/** Keys are used again, because a rising number would make each round of a loop a new state of a search. */
function findUnusedTimerKey(keys: ReadonlySet<string>): string {
  let number = 1
  while (keys.has(`xstate.timer.${number}`)) number++
  return `xstate.timer.${number}`
}

/** Adds the logic that an actor runs: a stub in place of a promise, callback or observable. */
export function withActorLogic(identity: ActorIdentity, logic: AnyActorLogic): ActorIdentity {
  const kind = getAsyncKind(logic)
  if (kind === undefined) return isMachine(logic) ? identity : { ...identity, logic }
  const { names, stubs } = identity
  const name = names.find((candidate) => stubs?.has(candidate)) ?? (names.at(-1) as string)
  const stub = stubs?.get(name)
  if (stub !== undefined) assertStubFits(name, stub, kind)
  return { ...identity, logic: new StubLogic(name, kind, stub) }
}

export const noteAssumption = (feature: string, root: Address, field: string, detail?: string): Effect => ({
  do: 'note',
  topic: feature,
  key: `${root} ${field}`,
  value: { feature, object: `Actor/${root}`, field, ...(detail && { detail }) },
})
