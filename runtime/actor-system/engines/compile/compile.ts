/**
 * Steps machines without XState's interpreter. Exit, transition and entry actions are flattened once per state
 * configuration, so a step is a few loops over arrays. Equivalence tests check that states, contexts and effects match
 * ../interpreter.ts. Unsupported features are rejected with an error.
 */

import type { AnyStateMachine, EventObject, StateValue } from 'xstate'
import { appendEffects, assertEventType, NO_EFFECTS } from '#actor-model/action-results'
import { currentEventDeliveryMetadata, type Effect } from '#actor-model/contract'
import type { TakenMicrostep } from '../../statechart/taken-microstep.ts'
import { formatStateLocation } from '../../statechart/unsupported.ts'
import { MAX_MICROSTEPS } from '../interpreter.ts'
import { StateConfigurationCache } from './configurations.ts'
import type { CompiledAction, MergeContext, UntypedMachineContext } from './operations.ts'
import type { MicrostepPlan, StateConfiguration } from './plan.ts'

export interface CompiledSnapshot {
  readonly value: StateValue
  readonly context: UntypedMachineContext
  readonly status: 'active' | 'done'
  /** Internal, except for `configuration.key`. The key and the context fully determine the machine's state. */
  readonly configuration: StateConfiguration
}
export interface CompiledStepResult {
  readonly snapshot: CompiledSnapshot
  readonly effects: readonly Effect[]
}

const compileCache = new WeakMap<AnyStateMachine, CompiledMachine>()

/**
 * Compiles a machine and caches the result.
 *
 * @throws {Error} When the machine uses an unsupported feature. The message gives its location and an alternative.
 */
export function compileMachine(machine: AnyStateMachine): CompiledMachine {
  let compiled = compileCache.get(machine)
  if (compiled === undefined) {
    compiled = new CompiledMachine(machine)
    compileCache.set(machine, compiled)
  }
  return compiled
}

const NO_EVENTS: readonly EventObject[] = []

export class CompiledMachine {
  readonly machine: AnyStateMachine
  private readonly configurations: StateConfigurationCache
  private readonly context: unknown

  constructor(machine: AnyStateMachine) {
    this.machine = machine
    this.configurations = new StateConfigurationCache(machine)
    this.context = (machine.config as { context?: unknown }).context ?? {}
  }

  /** Computes the initial snapshot and effects. Exceptions from guards, actions and the context factory propagate. */
  start(input: unknown, transitions?: object[], microsteps?: TakenMicrostep[]): CompiledStepResult {
    const { initialPlan } = this.configurations
    const context = (
      typeof this.context === 'function' ? this.context({ input }) : this.context
    ) as UntypedMachineContext
    const event = { type: 'xstate.init', input }
    return this.macrostep(initialPlan.to, initialPlan, context, event, transitions, microsteps)
  }

  /** Applies one event, unless the machine is done. Exceptions from guards and actions propagate. */
  step(
    snapshot: CompiledSnapshot,
    event: EventObject,
    transitions?: object[],
    microsteps?: TakenMicrostep[],
  ): CompiledStepResult {
    if (snapshot.status === 'done') return { snapshot, effects: NO_EFFECTS }
    const { configuration, context } = snapshot
    const plan = this.configurations.onEvent(configuration, context, event)
    if (plan === undefined && configuration.always === undefined) {
      microsteps?.push({ event, transitions: [], snapshot })
      return { snapshot, effects: NO_EFFECTS }
    }
    return this.macrostep(configuration, plan, context, event, transitions, microsteps)
  }

  /** Runs the first plan, then `always` transitions and done events in XState's order until the machine is stable. */
  private macrostep(
    from: StateConfiguration,
    first: MicrostepPlan | undefined,
    before: UntypedMachineContext,
    trigger: EventObject,
    transitions: object[] | undefined,
    microsteps: TakenMicrostep[] | undefined,
  ): CompiledStepResult {
    const { configurations } = this
    let configuration = from
    let event = trigger
    let queue = NO_EVENTS
    let checkAlways = true
    let plan = first
    const effects: Effect[] = []
    let context = before
    for (let count = 0; ; count++) {
      if (plan !== undefined) {
        context = runOperations(plan.operations, context, event, effects)
        configuration = plan.to
        transitions?.push(...plan.transitions)
        if (microsteps !== undefined && plan !== configurations.initialPlan)
          microsteps.push(toTakenMicrostep(event, configuration, context, plan))
        if (plan.doneEvents.length > 0) queue = [...queue, ...plan.doneEvents]
        if (plan.done) return toStepResult(configuration, context, 'done', effects)
      } else microsteps?.push(toTakenMicrostep(event, configuration, context))
      if (count >= MAX_MICROSTEPS) this.throwInfiniteLoop(configuration)
      plan = checkAlways ? configurations.always(configuration, context, event) : undefined
      if (plan !== undefined) {
        checkAlways = plan.changesState
        continue
      }
      if (queue.length === 0) return toStepResult(configuration, context, 'active', effects)
      event = queue[0] as EventObject
      queue = queue.slice(1)
      checkAlways = true
      plan = configurations.onEvent(configuration, context, event)
    }
  }

  private throwInfiniteLoop({ nodes }: StateConfiguration): never {
    const locations = nodes.filter(({ parent }) => parent !== undefined).map(formatStateLocation)
    throw new Error(
      `${locations.at(-1) ?? this.machine.id}: infinite loop of always transitions (more than ${MAX_MICROSTEPS} microsteps). ` +
        'Add a guard that ends the loop, or wait for an event.',
    )
  }
}

const toTakenMicrostep = (
  event: EventObject,
  { value }: StateConfiguration,
  context: UntypedMachineContext,
  plan?: MicrostepPlan,
): TakenMicrostep => ({
  event,
  transitions: plan?.transitions ?? [],
  snapshot: { value, context, status: plan?.done ? 'done' : 'active' },
})

type Status = CompiledSnapshot['status']
const toStepResult = (
  configuration: StateConfiguration,
  context: UntypedMachineContext,
  status: Status,
  effects: readonly Effect[],
): CompiledStepResult => ({
  snapshot: { value: configuration.value, context, status, configuration },
  effects,
})

/** Runs the operations, appends their effects to `requested`, and returns the new context. */
function runOperations(
  operations: readonly CompiledAction[],
  before: UntypedMachineContext,
  event: EventObject,
  requested: Effect[],
): UntypedMachineContext {
  let context = before
  for (const operation of operations) {
    switch (operation.kind) {
      case 'update':
        assertEventType(operation.on, event)
        context = applyChange(context, operation.run(context, event, currentEventDeliveryMetadata), operation.merge)
        break
      case 'effect':
        assertEventType(operation.on, event)
        appendEffects(requested, operation.run(context, event, currentEventDeliveryMetadata))
        break
      case 'updateWithEffects': {
        assertEventType(operation.on, event)
        const [change, effects] = operation.run(context, event, currentEventDeliveryMetadata)
        context = applyChange(context, change, operation.merge)
        appendEffects(requested, effects)
        break
      }
      case 'setTimer': {
        const { key, ms, event: timer } = operation
        const afterMs = typeof ms === 'number' ? ms : ms(context, event, currentEventDeliveryMetadata)
        requested.push({ do: 'setTimer', key, afterMs, event: timer })
        break
      }
      case 'cancel':
        requested.push(operation.effect)
    }
  }
  return context
}

/** An empty change returns the same object, so that observers can compare contexts by reference. */
function applyChange(
  context: UntypedMachineContext,
  change: UntypedMachineContext,
  merge: MergeContext,
): UntypedMachineContext {
  return change === context || isEmpty(change) ? context : merge(context, change)
}

/** Unlike `Object.keys`, this allocates no list. */
function isEmpty(change: UntypedMachineContext): boolean {
  for (const _ in change) return false
  return true
}
