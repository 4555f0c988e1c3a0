import { filter, map, take, toArray } from 'rxjs'
import { expect, test } from 'vitest'
import { trace$ } from '#runtime/actor-system/inspect/trace'
import { createLeaseSystem } from '#test/support/systems/sample-systems'

test('the trace works with RxJS operators', () => {
  const system = createLeaseSystem()
  const terms: string[][] = []
  trace$(system)
    .pipe(
      filter(({ after, before }) => after === 'leading' && before !== after),
      map(({ to }) => to),
      take(3),
      toArray(),
    )
    .subscribe((holders) => terms.push(holders))
  system.run(60_000)
  expect(terms).toEqual([[expect.stringMatching(/^contender/), expect.any(String), expect.any(String)]])
})

test('records are emitted only while subscribed', () => {
  const system = createLeaseSystem()
  let received = 0
  const records = trace$(system)
  system.run(5_000)
  const [first, second] = [records.subscribe(() => received++), records.subscribe(() => received++)]
  system.run(10_000)
  const both = received
  first.unsubscribe()
  system.run(15_000)
  second.unsubscribe()
  system.run(20_000)
  const { count } = system.counts
  expect(both).toBeGreaterThan(1)
  expect(both % 2).toBe(0)
  expect(received).toBeGreaterThan(both)
  expect(received).toBeLessThan(2 * count)
})
