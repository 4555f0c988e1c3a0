/**
 * Steps a machine with XState itself and returns its effects as data. The compiler in `compile/` is tested against this
 * reference.
 */

import type { AnyMachineSnapshot, AnyStateMachine, EventObject } from 'xstate'
import type { Effect, EmittedEffects } from './contract.ts'
import type { TakenMicrostep } from './taken-microstep.ts'

/**
 * The number of microsteps per event beyond which a machine is assumed to loop forever. XState has no default limit.
 */
export const MAX_MICROSTEPS = 1_000

/**
 * Ends an endless macrostep, which older versions of XState cannot do. A machine's own `maxIterations` takes precedence.
 *
 * @throws {Error} When `count` exceeds the limit.
 */
export function assertMicrostepLimit(count: number, { id, options }: AnyStateMachine): void {
  if (count <= MAX_MICROSTEPS || Number.isFinite(options?.maxIterations)) return
  throw new Error(
    `Infinite loop detected: the machine "${id}" took more than ${MAX_MICROSTEPS} microsteps for one event. ` +
      'Look for a cycle of always transitions or raised events.',
  )
}

export interface InterpretedStepResult {
  readonly snapshot: AnyMachineSnapshot
  readonly effects: readonly Effect[]
}

/**
 * Computes a machine's initial snapshot and effects. Exceptions from guards, actions and the context factory propagate.
 */
export function startInterpretedMachine(
  machine: AnyStateMachine,
  input: unknown,
  listener?: TransitionListener,
  microsteps?: TakenMicrostep[],
): InterpretedStepResult {
  microstepCount = 0
  pendingEffects = []
  transitionListener = listener
  takenMicrosteps = microsteps
  return toStepResult(machine.getInitialSnapshot(scope as never, input as never) as AnyMachineSnapshot)
}

/**
 * Applies one event to a snapshot. A machine that is done ignores events. Exceptions from guards and actions propagate,
 * and the step's effects are discarded.
 */
export function stepInterpretedMachine(
  machine: AnyStateMachine,
  snapshot: AnyMachineSnapshot,
  event: EventObject,
  listener?: TransitionListener,
  microsteps?: TakenMicrostep[],
): InterpretedStepResult {
  if (snapshot.status !== 'active') return { snapshot, effects: NO_EFFECTS }
  microstepCount = 0
  pendingEffects = []
  transitionListener = listener
  takenMicrosteps = microsteps
  return toStepResult(machine.transition(snapshot as never, event as never, scope as never) as AnyMachineSnapshot)
}

/** Receives each transition taken. `transition` is XState's definition object and can be compared by identity. */
export type TransitionListener = (machine: AnyStateMachine, transition: object, entered: AnyMachineSnapshot) => void

/** The listener of the step in progress. Every step replaces it, like `pendingEffects`. */
let transitionListener: TransitionListener | undefined
let takenMicrosteps: TakenMicrostep[] | undefined
const NO_EFFECTS: readonly Effect[] = []
let pendingEffects: Effect[] = []
let microstepCount = 0

function toStepResult(snapshot: AnyMachineSnapshot): InterpretedStepResult {
  if (snapshot.status === 'error') throw snapshot.error
  return { snapshot, effects: pendingEffects.length === 0 ? NO_EFFECTS : pendingEffects }
}

function createThrowingStub(operation: string, advice: string): () => never {
  return () => {
    throw new Error(`A machine may not ${operation}. ${advice} (runtime/contract.ts)`)
  }
}

const rejectSend = createThrowingStub('send to an actor directly', 'Use effect(() => send(address, event)).')
const rejectSpawn = createThrowingStub('spawn or invoke', 'Use effect(() => spawn(address, machine, input)).')
const rejectSchedule = createThrowingStub(
  'schedule',
  'Use `after` in the machine, or effect(() => setTimer(key, ms, event)).',
)

/** A stub of XState's actor system and scope. One instance suffices because steps are never reentrant. */
const system = {
  get: () => undefined,
  _sendInspectionEvent: inspect,
  _relay: rejectSend,
  _bookId: rejectSpawn,
  scheduler: { schedule: rejectSchedule, cancel: rejectSchedule, cancelAll: () => undefined },
}
const scope = {
  self: { id: '', sessionId: '', _parent: undefined, system },
  system,
  id: '',
  sessionId: '',
  logger: () => undefined,
  defer: () => undefined,
  stopChild: rejectSpawn,
  emit: () => undefined,
  actionExecutor: executeAction,
}

interface Microstep {
  readonly type: string
  readonly snapshot: AnyMachineSnapshot
  readonly event: EventObject
  readonly _transitions: TakenMicrostep['transitions']
}

function inspect({ type, event, snapshot, _transitions }: Microstep): void {
  if (type !== '@xstate.microstep') return
  assertMicrostepLimit(++microstepCount, snapshot.machine)
  takenMicrosteps?.push({ event, transitions: _transitions, snapshot })
  for (const transition of _transitions) transitionListener?.(snapshot.machine, transition, snapshot)
}

interface ExecutableAction {
  readonly type: string
  readonly params?: { readonly id: string; readonly sendId: string; readonly delay?: number; readonly event: unknown }
}

function executeAction({ type, params }: ExecutableAction): void {
  if (type === 'xstate.emit') {
    for (const effect of (params as { event: EmittedEffects }).event.effects) pendingEffects.push(effect)
  } else if (type === 'xstate.cancel') {
    pendingEffects.push({ do: 'cancel', key: params?.sendId as string })
  } else if (type !== 'xstate.raise') {
    createThrowingStub(`run the action "${type}"`, 'Use update, effect or updateWithEffects.')()
  } else if (params?.delay !== undefined) {
    pendingEffects.push({ do: 'setTimer', key: params.id, afterMs: params.delay, event: params.event as EventObject })
  }
}
