/**
 * `MachineLogic`, the interface through which the actor system runs a statechart. Its `step` takes a snapshot and an
 * event, and returns the next snapshot and the effects, which are data such as "send this message" or "set this timer".
 *
 * This file has the two implementations for the built-in machines: interpreted by XState, or compiled for speed.
 * Equivalence tests check that they agree. xstate/logic.ts has the one for a user's ordinary XState machines.
 */

import type { AnyMachineSnapshot, AnyStateMachine, EventObject, StateValue } from 'xstate'
import type { SortedMap } from '#actor-model/base/sorted-map'
import type { Effect } from '#actor-model/contract'
import type { TakenMicrostep } from '../statechart/taken-microstep.ts'
import type { CallStack } from './call-stack.ts'
import { type CompiledMachine, type CompiledSnapshot, compileMachine } from './compile/compile.ts'
import * as interpreter from './interpreter.ts'
import type { ActorStubs } from './stub-types.ts'

/** An actor's immutable state: its active states, context and XState status. */
export interface ActorSnapshot<Context = unknown> {
  readonly value: StateValue
  readonly context: Context
  readonly status: string
  /** What the machine threw, if `status` is `'error'`. */
  readonly error?: unknown
}
export interface MachineStepResult {
  readonly snapshot: ActorSnapshot
  readonly effects: readonly Effect[]
}
/** The parts of an actor system that a machine with children needs: other actors' snapshots and the registry. */
export interface StepEnvironment {
  /** The processes that a test has spawned with a supervisor, by host. */
  readonly hosts?: ReadonlyMap<string, { readonly supervised?: ReadonlyMap<string, unknown> }>
  readonly actors: ReadonlyMap<
    string,
    {
      readonly snapshot: ActorSnapshot
      readonly incarnation: { readonly logic: MachineLogic }
      readonly timers: readonly { readonly key: string }[]
    }
  >
  /** The simulated time in ms. */
  readonly now?: number
  /** The number of the delivery. */
  readonly count?: number
  /** The notes that operations and steps have recorded, by topic and key. */
  readonly notes?: SortedMap<SortedMap<object>>
  readonly callStacks?: ReadonlyMap<string, CallStack>
  logics: ReadonlyMap<string, MachineLogic>
  readonly options?: { readonly systemIds?: ReadonlyMap<string, string> }
}
/** The pure start and transition functions through which an actor system runs a machine. */
export interface MachineLogic {
  readonly id: string
  readonly machine: AnyStateMachine
  /** Whether the logic can be a parent or child in the sense of XState's `invoke` and `spawn`. */
  readonly supportsChildren?: true
  /** Whether its steps may run the user's code. */
  readonly hasUserCode?: true
  /** The stubs of an actor that is spawned with this logic, and of its descendants. */
  readonly stubs?: ActorStubs | undefined
  /** `start` and `step` append the definitions of the transitions that they take to `transitions`, and likewise `microsteps`. */
  start(
    input: unknown,
    transitions?: object[],
    environment?: StepEnvironment,
    microsteps?: TakenMicrostep[],
  ): MachineStepResult
  step(
    snapshot: ActorSnapshot,
    event: EventObject,
    transitions?: object[],
    environment?: StepEnvironment,
    microsteps?: TakenMicrostep[],
  ): MachineStepResult
  /** Returns whether any state of the machine handles this event type. */
  handles(type: string): boolean
}

/** Runs a machine with XState itself. This is slower than the compiled logic and serves as its reference. */
export const createInterpretedLogic = (machine: AnyStateMachine): MachineLogic => ({
  id: machine.id,
  machine,
  start: (input, transitions, _, microsteps) =>
    interpreter.startInterpretedMachine(machine, input, appendTo(transitions), microsteps),
  step: (snapshot, event, transitions, _, microsteps) =>
    interpreter.stepInterpretedMachine(
      machine,
      snapshot as AnyMachineSnapshot,
      event,
      appendTo(transitions),
      microsteps,
    ),
  handles: createEventTypeMatcher(machine),
})

const appendTo = (transitions: object[] | undefined): interpreter.TransitionListener | undefined =>
  transitions && ((_, transition) => transitions.push(transition))

/** Returns a predicate for the event types that a machine handles. The lookup set is built on first use. */
export function createEventTypeMatcher(machine: AnyStateMachine): (type: string) => boolean {
  let eventTypes: ReadonlySet<string> | undefined
  return (type) => {
    eventTypes ??= new Set<string>(machine.events)
    return eventTypes.has(type)
  }
}

/** Compiles the machine when its first actor starts. `createMachineLogic` checks a user's machine before that. */
export const createCompiledLogic = (machine: AnyStateMachine): MachineLogic => new CompiledLogic(machine)

class CompiledLogic implements MachineLogic {
  readonly id: string
  readonly machine: AnyStateMachine
  readonly handles: MachineLogic['handles']
  private compiledMachine: CompiledMachine | undefined

  constructor(machine: AnyStateMachine) {
    this.id = machine.id
    this.machine = machine
    this.handles = createEventTypeMatcher(machine)
  }

  start(input: unknown, transitions?: object[], _?: StepEnvironment, microsteps?: TakenMicrostep[]): MachineStepResult {
    return this.ensureCompiled().start(input, transitions, microsteps)
  }

  step(
    snapshot: ActorSnapshot,
    event: EventObject,
    transitions?: object[],
    _?: StepEnvironment,
    microsteps?: TakenMicrostep[],
  ): MachineStepResult {
    return this.ensureCompiled().step(snapshot as CompiledSnapshot, event, transitions, microsteps)
  }

  private ensureCompiled(): CompiledMachine {
    this.compiledMachine ??= compileMachine(this.machine)
    return this.compiledMachine
  }
}
