/**
 * Everything that this project knows about XState's private fields. No other module names one, and a test tries each
 * function of this module on the oldest and the newest supported version of XState.
 */
import type {
  AnyActorLogic,
  AnyActorScope,
  AnyEventObject,
  AnyMachineSnapshot,
  AnyStateNode,
  AnyTransitionDefinition,
  EventObject,
} from 'xstate'
import type { SortedMap } from '#actor-model/base/sorted-map'
import { tryCall } from '#actor-model/base/try-call'
import type { TakenMicrostep } from './taken-microstep.ts'

/** Reads `_nodes`. The public `value` names the active states, but resolving it at each step would be slow. */
export const getActiveStates = (snapshot: AnyMachineSnapshot): AnyStateNode[] => snapshot._nodes

/**
 * Copies a snapshot so that `__unsafe_getAllOwnEventDescriptors` lists exactly `types`. That function reads `ownEvents`
 * through `flatMap`. The elements of the list must remain the machine's own, because XState compares them by identity.
 */
export function withOwnEvents(snapshot: AnyMachineSnapshot, types: readonly string[]): AnyMachineSnapshot {
  const states = getActiveStates(snapshot)
  const flatMap = (read: (state: AnyStateNode) => unknown): unknown[] =>
    states.map((state): AnyStateNode => Object.create(state, { ownEvents: { value: types } })).flatMap(read)
  return { ...snapshot, _nodes: Object.defineProperty([...states], 'flatMap', { value: flatMap }) }
}

interface MicrostepTransitions {
  readonly _transitions: AnyTransitionDefinition[]
}

/** Reads `_transitions` of the inspection event `@xstate.microstep`. Nothing else says which transitions were taken. */
export const getTakenTransitions = (microstep: MicrostepTransitions): AnyTransitionDefinition[] =>
  microstep._transitions

/** Returns that field for an inspection event of our own. */
export const toMicrostepTransitions = (transitions: readonly object[]): MicrostepTransitions => ({
  _transitions: [...transitions] as AnyTransitionDefinition[],
})

/** Sets `_parent`, which `sendParent` and Stately's inspector read. It is not enumerable, so JSON has no cycle. */
export const setParent = <Actor extends object>(actor: Actor, parent: object | undefined): Actor =>
  Object.defineProperty(actor, '_parent', { value: parent })

/** Sends to `_parent`, as XState's own callback logic does. Logic without a machine has no `sendParent`. */
export const sendToParent = ({ self }: AnyActorScope, event: EventObject): void => self._parent?.send(event)

/** Evaluates one guard through `next` of a state that has only this guard. The public `can` leaves out `always`. */
export function evaluateGuard(guard: unknown, snapshot: AnyMachineSnapshot, event: EventObject): boolean {
  const transitions = new Map([[event.type, [{ guard, actions: [] }]]])
  const state = Object.create(snapshot.machine.root, { transitions: { value: transitions } })
  return state.next(snapshot, event) !== undefined
}

/** The kinds of actor that wait for something outside simulated time. A stub runs in their place. */
export type AsyncActorKind = 'promise' | 'callback' | 'observable' | 'event-observable'

/**
 * Returns undefined for logic that runs as it is: a machine, `fromTransition` or custom logic. XState does not label its
 * logic, so the kind follows from `_subscription` in the initial snapshot, and from the internal events that change that
 * snapshot. The user's function is not called.
 */
export function getAsyncKind(logic: AnyActorLogic): AsyncActorKind | undefined {
  if (logic.start === undefined || typeof logic.config !== 'function') return undefined
  const scope = { self: {} } as never
  const initial = tryCall(() => logic.getInitialSnapshot(scope, undefined))
  if (initial === undefined || !('input' in initial)) return undefined
  const probe = (type: string) => tryCall(() => logic.transition(initial, { type, data: true }, scope))
  if ('_subscription' in initial) return probe('xstate.observable.next')?.context ? 'observable' : 'event-observable'
  return probe('xstate.promise.resolve')?.status === 'done' ? 'promise' : 'callback'
}

/** A child whose constructor is running. XState has no hook for creating children, but it announces each one. */
export interface AnnouncedChild {
  readonly id: string
  readonly src: unknown
  readonly logic: AnyActorLogic
  readonly options: { readonly input?: unknown; readonly systemId?: string; readonly syncSnapshot?: boolean }
}

/** The members that XState's constructor still uses after the announcement, to compute the initial snapshot. */
export class ChildReplacement {
  /** @internal */
  _initState(): void {}
  /** @internal */
  get _snapshot() {
    return { status: 'active' }
  }
}

/** Turns an announced child into a copy of `replacement`, so that its parent's snapshot holds no live actor. */
export function replaceChild<T extends ChildReplacement>(child: AnnouncedChild, replacement: T): T {
  for (const key of Object.keys(child)) Reflect.deleteProperty(child, key)
  return Object.assign(Object.setPrototypeOf(child, Object.getPrototypeOf(replacement)), replacement)
}

/** An action that XState has resolved, and now hands to the scope's `actionExecutor`. */
export interface ExecutableAction {
  readonly type: string
  readonly info: unknown
  readonly params: unknown
  readonly exec?: (info: unknown, params: unknown) => unknown
}

export type XStateMicrostep = TakenMicrostep & { readonly snapshot: AnyMachineSnapshot }

/** What XState can ask of an actor and its system during a step. A missing method does nothing. */
export interface ScopeHost<Reference> {
  readonly self: { readonly id: string; readonly sessionId: string }
  execute(action: ExecutableAction): void
  recordMicrostep(microstep: XStateMicrostep): void
  /** Returns the id of a child that was given none. XState calls this first, for every child. */
  nameChild(): string
  createChild?(child: AnnouncedChild): void
  findActor?(systemId: string): Reference | undefined
  listActors?(): Record<string, Reference>
  /** Returns what `findNotes` gives to the logic. XState itself never asks for it. */
  findNotes?(): Notes | undefined
  /** Called for the public methods of the system that are not imitated. */
  rejectSystemMethod?(name: string): never
  relay?(to: Reference, event: EventObject): void
  schedule?(to: Reference, event: EventObject, delayMs: number, id: string | undefined): void
  cancel?(id: string): void
  log?(values: unknown[]): void
  /** Keeps an action until the new snapshot is complete. */
  defer?(action: () => void): void
  emit?(event: AnyEventObject): void
}

interface Inspection {
  readonly type: string
  readonly actorRef: AnnouncedChild
  readonly event: EventObject
  readonly snapshot: AnyMachineSnapshot
  readonly _transitions: TakenMicrostep['transitions']
}

const ignore = (): undefined => undefined

type Notes = SortedMap<SortedMap<object>>
const FIND_NOTES = Symbol('findNotes')

/** Returns the notes of the actor system in which a logic is taking a step, or undefined if XState itself runs it. */
export const findNotes = ({ system }: AnyActorScope): Notes | undefined =>
  (system as { [FIND_NOTES]?(): Notes | undefined })[FIND_NOTES]?.()

/**
 * Imitates the scope that an XState actor passes to its logic. The public `transition` function uses an inert scope,
 * which has no parent, no other actors and no microsteps. The caller must make `host.self.system` the scope's system.
 */
export function createActorScope<Reference>(host: ScopeHost<Reference>): AnyActorScope {
  const system = {
    get: (systemId: string) => host.findActor?.(systemId),
    getAll: () => host.listActors?.() ?? {},
    [FIND_NOTES]: () => host.findNotes?.(),
    getSnapshot: () => host.rejectSystemMethod?.('getSnapshot'),
    inspect: () => host.rejectSystemMethod?.('inspect'),
    scheduler: {
      schedule: (_from: Reference, to: Reference, event: EventObject, delayMs: number, id: string | undefined) =>
        host.schedule?.(to, event, delayMs, id),
      cancel: (_from: Reference, id: string) => host.cancel?.(id),
    },
    // A child's constructor takes its session ID from here.
    _bookId: () => host.nameChild(),
    // It also registers its `systemId` through these two. The host knows that name from the announcement.
    _set: ignore,
    _unregister: ignore,
    // `sendTo`, `sendParent` and `forwardTo` end here.
    _relay: (_from: Reference, to: Reference, event: EventObject) => host.relay?.(to, event),
    // This is the only report of new children and of microsteps.
    _sendInspectionEvent({ type, actorRef, event, snapshot, _transitions }: Inspection): void {
      if (type === '@xstate.actor') host.createChild?.(actorRef)
      if (type === '@xstate.microstep') host.recordMicrostep({ event, transitions: _transitions, snapshot })
    },
  }
  const { self } = host
  const scope = {
    self,
    system,
    id: self.id,
    sessionId: self.sessionId,
    logger: (...values: unknown[]) => host.log?.(values),
    defer: (action: () => void) => host.defer?.(action),
    emit: (event: AnyEventObject) => host.emit?.(event),
    actionExecutor: (action: ExecutableAction) => host.execute(action),
  }
  return scope as unknown as AnyActorScope
}
