import axios from 'axios'
import { origin, serveUpstream } from '../support/http.mjs'

const server = await serveUpstream()
const client = axios.create({ baseURL: origin })
console.log((await client.get('/moved')).data, (await client.post('/', { item: 'tea' })).data)
await client.get('/flaky').catch(({ status }) => console.log(status))
await client.get('/hang', { timeout: 200 }).catch(({ code }) => console.log(code))
server.close()
