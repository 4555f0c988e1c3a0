import type { Cluster } from '#runtime/cluster/cluster'
import { parseWarningId } from '#runtime/cluster/config/warnings'
import type { Verdict } from '#runtime/testing/engine/verdict'
import type { ScenarioContext } from '#runtime/testing/scenario/context'
import { type RunScenarioOptions, runScenario, scenario } from '#runtime/testing/scenario/scenario'

/** Lists what a verdict has found, as in `['inconclusive: empty-list', 'warning: regression']`. */
export function listFindings({ failures, inconclusive, warnings }: Verdict): string[] {
  return Object.entries({ failed: failures, inconclusive, warning: warnings }).flatMap(([level, diagnostics]) =>
    diagnostics.map(({ id, message }) => `${level}: ${id === undefined ? message : parseWarningId(id).name}`),
  )
}

/** Unlike a scenario's body, these may be written as a list of calls. */
export type Steps = (t: ScenarioContext) => unknown

/** Runs a scenario on a fork of `base`, with short stability windows and no look-ahead. */
export const runOnFork = (base: Cluster, steps: Steps, options: RunScenarioOptions = {}): Verdict =>
  runScenario(
    scenario('test', {}, (t) => void steps(t)),
    { cluster: base.fork(), lookAhead: 0, stableFor: '2s', ...options },
  )
