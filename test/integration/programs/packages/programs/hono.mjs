import { getRequestListener } from '@hono/node-server'
import { Hono } from 'hono'
import { etag } from 'hono/etag'
import { streamSSE } from 'hono/streaming'
import { printResponse, serve } from '../support/http.mjs'

const app = new Hono()
app.get('/orders', etag(), (context) => context.json(['tea']))
app.get('/events', (context) =>
  streamSSE(context, async (stream) => {
    await stream.writeSSE({ data: 'paid' })
    await stream.sleep(10)
    await stream.writeSSE({ data: 'sent' })
  }),
)
const server = await serve(getRequestListener(app.fetch))
console.log((await printResponse('/orders')).headers.get('etag'))
await printResponse('/events')
server.close()
