/** A service that numbers its visits in Redis and stores them in PostgreSQL, with the real clients of both. */
import { createServer } from 'node:http'
import { hostname } from 'node:os'
import { Redis } from 'ioredis'
import pg from 'pg'

// By default, both clients wait forever on a connection that has gone silent.
const redis = new Redis(process.env.REDIS_URL, { socketTimeout: 10_000 })
const pool = new pg.Pool({
  connectionString: process.env.DATABASE_URL,
  connectionTimeoutMillis: 10_000,
  query_timeout: 10_000,
})
for (const client of [redis, pool]) client.on('error', (error) => console.error(error.message))

async function handle({ method }) {
  if (method === 'GET') return (await pool.query('SELECT number, pod FROM visits ORDER BY number')).rows
  const number = await redis.incr('visits')
  await pool.query('INSERT INTO visits (number, pod) VALUES ($1, $2)', [number, hostname()])
  return { number }
}

// Without its database, the service exits, and the kubelet restarts it.
await pool.query('CREATE TABLE IF NOT EXISTS visits (number integer, pod text)')
await pool.query('CREATE UNIQUE INDEX IF NOT EXISTS visits_number ON visits (number)')

createServer((request, response) =>
  handle(request).then(
    (result) => response.end(JSON.stringify(result)),
    (error) => response.writeHead(500).end(error.message),
  ),
).listen(8080)
