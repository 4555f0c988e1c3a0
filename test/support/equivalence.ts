/**
 * Compares the compiled machine with XState along random walks. States, contexts, effects and errors must match
 * XState's pure transition function. Some walks also run a real XState actor with a fake clock.
 */

import { isDeepStrictEqual } from 'node:util'
import { expect } from 'vitest'
import { type AnyMachineSnapshot, type AnyStateMachine, createActor, type EventObject } from 'xstate'
import {
  currentEventDeliveryMetadata,
  deriveRandom,
  type Effect,
  type EmittedEffects,
  type EventDeliveryMetadata,
} from '#actor-model/contract'
import {
  type CompiledMachine,
  type CompiledSnapshot,
  type CompiledStepResult,
  compileMachine,
} from '#runtime/actor-system/engines/compile/compile'
import {
  startInterpretedMachine,
  stepInterpretedMachine,
  type TransitionListener,
} from '#runtime/actor-system/engines/interpreter'
import { listStateNodes } from '#runtime/actor-system/statechart/coverage'
import { type CoverageReport, MachineCoverage } from './machine-coverage.ts'

export interface MachineSamples {
  readonly inputs: readonly unknown[]
  readonly events: readonly EventObject[]
  /** Recorded inputs and events of real actors. The first walks replay them before continuing randomly. */
  readonly histories?: readonly ActorHistory[]
}
export interface ActorHistory {
  readonly input: unknown
  readonly events: readonly EventObject[]
}

export interface EquivalenceOptions {
  /** The number of random walks. Every second one also runs an XState actor. Default 40. */
  readonly walks?: number
  /** The number of random events per walk. Default 50. */
  readonly steps?: number
  readonly seed?: number
  /** Returns the delivery metadata for an event. Omitted fields get generated values. */
  readonly getDelivery?: (event: EventObject) => Partial<EventDeliveryMetadata>
}

export interface EquivalenceResult {
  readonly steps: number
  /** The states and transitions that the walks covered. */
  readonly covered: CoverageReport
}

/** Runs the walks and throws at the first difference, reporting the events that led to it. */
export function assertCompiledMatchesXState(
  machine: AnyStateMachine,
  samples: MachineSamples,
  options: EquivalenceOptions = {},
): EquivalenceResult {
  const { walks = 40, steps = 50 } = options
  const coverage = new MachineCoverage()
  const events = [...samples.events, ...listTimerEvents(machine)]
  let stepCount = 0
  for (let i = 0; i < walks; i++) {
    const walk = new Walk(machine, i % 2 === 0, deriveRandom(options.seed ?? 1, machine.id, i), options.getDelivery)
    const history = samples.histories?.[i]
    walk.begin(
      history === undefined ? pick(samples.inputs, walk.draw('input')) : history.input,
      coverage.recordTransition,
    )
    if (walk.isActive) coverage.start(walk.snapshot)
    for (const event of history?.events ?? []) {
      if (!walk.isActive) break
      walk.on(event)
      stepCount++
    }
    // Each walk starts with a different event, so that every event is also tried in the initial state.
    for (let at = 0; at < steps && walk.isActive && events.length > 0; at++) {
      walk.on(at === 0 ? pick(events, i) : pick(events, walk.draw('event', at)))
      stepCount++
    }
  }
  return { steps: stepCount, covered: coverage.report(machine) }
}

/** Lists the events of all `after` timers of a machine. */
function listTimerEvents(machine: AnyStateMachine): EventObject[] {
  const types = listStateNodes(machine).flatMap(({ transitions }) => [...transitions.keys()])
  return types.filter((type) => type.startsWith('xstate.after.')).map((type) => ({ type }))
}

const pick = <T>(list: readonly T[], number: number): T => list[number % list.length] as T

type Outcome<S> = { readonly step: S; readonly error?: undefined } | { readonly error: string }

class Walk {
  private listener: TransitionListener | undefined
  private readonly machine: AnyStateMachine
  private readonly compiled: CompiledMachine
  private readonly seed: number
  private readonly getDelivery: EquivalenceOptions['getDelivery']
  private readonly interpreter: Interpreter | undefined
  private readonly events: EventObject[] = []
  private reference: AnyMachineSnapshot | undefined
  private compiledSnapshot: CompiledSnapshot | undefined
  private at = Date.UTC(2026, 0)

  constructor(
    machine: AnyStateMachine,
    interpreted: boolean,
    seed: number,
    getDelivery: EquivalenceOptions['getDelivery'],
  ) {
    this.machine = machine
    this.compiled = compileMachine(machine)
    this.seed = seed
    this.getDelivery = getDelivery
    this.interpreter = interpreted ? new Interpreter() : undefined
  }

  get snapshot(): AnyMachineSnapshot {
    return this.reference as AnyMachineSnapshot
  }
  get isActive(): boolean {
    return this.reference?.status === 'active'
  }

  draw(...labels: readonly (string | number)[]): number {
    return deriveRandom(this.seed, ...labels)
  }

  begin(input: unknown, listener: TransitionListener): void {
    this.listener = listener
    this.setDelivery({ type: 'xstate.init' })
    const expected = captureOutcome(() => startInterpretedMachine(this.machine, input, this.listener))
    const actual = captureOutcome(() => this.compiled.start(input))
    if (this.compare(expected, actual)) this.interpreter?.begin(this.machine, input, this.unwrap(actual))
  }

  on(event: EventObject): void {
    this.events.push(event)
    this.setDelivery(event)
    const expected = captureOutcome(() => stepInterpretedMachine(this.machine, this.snapshot, event, this.listener))
    const actual = captureOutcome(() => this.compiled.step(this.compiledSnapshot as CompiledSnapshot, event))
    if (this.compare(expected, actual)) this.interpreter?.on(event, this.unwrap(actual))
  }

  private setDelivery(event: EventObject): void {
    const [elapsed, call, channel] = [
      this.draw('at', this.events.length),
      this.draw('call', this.events.length),
      this.events.length,
    ]
    this.at += elapsed % 3_600_000
    const baseDelivery = { self: `${this.machine.id}/host`, at: this.at, from: 'someone/elsewhere', seed: this.seed }
    Object.assign(
      currentEventDeliveryMetadata,
      baseDelivery,
      { call: call % 3, channel: `line ${channel % 2}`, disk: undefined },
      this.getDelivery?.(event),
    )
  }

  private unwrap(actual: Outcome<CompiledStepResult>): CompiledStepResult {
    return (actual as { readonly step: CompiledStepResult }).step
  }

  /** Compares two outcomes and advances the walk. If both threw, the walk stays in its state and this returns false. */
  private compare(
    expected: Outcome<ReturnType<typeof stepInterpretedMachine>>,
    actual: Outcome<CompiledStepResult>,
  ): boolean {
    const location = (): string => `${this.machine.id} after ${JSON.stringify(this.events.slice(-12), abbreviateViews)}`
    if (expected.error?.startsWith('Infinite loop') && actual.error?.includes('infinite loop')) return false
    if (expected.error !== undefined || actual.error !== undefined) {
      // XState wraps a guard's error message with its location.
      expect(expected.error ?? 'XState threw nothing', location()).toContain(actual.error ?? 'nothing was thrown')
      return false
    }
    const compiledResult = actual.step
    const { snapshot, effects } = expected.step
    assertSame(compiledResult.snapshot.value, snapshot.value, () => `${location()}: the state`)
    assertSame(compiledResult.snapshot.status, snapshot.status, () => `${location()}: the status`)
    assertSame(compiledResult.snapshot.context, snapshot.context, () => `${location()}: the context`)
    assertSame(compiledResult.effects, effects, () => `${location()}: the effects`)
    this.reference = snapshot
    this.compiledSnapshot = compiledResult.snapshot
    return true
  }
}

function captureOutcome<S>(step: () => S): Outcome<S> {
  try {
    return { step: step() }
  } catch (error) {
    return { error: error instanceof Error ? error.message : String(error) }
  }
}

function assertSame(actual: unknown, expected: unknown, describe: () => string): void {
  if (isDeepStrictEqual(actual, expected)) return
  expect(actual, describe()).toStrictEqual(expected)
  throw new Error(`${describe()} is not the same`)
}

/** A JSON replacer that abbreviates a large object to its `view` field. */
const abbreviateViews = (_: string, value: unknown): unknown =>
  typeof value === 'object' && value !== null && 'view' in value && typeof value.view === 'string' ? value.view : value

/** Runs a real XState actor alongside the walk, with timers that fire only on demand. */
class Interpreter {
  private actor: ReturnType<typeof createActor> | undefined
  private readonly waiting = new Map<object, { readonly afterMs: number; readonly fire: () => void }>()
  private readonly keys = new Map<string, object>()
  private recorded: (Effect | { readonly set: object })[] = []

  begin(machine: AnyStateMachine, input: unknown, expected: CompiledStepResult): void {
    this.actor = createActor(machine as AnyStateMachine, { input, clock: this.clock } as never)
    this.actor.on('effects' as never, ((emitted: EmittedEffects) => this.recorded.push(...emitted.effects)) as never)
    this.actor.subscribe({ error: () => undefined })
    this.compare(() => this.actor?.start(), expected)
  }

  on(event: EventObject, expected: CompiledStepResult): void {
    const timer = this.keys.get(event.type)
    const waiting = timer === undefined ? undefined : this.waiting.get(timer)
    // An active timer fires through the clock. An inactive timer's event is sent like any other event.
    this.compare(() => (waiting === undefined ? this.actor?.send(event) : this.fireTimer(timer as object)), expected)
  }

  private fireTimer(timer: object): void {
    const waiting = this.waiting.get(timer)
    this.waiting.delete(timer)
    waiting?.fire()
  }

  private readonly clock = {
    setTimeout: (fire: () => void, afterMs: number) => {
      const set = {}
      this.waiting.set(set, { afterMs, fire })
      this.recorded.push({ set })
      return set
    },
    clearTimeout: (cleared: object) => {
      this.waiting.delete(cleared)
    },
  }

  private compare(run: () => void, { snapshot, effects }: CompiledStepResult): void {
    this.recorded = []
    run()
    const actor = this.actor as ReturnType<typeof createActor>
    const actual = actor.getSnapshot() as AnyMachineSnapshot
    assertSame(actual.status, snapshot.status, () => "the interpreter's status")
    assertSame(actual.value, snapshot.value, () => "the interpreter's state")
    assertSame(actual.context, snapshot.context, () => "the interpreter's context")
    const expected = effects.filter(({ do: kind }) => kind !== 'cancel')
    assertSame(this.resolveTimers(expected), expected, () => "the interpreter's effects")
    this.checkCancelledTimers(effects)
  }

  /** Returns the recorded effects, giving each timer the key of the expected effect at the same index. */
  private resolveTimers(expected: readonly Effect[]): unknown[] {
    const recorded = this.recorded.filter((effect) => 'set' in effect || effect.do !== 'cancel')
    return recorded.map((effect, i) => {
      if (!('set' in effect)) return effect
      const timerEffect = expected[i]
      if (timerEffect?.do !== 'setTimer') return effect
      this.keys.set(timerEffect.key, effect.set)
      const { afterMs } = this.waiting.get(effect.set) ?? { afterMs: timerEffect.afterMs }
      return { ...timerEffect, afterMs }
    })
  }

  /** Asserts that the timers which the compiled step cancelled, and did not set again, are also cancelled in XState. */
  private checkCancelledTimers(effects: readonly Effect[]): void {
    const set = new Set<string>()
    for (const effect of effects) {
      if (effect.do === 'setTimer') set.add(effect.key)
      if (effect.do === 'cancel') set.delete(effect.key)
    }
    for (const effect of effects) {
      if (effect.do !== 'cancel' || set.has(effect.key)) continue
      const timer = this.keys.get(effect.key)
      expect(timer !== undefined && this.waiting.has(timer), `the timer ${effect.key} was not cancelled`).toBe(false)
      this.keys.delete(effect.key)
    }
  }
}
