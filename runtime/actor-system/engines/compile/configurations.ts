/**
 * A machine's state configurations (active states plus history values) and their transition plans, computed on first
 * use and cached forever. The machine's structure bounds the size of the cache.
 */

import type { AnyStateMachine, AnyStateNode, EventObject } from 'xstate'
import { getChildStates, getStateValue, type StateTransition } from '#actor-model/base/state-nodes'
import { throwUnsupportedXStateFeature } from '../../statechart/unsupported.ts'
import {
  type ActiveStates,
  computeInitialMicrostep,
  computeMicrostep,
  type Microstep,
  removeConflictingTransitions,
} from './microstep.ts'
import { type CompiledImplementations, compileImplementations, type UntypedMachineContext } from './operations.ts'
import type { MicrostepPlan, StateConfiguration, TransitionSelector } from './plan.ts'
import {
  createAlwaysTransitionSelector,
  createEventTransitionSelectors,
  findEnabledTransition,
  selectTransitions,
} from './transition-selection.ts'

export class StateConfigurationCache {
  private readonly machine: AnyStateMachine
  private readonly operations: CompiledImplementations
  private readonly byKey = new Map<string, StateConfiguration>()
  readonly initialPlan: MicrostepPlan

  /** @throws {Error} When the machine uses an unsupported feature. */
  constructor(machine: AnyStateMachine) {
    this.machine = machine
    this.operations = compileImplementations(machine)
    this.initialPlan = this.toPlan(computeInitialMicrostep(machine.root as AnyStateNode))
  }

  /** Evaluates guards and returns the plan for an event, or undefined if no transition is enabled. */
  onEvent(from: StateConfiguration, context: UntypedMachineContext, event: EventObject): MicrostepPlan | undefined {
    const selector = from.on.get(event.type)
    return selector === undefined ? undefined : this.selectPlan(selector, from, context, event)
  }

  /** Evaluates guards and returns the plan for `always` transitions, or undefined if none is enabled. */
  always(from: StateConfiguration, context: UntypedMachineContext, event: EventObject): MicrostepPlan | undefined {
    return from.always === undefined ? undefined : this.selectPlan(from.always, from, context, event)
  }

  private selectPlan(
    selector: TransitionSelector,
    from: StateConfiguration,
    context: UntypedMachineContext,
    event: EventObject,
  ): MicrostepPlan | undefined {
    if (selector.exclusive !== undefined) {
      const candidate = findEnabledTransition(selector.exclusive, context, event)
      if (candidate === undefined) return undefined
      candidate.plan ??= this.plan(from, [candidate.transition])
      return candidate.plan
    }
    const selection = selectTransitions(selector, context, event)
    if (selection === selector.empty) return undefined
    selection.plan ??= this.plan(from, selection.transitions)
    return selection.plan
  }

  private plan(from: StateConfiguration, transitions: readonly StateTransition[]): MicrostepPlan {
    return this.toPlan(computeMicrostep(from, transitions), removeConflictingTransitions(transitions, from))
  }

  private toPlan(
    { actions, to, doneEvents, done, moved }: Microstep,
    transitions: readonly StateTransition[] = [],
  ): MicrostepPlan {
    const operations = this.operations.actions(actions)
    const changes = moved || operations.some(({ kind }) => kind === 'update' || kind === 'updateWithEffects')
    return { transitions, operations, to: this.intern(to), doneEvents, done, changesState: changes }
  }

  private intern(activeStates: ActiveStates): StateConfiguration {
    const key = toConfigurationKey(activeStates)
    const cached = this.byKey.get(key)
    if (cached !== undefined) return cached
    const root = this.machine.root as AnyStateNode
    const partial = activeStates.nodes.find((node) => !isLegallyActive(node, activeStates.nodes))
    if (partial !== undefined)
      throwUnsupportedXStateFeature(
        partial,
        'a state that is active without its regions, or without exactly one child',
        'Target its states explicitly.',
      )
    const configuration: StateConfiguration = {
      nodes: activeStates.nodes,
      history: activeStates.history,
      key,
      value: getStateValue(root, new Set(activeStates.nodes)),
      on: createEventTransitionSelectors(root, activeStates.nodes, this.operations),
      always: createAlwaysTransitionSelector(activeStates.nodes, this.operations),
    }
    this.byKey.set(key, configuration)
    return configuration
  }
}

/**
 * Checks that an active node has an active parent, and all its regions or exactly one child active. XState can violate
 * this when history and parallel states are combined.
 */
function isLegallyActive(node: AnyStateNode, active: readonly AnyStateNode[]): boolean {
  if (node.parent !== undefined && !active.includes(node.parent)) return false
  const activeChildren = getChildStates(node).filter((child) => active.includes(child)).length
  return node.type === 'parallel'
    ? activeChildren === getChildStates(node).length
    : node.type !== 'compound' || activeChildren === 1
}

function toConfigurationKey({ nodes, history }: ActiveStates): string {
  const orders = (list: readonly AnyStateNode[]): string => list.map(({ order }) => order).join('.')
  const historyIds = Object.keys(history).sort()
  return [orders(nodes), ...historyIds.map((id) => `${id}=${orders(history[id] ?? [])}`)].join('|')
}
