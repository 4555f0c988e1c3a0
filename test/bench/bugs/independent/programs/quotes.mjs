import pg from 'pg'
import { call, serve } from './http.mjs'

const connectionString = 'postgres://postgres:example@postgres/postgres'
const pool = new pg.Pool({ connectionString, max: 3, connectionTimeoutMillis: 2_000, query_timeout: 2_000 })
const log = (error) => console.error(error.message)
pool.on('error', log).on('connect', (client) => client.on('error', log))
let schema

serve(async ({ method }, item) => {
  schema ??= await pool.query('CREATE TABLE IF NOT EXISTS quotes (item text, rate text)')
  const client = await pool.connect()
  try {
    if (method === 'POST') {
      const rate = await call('GET', 'http://store/rate')
      await client.query('INSERT INTO quotes VALUES ($1, $2)', [item, rate.body])
    }
    const { rows } = await client.query('SELECT count(*) FROM quotes')
    client.release()
    return { body: rows[0].count }
  } catch (error) {
    // The bug: each error takes a connection out of the pool for good.
    if (process.env.REPAIRED) client.release(error)
    throw error
  }
})
