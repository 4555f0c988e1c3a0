import { createClient } from 'redis'
import { serveRedis } from '../support/databases.mjs'
import { host, port } from '../support/http.mjs'

const server = await serveRedis()
const client = createClient({ socket: { host, port } }).on('error', ({ message }) => console.log(message))
await client.connect()
await client.incr('visits').catch(() => console.log('lost'))
console.log(await client.get('item'))
await client.close()
server.close()
