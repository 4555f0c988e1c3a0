/** Runs the convergence test of every controller, with each fault injected at every step. */

import { type Counterexample, formatDiagnostics } from '#runtime/public-api/testing'
import { checkConvergence } from '#test/support/convergence/check-convergence'
import { getConvergenceTest } from '../integration/convergence/fixtures.ts'
import { isKnownFailure } from '../integration/convergence/known-failures.ts'
import { type SoakTotals, ThrottledLogger } from './outcome.ts'

/** @param injectionPoints The number of steps to inject each fault after. Default: all. */
export function checkControllersConverge(
  outcome: SoakTotals,
  names: readonly string[],
  injectionPoints?: number,
): void {
  const logger = new ThrottledLogger()
  for (const name of names) {
    const progress = (description: string): void => logger.log(() => `${name}: ${description}`)
    const verdict = checkConvergence(getConvergenceTest(name), { progress, injectionPoints })
    const { runs, steps } = verdict.coverage
    const unexpected = verdict.failures.filter((failure) => !isKnownFailure(name, failure))
    const failed = countRuns(unexpected) + verdict.inconclusive.length
    outcome.passed += runs - failed
    outcome.failed += failed
    if (failed > 0) console.log(formatDiagnostics({ ...verdict, failures: unexpected }))
    const known = countRuns(verdict.failures) - countRuns(unexpected)
    console.log(
      `${name}: ${runs} runs at ${injectionPoints ?? steps} steps, ${failed} failed${known ? `, ${known} known failures` : ''}`,
    )
  }
}

const countRuns = (failures: readonly Counterexample[]): number => failures.reduce((sum, { runs }) => sum + runs, 0)
