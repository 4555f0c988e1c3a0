import { expect, test } from 'vitest'
import { getNextRetransmissionMs, SYN_TIMEOUT_MS } from '#actor-model/tcp'

test.each([
  [0, 200],
  [200, 200],
  [201, 600],
  [12_601, 25_400],
  [204_601, 324_600],
])('%i ms after data was lost, its next retransmission is at %i ms', (elapsedMs, expectedMs) => {
  expect(getNextRetransmissionMs(50, 50 + elapsedMs)).toBe(50 + expectedMs)
})

test('a SYN is sent again after 1, 3, 7 and 15 s', () => {
  const timesMs = [0, 2_000, 4_000, 8_000].map((nowMs) => getNextRetransmissionMs(0, nowMs, SYN_TIMEOUT_MS))
  expect(timesMs).toEqual([1_000, 3_000, 7_000, 15_000])
})
