import { expect, test } from 'vitest'
import { addFailureToOutagesByObject, type TrafficOutage } from '#machines/container/network/outages'

test('requests that ended at different pods have separate outages, in the order of their starts', () => {
  let outages: readonly TrafficOutage[] = []
  for (const [i, object] of ['a', 'b', 'a'].entries())
    outages = addFailureToOutagesByObject(
      outages,
      { hop: 'container', error: 'refused', reason: '', object },
      i * 500,
      500,
    )
  expect(outages).toMatchObject([
    { object: 'a', startMs: 0, endMs: 1_500, failed: 2 },
    { object: 'b', startMs: 500, endMs: 1_000, failed: 1 },
  ])
})
