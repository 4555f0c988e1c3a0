/** The options and the result of `exploreStateSpace`. */

import type { SimulationFault } from '../faults.ts'
import type { Simulation, SimulationStep } from '../simulation.ts'
import type { Coverage, VerdictFields } from '../verdict.ts'

/**
 * Conditions by name, for `exploreStateSpace`. While a condition runs, the simulation and its handles show the state
 * that is being checked, and the condition must not change it. An exception, or any result other than `true`, is a
 * violation.
 */
export type ExplorationProperties = Readonly<Record<string, (simulation: Simulation) => boolean>>

/** The options of `exploreStateSpace`. */
export interface ExplorationOptions {
  /** Conditions that must be true in every state. */
  readonly always?: ExplorationProperties
  /**
   * Conditions that must be true in every final state, in which no message or timer is left. If some state can never
   * lead to a final state, the result is inconclusive.
   */
  readonly atEnd?: ExplorationProperties
  /** The faults to try between any two steps. Default: none. */
  readonly faults?: readonly SimulationFault[]
  /** The greatest number of faults in one run, counting recoveries such as `heal`. Default 1. */
  readonly maxFaults?: number
  /** The number of states beyond which the search stops as inconclusive. Default 100,000. */
  readonly limit?: number
}

/** A violated property, and a shortest path to the violation for `Simulation.replay`. */
export interface Counterexample {
  readonly property: string
  readonly steps: readonly SimulationStep[]
}

/** What a search covered. It counts as one run, and `faults` is the number of listed faults that it injected. */
export interface ExplorationCoverage extends Coverage {
  /** The number of distinct states that were reached. */
  readonly states: number
  /** The number of steps that were tried. */
  readonly steps: number
  /** The number of states that have no message or timer left. */
  readonly terminalStates: number
}

/**
 * The result of `exploreStateSpace`. The status `'passed'` means that every state was reached, every fault was injected
 * and every condition was checked.
 */
export interface ExplorationResult extends VerdictFields<ExplorationCoverage> {
  /** The result as text: the steps of a failure, or why the search is inconclusive. */
  readonly report: string
  /** Present if the status is `'failed'`. */
  readonly counterexample?: Counterexample
}
