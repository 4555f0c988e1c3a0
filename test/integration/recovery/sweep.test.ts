import { expect, test } from 'vitest'
import { deriveRandom } from '#actor-model/contract'
import { listMoments, listProblemsAfter, SWEEPS } from '#test/support/recovery/sweep'
import { IS_SOAK } from '#test/support/soak'

const TIMEOUT_MS = 20 * 60_000

test.for(SWEEPS)(
  'a node with $runtime recovers if $interruption during a $activity',
  { timeout: TIMEOUT_MS },
  (sweep) => {
    const moments = listMoments(sweep)
    expect(moments.length).toBeGreaterThan(10)
    // Each row takes another moment, so that the sample covers the whole activity.
    const index = deriveRandom(0, ...Object.values(sweep)) % moments.length
    for (const atMs of IS_SOAK ? moments : moments.slice(index, index + 1))
      expect.soft(listProblemsAfter(sweep, atMs), `interrupted after ${atMs} ms`).toEqual([])
  },
)
