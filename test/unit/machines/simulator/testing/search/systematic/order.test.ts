import { expect, test } from 'vitest'
import type { Fault } from '#faults/kinds'
import { orderJobs } from '#testing/search/systematic/order'

test('crashes come first, and then the other kinds take turns at different writes', () => {
  const jobs = ['lose-response', 'crash-client', 'hold-watch'].flatMap((kind) =>
    [0, 1, 2, 3, 4].map((write) => ({ seed: 1, faults: [{ kind } as Fault], variant: `${kind[0]}${write}` })),
  )
  const order = orderJobs(jobs).map(({ variant }) => variant)
  expect(order.join(' ')).toBe('c0 c4 c2 c1 c3 l0 h2 l4 h1 l2 h4 l1 h3 l3 h0')
})
