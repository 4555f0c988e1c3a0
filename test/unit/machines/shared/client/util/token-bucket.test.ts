import { expect, test } from 'vitest'
import { createTokenBucket, reserveToken, tryTakeToken } from '#client/util/token-bucket'

const RATE = { perSecond: 20, burst: 30 }

test('allows a burst immediately, then one request every 50 ms', () => {
  let bucket = createTokenBucket(RATE, 0)
  const waits: number[] = []
  for (let i = 0; i < 33; i++) {
    const [next, wait] = reserveToken(bucket, RATE, 0)
    bucket = next
    waits.push(wait)
  }
  expect(waits.slice(0, 30).every((wait) => wait === 0)).toBe(true)
  expect(waits.slice(30)).toEqual([50, 100, 150])
})

test('refills tokens over time, up to the burst', () => {
  const empty = { tokens: 0, countedAt: 0 }
  expect(tryTakeToken(empty, RATE, 49)).toBeUndefined()
  expect(tryTakeToken(empty, RATE, 50)).toEqual({ tokens: 0, countedAt: 50 })
  expect(tryTakeToken(empty, RATE, 60_000)?.tokens).toBe(29)
})
