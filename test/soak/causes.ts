/** Checks the causes that `why` names in generated scenarios, and prints how often each property holds. */
import { type CauseVerdict, checkGeneratedCase } from '../integration/explanations/generated-causes.ts'
import type { SoakTotals } from './outcome.ts'

export function checkNamedCauses(outcome: SoakTotals, first: number, count: number): void {
  const verdicts: CauseVerdict[] = []
  for (let number = first; number < first + count; number++) {
    const verdict = checkGeneratedCase(number)
    const hasPassed = verdict.isStable && verdict.isNecessary !== false
    verdicts.push(verdict)
    outcome[hasPassed ? 'passed' : 'failed']++
    if (!hasPassed) console.log(`FAIL: case ${number}: ${verdict.report}`)
    else if (verdict.isNecessary === undefined) console.log(`unknown: case ${number}: ${verdict.report}`)
  }
  const named = verdicts.filter(({ isNecessary }) => isNecessary !== undefined)
  const stable = verdicts.filter(({ isStable }) => isStable)
  const necessary = named.filter(({ isNecessary }) => isNecessary)
  console.log(`an unrelated fault left the named cause unchanged: ${stable.length} of ${count}`)
  console.log(`the effect was gone without the named cause: ${necessary.length} of ${named.length}`)
  console.log(`no cause was named: ${count - named.length} of ${count}`)
}
