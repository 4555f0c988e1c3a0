import { Redis } from 'ioredis'

/** A client that never waits long, and by default reconnects forever. */
export function connectRedis(options) {
  const limits = { connectTimeout: 2_000, socketTimeout: 2_000, commandTimeout: 3_000, maxRetriesPerRequest: 1 }
  return new Redis('redis://redis', { ...limits, ...options }).on('error', (error) => console.error(error.message))
}
