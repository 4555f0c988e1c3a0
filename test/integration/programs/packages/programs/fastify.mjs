import fastify from 'fastify'
import { host, port, postJson, printResponse } from '../support/http.mjs'

const app = fastify({ logger: { level: 'warn', base: null, timestamp: false } })
app.post('/orders', { schema: { body: { type: 'object', required: ['item'] } } }, async ({ body }) => body)
app.addHook('onClose', async () => app.log.warn('closing'))
await app.listen({ host, port })
await printResponse('/orders', postJson({ item: 'tea' }))
await printResponse('/orders', postJson({}))
await app.close()
