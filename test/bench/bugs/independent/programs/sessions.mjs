import { connectRedis } from './connect.mjs'
import { serve } from './http.mjs'

// The bug: once the strategy returns null, the client is closed for good, while the process lives on.
const redis = connectRedis({
  retryStrategy: (attempt) => (attempt > 10 && !process.env.REPAIRED ? null : Math.min(attempt * 200, 2_000)),
})

serve(async ({ method }, user) => {
  if (method === 'POST') await redis.sadd('sessions', user)
  return { body: String(await redis.scard('sessions')) }
})
