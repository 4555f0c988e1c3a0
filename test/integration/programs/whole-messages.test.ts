/** A program's side of connections to parties that know only whole HTTP messages, and of DNS and TLS. */
import { getDefaultAutoSelectFamilyAttemptTimeout } from 'node:net'
import { beforeAll, expect, test } from 'vitest'
import type { Program, ProgramInput } from '#protocol/program'
import { DrivenProgram, loadSource } from '#test/support/program-instance'

const SOURCE = `
import dns from 'node:dns/promises'
import http from 'node:http'
import http2 from 'node:http2'
import net from 'node:net'
import { duplexPair } from 'node:stream'
import { writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
const url = 'http://10.0.0.2/a?b'
const cases = {
  serve: () => http.createServer((request, response) => request.pipe(response.setHeader('set-cookie', ['a', 'b']))).listen(80),
  serveLocally: () => net.createServer().listen(80, 'localhost'),
  fetchStatus: async () => (await fetch(url)).status,
  fetchText: async () => (await fetch(url, { method: 'PUT', body: 'ü' })).text(),
  fetchStream: async () => (await fetch(url)).clone().body.getReader().read(),
  fetchSecurely: () => fetch('https://10.0.0.2'),
  fetchBriefly: () => fetch(url, { signal: AbortSignal.timeout(1000) }).finally(() => setTimeout(() => {}, 5000)),
  discard: () => void http.get(url, (response) => response.resume().on('end', () => console.log('ended'))),
  read: () => void http.get(url, (response) => response.on('data', () => {})),
  stream: () => void http.get(url, (response) => response.on('data', (bytes) => console.log(String(bytes))).on('end', () => console.log('ended'))),
  upload: () => http.request(url, { method: 'PUT', headers: { Expect: '100-Continue' } }).on('continue', function () { this.end('a') }),
  count: () => net.connect(80, '10.0.0.2').on('data', (bytes) => console.log(bytes.length)),
  ask: () => net.connect(80, '10.0.0.2').on('data', () => {}).write('PING'),
  tell: () => net.connect(80, '10.0.0.2').write('PING'),
  awaitGreeting: () => net.connect(80, '10.0.0.2').on('data', () => {}),
  connectByName: () => net.connect(80, 'peers'),
  probeSoon: () => net.connect(80, '10.0.0.2').setKeepAlive(true, 5999),
  probeLate: () => net.connect(80, '10.0.0.2').setKeepAlive(true, 999),
  lookup: () => dns.lookup('api'),
  resolveSrv: () => dns.resolveSrv('db'),
  http2: () => void http2.connect(url),
  respondWithFile() {
    writeFileSync(tmpdir() + '/page', 'text')
    const [client, server] = duplexPair()
    http2.createServer().on('stream', (stream) => stream.respondWithFile(tmpdir() + '/page')).emit('connection', server)
    http2.connect(url, { createConnection: () => client }).request().resume()
  },
}
const result = cases[process.argv[2]]()
if (result instanceof Promise) result.then((value) => console.log(JSON.stringify(value)), (error) => console.log(error.cause?.code ?? error.message))
`
const ENDPOINTS = { mode: 'http', localIp: '10.0.0.1', localPort: 80, remoteIp: '10.0.0.2', remotePort: 80 } as const
const CONNECTED = { type: 'socket.connected', socket: 1, ...ENDPOINTS } as const
const WITHOUT_BODY = { type: 'http.response', socket: 1, status: 200 } as const

let program: Program

beforeAll(async () => {
  program = await loadSource(SOURCE)
})

function run(name: string, ...inputs: ProgramInput[]): DrivenProgram {
  const driven = new DrivenProgram(program).start({ args: [name] })
  for (const input of inputs) driven.send(input)
  return driven.run(11_000)
}

test('a server turns a whole request into a stream, and its chunked response into a whole one', () => {
  const request: ProgramInput = { type: 'http.request', socket: -1, method: 'POST', path: '/', body: 'ü' }
  const server = run('serve', { type: 'socket.accepted', socket: -1, ...ENDPOINTS }, request)
  expect(server.listEffects('http.response')).toMatchObject([
    { status: 200, headers: { 'set-cookie': ['a', 'b'] }, body: 'ü' },
  ])
})

test('a server closes an idle connection after six seconds', () => {
  const server = new DrivenProgram(program).start({ args: ['serve'] })
  server.send({ type: 'socket.accepted', socket: -1, ...ENDPOINTS })
  server.send({ type: 'http.request', socket: -1, method: 'GET', path: '/' })
  expect(server.run(5999).listEffects('socket.close')).toHaveLength(0)
  expect(server.run(1).listEffects('socket.close')).toHaveLength(1)
})

test('a server checks its timeouts every 30 s from its start, and has no timer without a connection', () => {
  const server = run('serve')
  expect(server.listEffects('wake').at(-1)?.atMs).toBeUndefined()
  server.send({ type: 'socket.accepted', socket: -1, ...ENDPOINTS })
  expect(server.run(78_999).listEffects('socket.close')).toHaveLength(0)
  expect(server.run(1).listEffects('socket.close')).toHaveLength(1)
  expect(server.listEffects('wake').filter(({ atMs = 0 }) => atMs > server.nowMs)).toEqual([])
})

test.for([
  ['serve', false],
  ['serveLocally', true],
] as const)('%s listens only on loopback: %s', ([name, isLoopbackOnly]) => {
  expect(run(name).listEffects('listen')).toMatchObject([{ port: 80, isLoopbackOnly }])
})

test('a client sends a whole request, and reads a whole response', () => {
  const client = run('fetchText', CONNECTED, { ...WITHOUT_BODY, body: 'ö' })
  expect(client.listEffects('http.request')).toMatchObject([{ method: 'PUT', path: '/a?b', body: 'ü' }])
  expect([client.log, client.exit?.code]).toEqual([['"ö"'], 0])
})

test('a client that expects 100 Continue is asked for its body', () => {
  expect(run('upload', CONNECTED).listEffects('http.request')).toMatchObject([{ method: 'PUT', body: 'a' }])
})

test('data arrives in reads of up to 64 KiB', () => {
  const client = run(
    'count',
    { ...CONNECTED, mode: 'bytes' },
    { type: 'socket.data', socket: 1, bytes: 'a'.repeat(65_537) },
  )
  expect(client.log).toEqual(['65536', '1'])
})

test('a partial response continues until the connection ends', () => {
  const rest: ProgramInput[] = [
    { type: 'socket.data', socket: 1, bytes: 'two' },
    { type: 'socket.end', socket: 1 },
  ]
  expect(run('stream', CONNECTED, { ...WITHOUT_BODY, isPartial: true, body: 'one' }, ...rest).log).toEqual([
    'one',
    'two',
    'ended',
  ])
})

test.for([
  ['fetchStatus', '200'],
  ['discard', 'ended'],
] as const)('%s needs no body', ([name, line]) => {
  const client = run(name, CONNECTED, WITHOUT_BODY)
  expect([client.log, client.listEffects('unsupported'), client.exit?.code]).toEqual([[line], [], 0])
})

test.for(['fetchText', 'fetchStream', 'read'])('%s of an unknown body is unsupported', (name) => {
  expect(run(name, CONNECTED, WITHOUT_BODY).listEffects('unsupported')).toMatchObject([
    { call: 'reading the body of a response from 10.0.0.2, which is not a program' },
  ])
})

test.for([
  ['ask', ['reading bytes from 10.0.0.2:80, which is not a program']],
  ['awaitGreeting', ['reading bytes from 10.0.0.2:80, which is not a program']],
  ['http2', ['reading bytes from 10.0.0.2:80, which is not a program']],
  ['tell', []],
] as const)('another protocol is unsupported only if the program waits for an answer: %s', ([name, calls]) => {
  expect(
    run(name, CONNECTED)
      .listEffects('unsupported')
      .map(({ call }) => call),
  ).toEqual(calls)
})

test('the idle connection that fetch opens after a timeout waits for no answer', () => {
  const client = new DrivenProgram(program).start({ args: ['fetchBriefly'] })
  client.send(CONNECTED)
  client.run(1_500).send({ type: 'socket.connected', socket: 2, ...ENDPOINTS })
  expect(client.run(1_000).listEffects('unsupported')).toEqual([])
})

test('fetch assumes that TLS succeeds, and gives up a connection that is not answered', () => {
  const client = run('fetchSecurely')
  expect(client.listEffects('assumption')).toMatchObject([{ feature: 'tls' }])
  expect(client.listEffects('socket.connect')).toMatchObject([{ port: 443 }])
  expect(client.log).toEqual(['UND_ERR_CONNECT_TIMEOUT'])
})

test('a connection tries the next address after the attempt timeout', () => {
  const records = ['10.0.0.2', '10.0.0.3'].map((value) => ({
    name: 'peers.',
    record: 'A' as const,
    ttlSeconds: 30,
    value,
  }))
  const client = new DrivenProgram(program).start({ args: ['connectByName'] })
  client.send({ type: 'dns.answer', id: 1, records })
  expect(client.run(getDefaultAutoSelectFamilyAttemptTimeout() - 1).listEffects('socket.connect')).toHaveLength(1)
  expect(client.run(1).listEffects('socket.connect').at(-1)).toMatchObject({ socket: 2, ip: '10.0.0.3' })
})

// These values were read with getsockopt(2) from real sockets of Node.js 26 on Linux.
test.for([
  ['probeSoon', { idleMs: 5_000, intervalMs: 1_000, count: 10 }],
  ['probeLate', { idleMs: 7_200_000, intervalMs: 75_000, count: 9 }],
] as const)('%s sets the keep-alive options %j', ([name, keepAlive]) => {
  expect(run(name, CONNECTED).listEffects('socket.keepAlive').at(-1)).toMatchObject({ keepAlive })
})

test('DNS answers have the shapes and errors of Node', () => {
  const answer = { type: 'dns.answer', id: 1, records: [] } as const
  expect(run('lookup', { ...answer, error: 'EAI_AGAIN' }).log).toEqual(['getaddrinfo EAI_AGAIN api'])
  const records = [{ name: 'db.', record: 'SRV', ttlSeconds: 30, value: '0 100 5432 db-0.db.' }] as const
  const [line = ''] = run('resolveSrv', { ...answer, records }).log
  expect(JSON.parse(line)).toMatchObject([{ name: 'db-0.db', port: 5432, priority: 0, weight: 100 }])
})

test("HTTP/2's respondWithFile is reported as not simulated", () => {
  expect(run('respondWithFile').listEffects('unsupported')).toMatchObject([{ call: 'fs (FileHandle)' }])
})
