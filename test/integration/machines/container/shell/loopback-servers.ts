/** An HTTP server and a name server for real clients, and the same answers for simulated ones. */
import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { text } from 'node:stream/consumers'
import { afterAll, beforeAll } from 'vitest'
import type { RequestFailure, RequestResult } from '#machines/container/network/types'
import type { ComparisonOptions } from '#test/support/busybox'

const LOOPBACK = '127.0.0.1'
const ECHOED_HEADERS = ['accept', 'authorization', 'content-type', 'cookie', 'x-test']

/** Echoes the request. A path such as `/404` selects the status, and `/agent` returns the client's name. */
function answer(method: string, target: string, headers: Readonly<Record<string, unknown>>, data: string) {
  const echoed =
    target === '/agent' ? headers['user-agent'] : [method, target, ECHOED_HEADERS.map((name) => headers[name]), data]
  const body = `${JSON.stringify(echoed)}\n`
  return {
    status: Number(target.slice(1)) || 200,
    body,
    headers: { 'content-length': String(body.length), connection: 'close' },
  }
}

/** Gives names that start with `web` an A record. Other names do not exist. */
function answerDnsQuery(query: Buffer): Buffer {
  const exists = query.toString('latin1', 13, 16) === 'web'
  const hasRecord = exists && query.readUInt16BE(query.length - 4) === 1
  const record = hasRecord ? [0xc0, 12, 0, 1, 0, 1, 0, 0, 0, 30, 0, 4, 127, 0, 0, 1] : []
  const response = Buffer.concat([query, Buffer.from(record)])
  response.writeUInt16BE(exists ? 0x8580 : 0x8583, 2)
  response.writeUInt16BE(Number(hasRecord), 6)
  return response
}

/** Gives scripts `$URL` and `$PORT` of the HTTP server, the name server `$DNS`, and the unused port `$FREE`. */
export function useLoopbackServers(): ComparisonOptions {
  const variables: Record<string, string> = { DNS: LOOPBACK }
  const realVariables: Record<string, string> = {}
  const web = createServer(async (request, response) => {
    if (request.url === '/hang') return
    const { status, headers, body } = answer(
      request.method ?? '',
      request.url ?? '',
      request.headers,
      await text(request),
    )
    response.sendDate = false
    response.writeHead(status, headers).end(body)
  })
  const dns = createSocket('udp4', (query, { port }) => dns.send(answerDnsQuery(query), port, LOOPBACK))
  beforeAll(async () => {
    const unused = createServer()
    const servers = [web.listen(0, LOOPBACK), unused.listen(0, LOOPBACK), dns.bind(0, LOOPBACK)]
    await Promise.all(servers.map((server) => once(server, 'listening')))
    const [port, freePort, dnsPort] = servers.map((server) => String((server.address() as AddressInfo).port))
    unused.close()
    Object.assign(variables, { URL: `http://${LOOPBACK}:${port}`, PORT: port, FREE: freePort })
    realVariables['DNS'] = `${LOOPBACK}:${dnsPort}`
  })
  afterAll(() => {
    web.close().closeAllConnections()
    dns.close()
  })
  const success: RequestResult = { ip: LOOPBACK, records: [], hops: [], durationMs: 0 }
  const fail = (error: RequestFailure['error']): RequestResult => ({
    ...success,
    failure: { hop: 'container', error, reason: '' },
  })
  const toResult = (response: Pick<RequestResult, 'status' | 'body' | 'headers'>) => ({
    ...((response.status ?? 0) >= 400 ? fail('status') : success),
    ...response,
  })
  return {
    variables,
    realVariables,
    respond({ host, port, payload, timeoutMs }, served) {
      if (payload === undefined)
        return /^web|^127/.test(host)
          ? { ...success, records: [{ name: host, record: 'A', value: LOOPBACK, ttlSeconds: 30 }] }
          : fail('unknown-host')
      if (served !== undefined) return toResult(served === 'no-response' ? { body: '' } : served)
      if (String(port) !== variables['PORT']) return fail('refused')
      if (payload.kind !== 'http') return { ...success, body: '' }
      // A client that has not passed on its limit gets an answer, and so differs from the real one.
      if (payload.path === '/hang' && timeoutMs <= 1_000) return fail('timeout')
      return toResult(
        answer(payload.method ?? '', payload.path + (payload.query ?? ''), payload.headers ?? {}, payload.body ?? ''),
      )
    },
  }
}
