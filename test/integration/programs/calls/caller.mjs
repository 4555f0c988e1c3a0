/** Calls the URL in the header `to` on a kept-alive connection. The path selects how it handles errors. */
import { randomUUID } from 'node:crypto'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import http2 from 'node:http2'
import https from 'node:https'
import net from 'node:net'

// An `import` of this module would also load the WebSocket client, which slows each of the many starts.
const http = process.getBuiltinModule('node:http')

const authorization = `Bearer ${readFileSync('/var/run/secrets/kubernetes.io/serviceaccount/token')}`
let socket
let session

const destroyAndThrow = (connection) => (error) => {
  connection.destroy()
  throw error
}

async function call(url, key, signal) {
  if (url === 'tcp') {
    if (socket?.destroyed !== false) socket = net.connect(7000, 'ledger').setKeepAlive(true, 1000)
    socket.removeAllListeners('error').on('error', ({ code }) => console.log(code))
    socket.write(key)
    await once(socket, 'data', { signal }).catch(destroyAndThrow(socket))
    return 200
  }
  if (url === 'http2') {
    if (session?.destroyed !== false) {
      const createConnection = () => net.connect(7001, 'ledger').setKeepAlive(true, 1000)
      session = http2.connect('http://ledger:7001', { createConnection }).on('error', () => {})
    }
    const stream = session.request({ ':method': 'POST', key }).end().resume()
    const [headers] = await once(stream, 'response', { signal }).catch(destroyAndThrow(session))
    return headers[':status']
  }
  const options = { headers: { key, authorization }, signal }
  const request = url.startsWith('https')
    ? https.get(url, options)
    : http.request(url, { ...options, method: 'POST' }).end()
  const [response] = await once(request, 'response')
  return response.resume().statusCode
}

async function retry(attempt) {
  const status = await attempt().catch(() => 500)
  return status === 200 ? status : attempt()
}

const limit = () => AbortSignal.timeout(2000)
const handlers = {
  '/once': call,
  '/patient': (url, key) => call(url, key, AbortSignal.timeout(20_000)),
  '/fetch': (url) => fetch(url).catch(({ cause }) => cause.code),
  '/body': async (url) => {
    const response = await fetch(url, { headers: { authorization }, signal: AbortSignal.timeout(20_000) })
    return `${response.status} and ${await response.text().catch(({ name }) => name)}`
  },
  '/close': (url) => once(http.get(url, { agent: false, signal: AbortSignal.timeout(20_000) }), 'response'),
  '/repaired': (url, key) => retry(() => call(url, key, limit())),
  '/new-key': (url) => retry(() => call(url, randomUUID(), limit())),
  '/ignored-error': (url, key) => retry(() => call(url, key, limit()).then(() => 200)),
  '/no-timeout': (url, key) => retry(() => call(url, key)),
}

http
  .createServer(async ({ url, headers }, response) => {
    const start = Date.now()
    const outcome = await handlers[url](headers.to, randomUUID()).catch(({ code }) => code)
    response.end(`${outcome} after ${Math.round((Date.now() - start) / 1000)}s`)
  })
  .listen(80)
