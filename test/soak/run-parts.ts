/** Runs the parts of the soak, and summarizes what each has checked. */
import { inspect } from 'node:util'
import type { SoakTotals } from './outcome.ts'

export interface SoakPart {
  readonly name: string
  /** What `--quick` leaves out, apart from further seeds and cases. */
  readonly quickOmits?: string
  readonly run: (totals: SoakTotals) => void | Promise<void>
}

export interface RunPartsOptions {
  readonly isQuick: boolean
  /** Returns the command that repeats the named part. */
  readonly formatRepeat: (part: string) => string
  readonly log?: (text: string) => void
}

/** Returns whether something was checked and nothing failed. An exception fails its part, and the others still run. */
export async function runParts(parts: readonly SoakPart[], options: RunPartsOptions): Promise<boolean> {
  const { isQuick, formatRepeat, log = console.log } = options
  const sum = { passed: 0, failed: 0 }
  const summary: string[] = []
  for (const { name, quickOmits, run } of parts) {
    // A part that hangs or runs out of memory has no summary, so its seeds are also printed here.
    log(`Running ${name} (${formatRepeat(name)})`)
    const totals = { passed: 0, failed: 0 }
    const startedAt = performance.now()
    try {
      await run(totals)
    } catch (error) {
      totals.failed++
      log(`FAIL: ${name}: ${inspect(error)}`)
    }
    sum.passed += totals.passed
    sum.failed += totals.failed
    const seconds = Math.round((performance.now() - startedAt) / 1_000)
    if (totals.passed + totals.failed === 0) summary.push(`${name}: SKIPPED, nothing was checked`)
    else summary.push(`${name}: ${formatTotals(totals)} (${seconds}s)`)
    if (totals.failed > 0) summary.push(`  Repeat: ${formatRepeat(name)}`)
    if (isQuick && quickOmits !== undefined) summary.push(`  Left out: ${quickOmits}`)
  }
  if (isQuick) summary.push('The quick soak runs only a few seeds and cases. --from and --batch select others.')
  log(['', ...summary, formatTotals(sum)].join('\n'))
  return sum.passed > 0 && sum.failed === 0
}

const formatTotals = ({ passed, failed }: SoakTotals): string => `${passed} passed, ${failed} failed`
