import got from 'got'
import { origin, serveUpstream } from '../support/http.mjs'

const server = await serveUpstream()
const { body, retryCount } = await got(`${origin}/flaky`, { retry: { backoffLimit: 10 } })
console.log(body, retryCount, await got.post(origin, { json: { item: 'tea' } }).json())
await got(`${origin}/hang`, { timeout: { response: 100 }, retry: { limit: 0 } }).catch(({ code }) => console.log(code))
server.close()
