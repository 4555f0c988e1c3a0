import { Redis } from 'ioredis'
import { serveRedis } from '../support/databases.mjs'
import { host, port } from '../support/http.mjs'

const server = await serveRedis()
const client = new Redis({ host, port }).on('reconnecting', () => console.log('reconnecting'))
console.log(await client.pipeline().set('item', 'tea').get('item').exec(), await client.incr('visits'))
await client.quit()
server.close()
