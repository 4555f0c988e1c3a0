/**
 * A harness for unit tests of one machine: start it, send it events, and inspect its state, context and effects.
 * Transitions are recorded per test file for `expectFullCoverage`.
 */

import { expect, test } from 'vitest'
import type { AnyMachineSnapshot, AnyStateMachine, EventObject } from 'xstate'
import {
  currentEventDeliveryMetadata,
  type Effect,
  type EventDeliveryMetadata,
  hashString,
} from '#actor-model/contract'
import { resolveFeatures } from '#api/versions/features'
import { startInterpretedMachine, stepInterpretedMachine } from '#runtime/actor-system/engines/interpreter'
import { formatStateValue } from '#runtime/actor-system/statechart/state-value'
import { RECORDED_RELEASE } from '#test/reference/recorded-release'
import { MachineCoverage } from './machine-coverage.ts'

let coverage = new MachineCoverage()
/** Resets coverage before each test file, because Vitest workers reuse modules across files. */
export function resetMachineCoverage(): void {
  coverage = new MachineCoverage()
}

type DeliveryOverrides = Partial<Omit<EventDeliveryMetadata, 'self'>>
type ContextOf<M extends AnyStateMachine> = ReturnType<M['getInitialSnapshot']>['context']

/** An immutable view of a machine after a step. Sending an event returns a new harness. */
export interface MachineHarness<C> {
  /** The state path, such as `leading.idle`. Parallel states are separated by commas. */
  readonly state: string
  readonly context: C
  readonly done: boolean
  /** The effects of the last step. */
  readonly effects: readonly Effect[]
  /** Returns the effects of the last step that have one type, such as `'send'`. */
  effectsOfType<D extends Effect['do']>(type: D): readonly Extract<Effect, { do: D }>[]
  /** Sends one event. Unless overridden, `at`, `from` and `seed` keep their previous values. */
  on<E extends EventObject>(event: E, overrides?: DeliveryOverrides): MachineHarness<C>
  /** Fires the `after` timer with this delay name. Throws if no active state has it. */
  after(delay: string, overrides?: DeliveryOverrides): MachineHarness<C>
}

/**
 * Starts a machine in a test harness. The clock defaults to one day after the Unix epoch, and `environment` to the
 * features of the release that most recordings are from.
 */
export function startMachine<M extends AnyStateMachine>(
  machine: M,
  input: unknown,
  self = `${machine.id}/host`,
  overrides: DeliveryOverrides = {},
): MachineHarness<ContextOf<M>> {
  const stepDelivery = {
    self,
    at: 86_400_000,
    skewMs: 0,
    from: '',
    seed: hashString(self),
    call: 0,
    channel: '',
    disk: undefined,
    environment: resolveFeatures(RECORDED_RELEASE),
    ...overrides,
  }
  return runStep(machine, () => startInterpretedMachine(machine, input, coverage.recordTransition), stepDelivery)
}

interface StepDelivery extends EventDeliveryMetadata {}

function runStep<C>(
  machine: AnyStateMachine,
  run: () => ReturnType<typeof startInterpretedMachine>,
  stepDelivery: StepDelivery,
): MachineHarness<C> {
  Object.assign(currentEventDeliveryMetadata, stepDelivery)
  const { snapshot, effects } = run()
  coverage.start(snapshot)
  return createHarness(machine, snapshot, effects, stepDelivery)
}

function createHarness<C>(
  machine: AnyStateMachine,
  snapshot: AnyMachineSnapshot,
  effects: readonly Effect[],
  stepDelivery: StepDelivery,
) {
  const on = <E extends EventObject>(event: E, overrides: DeliveryOverrides = {}): MachineHarness<C> =>
    runStep(machine, () => stepInterpretedMachine(machine, snapshot, event, coverage.recordTransition), {
      ...stepDelivery,
      call: 0,
      channel: '',
      disk: undefined,
      ...overrides,
    })
  return {
    state: formatStateValue(snapshot.value),
    context: snapshot.context as C,
    done: snapshot.status === 'done',
    effects,
    effectsOfType: <D extends Effect['do']>(type: D) =>
      effects.filter((effect): effect is Extract<Effect, { do: D }> => effect.do === type),
    on,
    after: (delay: string, overrides: DeliveryOverrides = {}) =>
      on({ type: findTimerEventType(snapshot, delay) }, overrides),
  }
}

function findTimerEventType(snapshot: AnyMachineSnapshot, delay: string): string {
  const timers = snapshot._nodes.flatMap((node) => [...node.transitions.keys()])
  const timer = timers.find((type) => type.startsWith(`xstate.after.${delay}.`))
  if (timer === undefined) throw new Error(`no timer "${delay}" is set in ${formatStateValue(snapshot.value)}`)
  return timer
}

/** Adds a test that the preceding tests in the file covered every state and transition of the machine. */
export function expectFullCoverage(machine: AnyStateMachine): void {
  test(`every state and transition of ${machine.id} is taken`, ({ task }) => {
    const covered = coverage.report(machine)
    Object.assign(task.meta, { chart: machine.id, covered })
    expect(covered.missing).toEqual([])
  })
}
