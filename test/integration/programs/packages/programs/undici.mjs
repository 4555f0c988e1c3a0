import { Pool, RetryAgent } from 'undici'
import { origin, serveUpstream } from '../support/http.mjs'

const server = await serveUpstream()
const pool = new RetryAgent(new Pool(origin, { connections: 2 }), { minTimeout: 10 })
const get = async (path) => (await pool.request({ origin, path, method: 'GET' })).body.json()
console.log(await Promise.all(['/a', '/flaky', '/b'].map(get)))
await pool.request({ origin, path: '/hang', method: 'GET', headersTimeout: 100 }).catch(({ code }) => console.log(code))
await pool.close()
server.close()
