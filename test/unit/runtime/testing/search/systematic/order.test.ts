import { expect, test } from 'vitest'
import type { Fault } from '#runtime/faults/kinds'
import { getFaultPointKey, orderJobs } from '#runtime/testing/search/systematic/order'

const createJobs = (kinds: string[], writes = [0, 1, 2, 3, 4]) =>
  kinds.flatMap((kind) =>
    writes.map((write) => ({ seed: 1, faults: [{ kind, start: write } as Fault], variant: `${kind[0]}${write}` })),
  )
const jobs = createJobs(['conflict', 'lose-response', 'hold-watch'])
const order = (triedKinds: string[] = [], points: string[] = []) =>
  orderJobs(jobs, { triedKinds, points })
    .map(({ variant }) => variant)
    .join(' ')

test('all crashes come first, and then all failed requests, however often earlier scripts have tried them', () => {
  const mixed = createJobs(['lose-response', 'fail-request', 'hold-watch', 'crash-client'], [0, 1])
  const ordered = orderJobs(mixed, { triedKinds: ['crash', 'fail-request'], points: [] })
  expect(ordered.map(({ variant }) => variant?.[0]).join('')).toBe('ccfflhlh')
})

test('the other kinds take turns at different writes', () => {
  expect(order()).toBe('c0 l1 h3 c4 l0 h2 c2 l3 h0 c1 l2 h4 c3 l4 h1')
})

test('the kinds that earlier scripts have tried come later', () => {
  expect(order(['conflict', 'lose-response', 'conflict'])).toMatch(/^h3 l1 c0 /)
})

test('each kind begins with the writes that earlier scripts lack', () => {
  const shared = jobs.flatMap(({ faults }) => faults).filter(({ start }) => start !== 2)
  expect(order([], shared.map(getFaultPointKey))).toBe('c2 l2 h2 c0 l1 h3 c4 l0 h0 c1 l3 h4 c3 l4 h1')
})
