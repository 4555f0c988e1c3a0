import { describe, expect, test } from 'vitest'
import { listDifferences } from './compare.ts'
import type { Outcome } from './run.ts'

describe('what counts as a difference', () => {
  const createOutcome = (times: readonly number[], verdict = 'passed'): Outcome => ({
    results: new Map([['verdict', verdict]]),
    milestones: new Map([['evicted', times]]),
    skippedShare: 0,
  })

  test.for([
    [[111_000], [[100_000]], 0],
    [[111_001], [[100_000]], 1],
    [[88_999], [[100_000]], 1],
    [[125_000], [[100_000], [115_000]], 0],
    [[500_000], [[100_000], [115_000]], 1],
    [[], [[100_000], [115_000]], 1],
    [[], [[100_000], [100_000, 200_000]], 0],
  ] as const)('a milestone at %j ms, and in plain runs at %j ms', ([times, plainTimes, count]) => {
    const plain = plainTimes.map((each) => createOutcome(each))
    expect(listDifferences(createOutcome(times), plain)).toHaveLength(count)
  })

  test.for([
    [['failed', 'failed'], 1],
    [['failed', 'inconclusive'], 0],
  ] as const)('a pass, where the plain runs are %j', ([verdicts, count]) => {
    const plain = verdicts.map((verdict) => createOutcome([], verdict))
    expect(listDifferences(createOutcome([]), plain)).toHaveLength(count)
  })
})
