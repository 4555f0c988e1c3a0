import { once } from 'node:events'
import { createServer } from 'node:http'
import { text } from 'node:stream/consumers'

export const host = '127.0.0.1'
export const port = Number(process.env.PORT)
export const origin = `http://${host}:${port}`

export async function listen(server) {
  await once(server.listen(port, host), 'listening')
  return server
}

export const serve = (handler) => listen(createServer(handler))

export const postJson = (value) => ({
  method: 'POST',
  headers: { 'content-type': 'application/json' },
  body: JSON.stringify(value),
})

export async function printResponse(path, options) {
  const response = await fetch(origin + path, options)
  console.log(path, response.status, response.headers.get('content-type'), await response.text())
  return response
}

/** Echoes requests. `/flaky` fails once, `/moved` redirects, and `/hang` never answers. */
export function serveUpstream() {
  let attempts = 0
  return serve(async (request, response) => {
    const { method, url } = request
    const body = await text(request)
    if (url === '/hang') return
    if (url === '/moved') response.writeHead(302, { location: '/new' }).end()
    else if (url === '/flaky' && attempts++ === 0) response.writeHead(503).end()
    else response.setHeader('content-type', 'application/json').end(JSON.stringify({ method, url, body }))
  })
}
