import superagent from 'superagent'
import { origin, serveUpstream } from '../support/http.mjs'

const server = await serveUpstream()
console.log((await superagent.put(`${origin}/flaky`).type('form').send({ item: 'green tea' }).retry(1)).body)
await new Promise((resolve) => server.close(resolve))
await superagent.get(origin).catch(({ code }) => console.log(code))
