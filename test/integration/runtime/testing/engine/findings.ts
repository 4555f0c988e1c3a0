import type { Cluster } from '#runtime/cluster/cluster'
import { parseWarningId } from '#runtime/cluster/config/warnings'
import type { Verdict } from '#runtime/testing/engine/verdict'
import { type RunScenarioOptions, runScenario, type ScenarioBody, scenario } from '#runtime/testing/scenario/scenario'

/** Lists what a verdict has found, as in `['inconclusive: empty-list', 'warning: regression']`. */
export function listFindings({ failures, inconclusive, warnings }: Verdict): string[] {
  return Object.entries({ failed: failures, inconclusive, warning: warnings }).flatMap(([level, diagnostics]) =>
    diagnostics.map(({ id, message }) => `${level}: ${id === undefined ? message : parseWarningId(id).name}`),
  )
}

/** Runs a scenario on a fork of `base`, with short stability windows and no look-ahead. */
export const runOnFork = (base: Cluster, body: ScenarioBody, options: RunScenarioOptions = {}): Verdict =>
  runScenario(scenario('test', {}, body), { cluster: base.fork(), lookAhead: 0, stableFor: '2s', ...options })
