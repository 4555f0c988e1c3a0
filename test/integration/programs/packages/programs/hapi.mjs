import Hapi from '@hapi/hapi'
import { host, port, postJson, printResponse } from '../support/http.mjs'

const server = Hapi.server({ host, port, load: { sampleInterval: 100 } })
let calls = 0
server.method('price', () => ++calls, { cache: { expiresIn: 60_000, generateTimeout: 10_000 } })
server.route({
  method: 'POST',
  path: '/orders',
  handler: async ({ payload }) => ({ payload, price: await server.methods.price() }),
})
await server.start()
for (const item of ['tea', 'milk']) await printResponse('/orders', postJson({ item }))
await server.stop()
