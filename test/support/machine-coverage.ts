/** Measures which states and transitions of a machine a test has exercised. */
import type { AnyMachineSnapshot, AnyStateMachine, AnyStateNode, StateValue } from 'xstate'
import {
  formatStatePath,
  listStateNodes,
  listTransitions,
  type TransitionInfo,
} from '#runtime/actor-system/statechart/coverage'

type Transition = NonNullable<AnyStateNode['always']>[number]

export interface CoverageCount {
  readonly taken: number
  readonly total: number
}
export interface CoverageReport {
  readonly states: CoverageCount
  readonly transitions: CoverageCount
  /** The uncovered states and transitions, such as `state running.idle` or `running: on lease.expired #1 → stopped`. */
  readonly missing: readonly string[]
}

/** Collects state and transition coverage from the interpreter (`recordTransition`) or a trace (`recordStep`). */
export class MachineCoverage {
  private readonly seen = new Set<object>()

  readonly recordTransition = (machine: AnyStateMachine, transition: object, entered: AnyMachineSnapshot): void => {
    this.seen.add(machine.root)
    this.seen.add(transition)
    // XState reports a transient initial state only as the source of a transition, never as entered.
    this.markWithAncestors(getSourceState(transition))
    for (const node of entered._nodes) this.seen.add(node)
  }

  /** Marks a traced step as covered: its transitions, their sources and targets, and the resulting states. */
  recordStep(machine: AnyStateMachine, value: StateValue, transitions: readonly object[] = []): void {
    this.markActiveStates(machine.root as AnyStateNode, value)
    for (const transition of transitions) {
      this.seen.add(transition)
      const { source, target = [] } = transition as Transition
      for (const node of [source, ...target]) this.markWithAncestors(node)
    }
  }

  private markActiveStates(node: AnyStateNode, value: StateValue): void {
    this.seen.add(node)
    for (const [key, childValue] of Object.entries(typeof value === 'string' ? { [value]: {} } : value))
      this.markActiveStates(node.states[key] as AnyStateNode, childValue ?? {})
  }

  private markWithAncestors(state: AnyStateNode | undefined): void {
    for (let node = state; node !== undefined; node = node.parent) this.seen.add(node)
  }

  /** Marks the states of an initial snapshot as covered. */
  start(snapshot: AnyMachineSnapshot): void {
    for (const node of snapshot._nodes) this.seen.add(node)
  }

  /** Returns the coverage collected so far for one machine. */
  report(machine: AnyStateMachine): CoverageReport {
    const states = listStateNodes(machine)
    const transitions = states.flatMap(listTransitions)
    const unseen = states.filter((node) => !this.seen.has(node)).map((node) => `state ${formatStatePath(node)}`)
    const untaken = transitions.filter(({ definition }) => !this.seen.has(definition)).map(({ text }) => text)
    return {
      states: { taken: states.length - unseen.length, total: states.length },
      transitions: { taken: transitions.length - untaken.length, total: transitions.length },
      missing: [...unseen, ...untaken],
    }
  }
}

const getSourceState = (transition: object): AnyStateNode | undefined => (transition as Partial<TransitionInfo>).source
