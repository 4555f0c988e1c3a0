import express from 'express'
import { printResponses } from '../../fixtures/print-responses.mjs'

const app = express().use(express.json())
app.post('/orders/:id', (request, response) =>
  response
    .cookie('seen', '1')
    .status(201)
    .json({ ...request.params, ...request.query, ...request.body }),
)
app.get('/broken', () => Promise.reject(new Error('broken')))
app.use((error, _request, response, _next) => response.status(500).send(error.message))
const server = app.listen(0, async () => {
  await printResponses(server.address().port)
  server.close(() => console.log('closed'))
})
