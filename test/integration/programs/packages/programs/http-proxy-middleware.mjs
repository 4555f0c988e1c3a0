import { once } from 'node:events'
import { createServer } from 'node:http'
import express from 'express'
import { createProxyMiddleware } from 'http-proxy-middleware'
import { host, postJson, printResponse, serve } from '../support/http.mjs'

const upstream = createServer((request, response) => request.pipe(response)).listen(0, host)
await once(upstream, 'listening')
const server = await serve(
  express().use('/api', createProxyMiddleware({ target: `http://${host}:${upstream.address().port}` })),
)
await printResponse('/api/orders', postJson({ item: 'tea' }))
await once(upstream.close(), 'close')
await printResponse('/api/orders')
server.close()
