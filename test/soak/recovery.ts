/** Runs correct applications under random faults. Each failure is shrunk, and the other seeds still run. */
import { inspect } from 'node:util'
import { runSearch } from '#runtime/testing/search/search'
import { planRecoveryRun } from '#test/support/recovery/plan'
import { type SoakTotals, ThrottledLogger } from './outcome.ts'
import { formatSearch } from './scenarios.ts'

export function checkApplicationsRecover(totals: SoakTotals, firstSeed: number, count: number): void {
  const progress = new ThrottledLogger()
  for (let seed = firstSeed; seed < firstSeed + count; seed++) {
    progress.log(() => `recovery: ${seed - firstSeed} of ${count} seeds, ${totals.failed} failed`)
    const outcome = runSeed(seed)
    if (outcome !== 'untested') totals[outcome]++
    if (outcome === 'failed')
      console.log(`  Repeat:  npm run soak -- --only recovery --from ${seed} --recovery-seeds 1`)
  }
}

/** Prints the report of a run that does not pass. */
function runSeed(seed: number): keyof SoakTotals | 'untested' {
  const { title, runner } = planRecoveryRun(seed)
  try {
    const verdict = runner.withStrategy(runSearch)
    if (verdict.ok) return 'passed'
    console.log(formatSearch(title, runner, verdict))
    // About one seed in some thousands draws its first fault after the end of the script.
    const lacksOnlyFaults = verdict.inconclusive.every(({ property }) => property === 'random faults')
    return verdict.status === 'inconclusive' && lacksOnlyFaults ? 'untested' : 'failed'
  } catch (error) {
    console.log(`FAIL  ${title}: ${inspect(error)}`)
    return 'failed'
  }
}
