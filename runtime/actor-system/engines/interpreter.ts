/**
 * Steps a machine with XState itself and returns its effects as data. The compiler in `compile/` is tested against this
 * reference.
 */

import type { AnyMachineSnapshot, AnyStateMachine, EventObject } from 'xstate'
import { NO_EFFECTS } from '#actor-model/action-results'
import type { Effect, EmittedEffects } from '#actor-model/contract'
import type { TakenMicrostep } from '../statechart/taken-microstep.ts'
import { createActorScope, type ExecutableAction, type XStateMicrostep } from '../statechart/xstate-internals.ts'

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
let pendingEffects: Effect[] = []
let microstepCount = 0

function toStepResult(snapshot: AnyMachineSnapshot): InterpretedStepResult {
  if (snapshot.status === 'error') throw snapshot.error
  return { snapshot, effects: pendingEffects.length === 0 ? NO_EFFECTS : pendingEffects }
}

function rejectOperation(operation: string, advice: string): never {
  throw new Error(`A machine may not ${operation}. ${advice} (machines/actor-model/contract.ts)`)
}

const self = {
  id: '',
  sessionId: '',
  get system(): object {
    return scope.system
  },
}
/** One scope suffices, because steps are never reentrant. */
const scope = /* @__PURE__ */ createActorScope({
  self,
  execute: executeAction,
  recordMicrostep,
  nameChild: () => rejectOperation('spawn or invoke', 'Use effect(() => spawn(address, machine, input)).'),
})

function recordMicrostep(microstep: XStateMicrostep): void {
  const { snapshot, transitions } = microstep
  assertMicrostepLimit(++microstepCount, snapshot.machine)
  takenMicrosteps?.push(microstep)
  for (const transition of transitions) transitionListener?.(snapshot.machine, transition, snapshot)
}

function executeAction(action: ExecutableAction): void {
  const effects =
    toEffects(action) ?? rejectOperation(`run the action "${action.type}"`, 'Use update, effect or updateWithEffects.')
  for (const effect of effects) pendingEffects.push(effect)
}

/** Returns the effects of XState's `emit`, `cancel` and `raise`, and undefined for any other action. */
export function toEffects({ type, params }: ExecutableAction): readonly Effect[] | undefined {
  if (type === 'xstate.emit') {
    const { event } = params as { event: EmittedEffects }
    return event.type === 'effects' ? event.effects : undefined
  }
  if (type === 'xstate.cancel') return [{ do: 'cancel', key: (params as { sendId: string }).sendId }]
  if (type !== 'xstate.raise') return undefined
  const { id, delay, event } = params as { id?: string; delay?: number; event: EventObject }
  return delay === undefined ? NO_EFFECTS : [{ do: 'setTimer', key: id ?? event.type, afterMs: delay, event }]
}
