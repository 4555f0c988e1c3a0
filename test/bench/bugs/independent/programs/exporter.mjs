// Works through a queue in Redis. Repeating a job is harmless.
import { connectRedis } from './connect.mjs'
import { call, repeat, serve } from './http.mjs'

const redis = connectRedis()
let job

serve(async ({ method }, name) => {
  if (method === 'GET') return { body: (await redis.llen('jobs')) === 0 && !job ? 'idle' : 'busy' }
  await redis.rpush('jobs', name)
  return { status: 202 }
})

repeat(1_000, async () => {
  // The bug: a popped job exists only in the reply, and then in this process.
  job ??= await (process.env.REPAIRED ? redis.lindex('jobs', 0) : redis.lpop('jobs'))
  if (job === null) return
  if (!(await call('PUT', `http://store/${job}`, job)).ok) return
  if (process.env.REPAIRED) await redis.lrem('jobs', 0, job)
  job = null
})
