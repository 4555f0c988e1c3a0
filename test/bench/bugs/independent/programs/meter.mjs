// Counts recent requests, approximately, with a Lua script.
import { connectRedis } from './connect.mjs'
import { serve } from './http.mjs'

const SCRIPT = `local n = redis.call('INCR', KEYS[1]) if n == 1 then redis.call('EXPIRE', KEYS[1], 60) end return n`
const redis = connectRedis()
let sha

serve(async () => {
  sha ??= await redis.script('LOAD', SCRIPT)
  const used = await redis.evalsha(sha, 1, 'usage').catch((error) => {
    // The bug: Redis persists its data, but not its scripts.
    if (process.env.REPAIRED && error.message.startsWith('NOSCRIPT')) return redis.eval(SCRIPT, 1, 'usage')
    throw error
  })
  return { body: String(used) }
})
