import Fastify from 'fastify'
import { printResponses } from '../../fixtures/print-responses.mjs'

const app = Fastify()
const schema = { body: { type: 'object', required: ['count'] } }
app.post('/orders/:id', { schema }, async (request, reply) =>
  reply.code(201).send({ ...request.params, ...request.query, ...request.body }),
)
app.get('/broken', () => Promise.reject(new Error('broken')))
await app.listen({ port: 0, host: '0.0.0.0' })
await printResponses(app.server.address().port)
await app.close()
console.log('closed')
