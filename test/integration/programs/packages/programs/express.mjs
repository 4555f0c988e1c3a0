import express from 'express'
import { postJson, printResponse, serve } from '../support/http.mjs'

const app = express().use(express.json()).use(express.static('support'))
app.post('/orders/:id', (request, response) => response.status(201).json({ ...request.params, ...request.body }))
const server = await serve(app)
await printResponse('/orders/1', postJson({ item: 'tea' }))
await printResponse('/orders.proto', { headers: { range: 'bytes=0-5' } })
await printResponse('/missing')
server.close()
