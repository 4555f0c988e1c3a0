/** Runs correct applications under random faults. Each failure is shrunk, and the other seeds still run. */
import { inspect } from 'node:util'
import { planRecoveryRun } from '#test/support/recovery/plan'
import { runSearch } from '#testing/search/search'
import { type SoakTotals, ThrottledLogger } from './outcome.ts'
import { formatSearch } from './scenarios.ts'

export function checkApplicationsRecover(totals: SoakTotals, firstSeed: number, count: number): void {
  const progress = new ThrottledLogger()
  for (let seed = firstSeed; seed < firstSeed + count; seed++) {
    progress.log(() => `recovery: ${seed - firstSeed} of ${count} seeds, ${totals.failed} failed`)
    const report = findFailure(seed)
    if (report === undefined) {
      totals.passed++
      continue
    }
    totals.failed++
    console.log(`${report}\n  Repeat:  npm run soak -- --only recovery --from ${seed} --recovery-seeds 1`)
  }
}

function findFailure(seed: number): string | undefined {
  const { title, runner } = planRecoveryRun(seed)
  try {
    const verdict = runner.withStrategy(runSearch)
    return verdict.ok ? undefined : formatSearch(title, runner, verdict)
  } catch (error) {
    return `FAIL  ${title}: ${inspect(error)}`
  }
}
