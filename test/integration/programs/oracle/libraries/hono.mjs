import { serve } from '@hono/node-server'
import { Hono } from 'hono'
import { streamText } from 'hono/streaming'
import { printResponses } from '../../fixtures/print-responses.mjs'

const app = new Hono()
app.post('/orders/:id', async (context) =>
  context.json({ ...context.req.param(), ...(await new Response(context.req.raw.body).json()) }, 201),
)
app.get('/broken', () => Promise.reject(new Error('broken')))
app.notFound((context) => streamText(context, (stream) => stream.write('streamed')))
app.onError((error, context) => context.text(error.message, 500))
const server = serve({ fetch: app.fetch, port: 0 }, async ({ port }) => {
  await printResponses(port)
  server.close(() => console.log('closed'))
})
