import { expect, test } from 'vitest'
import {
  createProxySyncTokenBucket,
  getProxySyncTokenWaitMs,
  takeProxySyncToken,
} from '#machines/node/kube-proxy/runner'

test('allows a burst of two syncs and delays the third until a token is available', () => {
  const once = takeProxySyncToken(createProxySyncTokenBucket(0), 0)
  const twice = takeProxySyncToken(once, 100)
  expect([
    getProxySyncTokenWaitMs(once, 100),
    getProxySyncTokenWaitMs(twice, 100),
    getProxySyncTokenWaitMs(twice, 600),
    getProxySyncTokenWaitMs(twice, 1_000),
  ]).toEqual([0, 900, 400, 0])
})
