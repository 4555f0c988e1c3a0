/** Checks that a run with faults reaches the same final state as a run without faults. */
import type { WaitOptions } from '#runtime/cluster/waits/waiting'
import type { TestRun } from '../engine/run.ts'
import type { ExplainFailure } from '../engine/waiting/eventually.ts'
import type { StateDifference } from './normalized-state.ts'

const FINAL_STATE_PROPERTY = 'the final state is that of the run without faults'
const MIN_COMPARISON_INTERVAL_MS = 1_000

/** Waits, like `eventually`, until `findDifferences` finds none. A failure names the first object that differs. */
export function requireFinalState(
  run: TestRun,
  findDifferences: () => readonly StateDifference[],
  wait: WaitOptions,
  property = FINAL_STATE_PROPERTY,
): void {
  const startMs = run.cluster.now
  let nextComparisonMs = startMs
  let isEqual = false
  const compare = (): boolean => {
    const { now } = run.cluster
    if (now < nextComparisonMs) return isEqual
    // A comparison is expensive, so it is repeated less often as the wait goes on.
    nextComparisonMs = now + Math.max(MIN_COMPARISON_INTERVAL_MS, (now - startMs) / 20)
    isEqual = findDifferences().length === 0
    return isEqual
  }
  const explain: ExplainFailure = () => {
    const differences = findDifferences()
    const harms = differences.map((difference) => ({ property, ...difference }))
    return { object: differences[0]?.object ?? null, details: differences.map(({ message }) => message), harms }
  }
  run.conditions.awaitAll({ name: property, predicate: compare, options: wait, explain })
}
