/** Uses ioredis and pg as the path says. Every value contains the word "secret". */
import { once } from 'node:events'
import http from 'node:http'
import { Redis } from 'ioredis'
import pg from 'pg'

const redis = new Redis({ host: 'redis', password: 'secret', protocol: 2, lazyConnect: true }).on('error', () => {})
const pool = new pg.Pool({ host: 'postgres', user: 'postgres', password: 'secret' }).on('error', () => {})
const insert = () => pool.query({ name: 'add', text: 'insert into orders values ($1)', values: ['secret'] })

const handlers = {
  async '/everything'() {
    await redis.set('secret', 'secret')
    await redis.pipeline().get('secret').get('secret2').zadd('secrets', 1, 'secret').exec()
    await redis.multi().incr('secret3').expire('secret3', 9).exec()
    await pool.query("create table orders (item text); update orders set item = 'secret'")
    await insert()
    await pool.query('select * from orders where item = $1', ['secret'])
    await insert()
  },
  '/get': () => redis.get('secret'),
  '/insert': async () => (await insert()).rowCount,
  async '/transaction'() {
    const client = (await pool.connect()).on('error', () => {})
    try {
      for (const sql of ['begin', "insert into orders values ('secret')", 'commit']) await client.query(sql)
    } finally {
      client.release(true)
    }
  },
  async '/slow-transaction'() {
    const client = await pool.connect()
    await client.query("begin; insert into orders values ('slow secret')")
    await new Promise((resolve) => setTimeout(resolve, 2_000))
    await client.query('commit')
    client.release()
  },
  '/count-slow': async () => (await pool.query("select from orders where item = 'slow secret'")).rowCount,
  async '/quit'() {
    redis.quit().catch(() => {})
    await once(redis.stream, 'close')
  },
}

http
  .createServer(async ({ url }, response) => {
    const start = Date.now()
    const outcome = await handlers[url]().catch(({ code, name }) => code ?? name)
    response.end(`${outcome} after ${Math.round((Date.now() - start) / 1000)}s`)
  })
  .listen(80)
