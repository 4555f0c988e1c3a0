import compression from 'compression'
import express from 'express'
import { origin, serve } from '../support/http.mjs'

const server = await serve(
  express()
    .use(compression())
    .get('/', (_, response) => response.send('tea'.repeat(50_000))),
)
for (const encoding of ['gzip', 'br']) {
  const response = await fetch(origin, { headers: { 'accept-encoding': encoding } })
  console.log(response.headers.get('content-encoding'), (await response.text()).length)
}
server.close()
