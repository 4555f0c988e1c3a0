import { once } from 'node:events'
import pg from 'pg'
import { servePostgres } from '../support/databases.mjs'
import { host, port } from '../support/http.mjs'

const server = await servePostgres()
const pool = new pg.Pool({ host, port, user: 'shop', password: 'secret', max: 1, idleTimeoutMillis: 50 })
const results = await Promise.all([1, 2].map((id) => pool.query('SELECT * FROM orders WHERE id = $1', [id])))
await once(pool, 'remove')
console.log(
  results.map(({ rows }) => rows),
  pool.totalCount,
)
server.close()
