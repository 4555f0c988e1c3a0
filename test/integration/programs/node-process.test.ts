import { beforeAll, describe, expect, test } from 'vitest'
import type { ProgramEffect } from '#protocol/program'
import { type Cluster, createCluster } from '#runtime/public-api/index'
import { createScriptedProgram } from '#test/support/scripted-program'
import { sampleRows } from '#test/support/soak'

/** Counts and echoes requests on port 80, and echoes bytes. The path `/hang` gets no response. */
const server = createScriptedProgram('src/server.ts', () => {
  let count = 0
  const log = (text: string): ProgramEffect => ({ type: 'output', stream: 'stdout', text: `${text}\n` })
  return (input, { wallClockMs }) => {
    if (input.type === 'start')
      return [
        log(`pid ${input.pid} args ${input.args}`),
        { type: 'listen', port: 80, isLoopbackOnly: false },
        { type: 'listen', port: 81, isLoopbackOnly: true },
      ]
    if (input.type === 'signal') return [log(input.name), { type: 'exit', code: 3 }]
    if (input.type === 'socket.data') return [input]
    if (input.type !== 'http.request' || input.path === '/hang') return []
    const { socket, method, path, body = '', headers } = input
    if (path === '/crash') return [{ type: 'exit', code: 1, crash: { message: 'Error: boom', place: 'a.ts:1:1' } }]
    if (path === '/healthz') return [{ type: 'http.response', socket, status: headers?.['x-probe'] ? 200 : 400 }]
    const reply = { 'x-count': String(++count), 'x-time': String(wallClockMs), 'x-echo': headers?.['x-echo'] ?? '' }
    return [{ type: 'http.response', socket, status: 200, headers: reply, body: `${method} ${path} ${body}` }]
  }
})

/** Connects to the host and port in its arguments, sends a number every second, and logs what it gets. */
const client = createScriptedProgram('client.js', () => {
  let [host, port, count, isHttp] = ['', 0, 0, false]
  const log = (text: string): ProgramEffect => ({ type: 'output', stream: 'stdout', text: `${text}\n` })
  return (input, { monotonicMs }) => {
    if (input.type === 'start') {
      ;[host, port] = [input.args[0] ?? '', Number(input.args[1])]
      return [{ type: 'dns.query', id: 1, name: host, record: 'A' }]
    }
    if (input.type === 'dns.answer') {
      if (input.error !== undefined) return [log(input.error)]
      return [{ type: 'socket.connect', socket: 1, ip: input.records.at(-1)?.value ?? '', port, host }]
    }
    if (input.type === 'socket.connected') isHttp = input.mode === 'http'
    if (input.type === 'socket.connected' || input.type === 'timer')
      return [
        isHttp
          ? { type: 'http.request', socket: 1, method: 'GET', path: '/' }
          : { type: 'socket.data', socket: 1, bytes: String(++count) },
        { type: 'wake', atMs: monotonicMs + 1_000 },
      ]
    if (input.type === 'socket.data') return [log(input.bytes)]
    if (input.type === 'http.response') return [log(`status ${input.status}`)]
    return [log(input.type === 'socket.failed' ? input.code : input.type), { type: 'wake', atMs: undefined }]
  }
})

const pod = (name: string, container: string, node = 'node-1') =>
  `{apiVersion: v1, kind: Pod, metadata: {name: ${name}, labels: {app: ${name}}}, spec: {nodeName: ${node}, containers: [{name: main, ${container}}]}}`
const service = (name: string) =>
  `{apiVersion: v1, kind: Service, metadata: {name: ${name}}, spec: {selector: {app: ${name}}, ports: [{name: a, port: 80}, {name: b, port: 81}]}}`
const readLog = (cluster: Cluster, name: string) => cluster.logs(name).trim().split('\n')
const countUp = (length: number) => Array.from({ length }, (_, i) => String(i + 1))
const getCount = (cluster: Cluster) => cluster.request('http://api/').headers?.['x-count']

let base: Cluster
beforeAll(() => {
  const images = [
    { image: 'server', program: server },
    { image: 'client', program: client },
  ]
  base = createCluster({ nodes: 2, images, ingress: true })
  const probe = 'readinessProbe: {httpGet: {path: /healthz, port: 80, httpHeaders: [{name: X-Probe, value: a}]}}'
  base.apply(pod('api', `image: server, ${probe}`))
  base.apply(pod('web', 'image: nginx'))
  for (const name of ['api', 'web']) base.apply(service(name))
  base.apply(
    '{apiVersion: networking.k8s.io/v1, kind: Ingress, metadata: {name: api}, spec: {rules: [{host: shop.test, http: {paths: [{path: /orders, pathType: Exact, backend: {service: {name: api, port: {number: 80}}}}]}}]}}',
  )
  base.waitForReady()
  base.run('2s')
})

function startPod(name: string, container: string): Cluster {
  const cluster = base.fork()
  cluster.apply(pod(name, container, 'node-2'))
  cluster.runUntil((c) => c.pod(name).object?.status?.phase === 'Running')
  cluster.run('3s')
  return cluster
}

describe('starting', () => {
  test.each([
    ['args: [a]', 'pid 1 args a', true],
    ['command: [node, --require, x, dist/server.js, a]', 'pid 1 args a', true],
    ['command: [npm, -s, start]', 'pid 3 args', true],
    ['command: [sh, -c, "node migrate.js && node server.js"]', 'pid 1 args', true],
    ['command: [sh, -c, "node server.js; echo done"]', 'pid 2 args', false],
    ['command: [sh, -c, "node server.js | cat"]', 'pid 2 args', false],
    ['command: [/sbin/tini, -g, -p, SIGTERM, --, node, server.js, -a]', 'pid 2 args -a', true],
    ['args: [dumb-init, node, server.js]', 'pid 2 args', true],
    ['command: [catatonit, --, node, server.js, a]', 'pid 2 args a', true],
    ['command: [sh, -c, "node migrate.js && tini -- node server.js"]', 'pid 2 args', true],
    ['command: [sh, -c, "tini node server.js; echo done"]', 'pid 3 args', false],
  ])('%s logs "%s"', (fields, line, getsSigterm) => {
    const cluster = startPod('app', `image: server, ${fields}`)
    expect(readLog(cluster, 'app')).toEqual([line])
    const { now } = cluster.system
    cluster.kubectl.delete('pod/app')
    expect(cluster.system.now - now < 30_000).toBe(getsSigterm)
  })

  test.each([
    ['node index.js', 'program-entry'],
    ['node -e 1', 'skipped-command'],
    ['pm2-runtime server.js', 'unsupported-call'],
    ['. /app/env.sh; node server.js', 'unsupported-call'],
    ['node server.js & node server.js', 'unsupported-call'],
  ])('%s is reported as %s', (script, feature) => {
    const cluster = startPod('app', `image: server, command: [sh, -c, "${script}"]`)
    expect(cluster.assumptions).toContainEqual(expect.objectContaining({ feature }))
  })
})

describe('serving', () => {
  const order = { method: 'POST', headers: { 'X-Echo': 'hi' }, body: 'tea' }
  test.each([
    ['http://api/orders?id=1', {}],
    ['http://shop.test/orders?id=1', { from: 'outside' }],
  ] as const)('%s carries a method, a query, headers and bodies', (url, options) => {
    expect(base.fork().request(url, { ...order, ...options })).toMatchObject({
      status: 200,
      headers: { 'x-echo': 'hi' },
      body: 'POST /orders?id=1 tea',
    })
  })

  test('only a request through the ingress controller assumes that its connection is not reused', () => {
    const cluster = base.fork()
    const listAssumed = () => cluster.assumptions.filter(({ feature }) => feature === 'ingress-keep-alive')
    cluster.request('http://api/orders')
    expect(listAssumed()).toEqual([])
    cluster.request('http://shop.test/orders', { from: 'outside' })
    expect(listAssumed()).toMatchObject([{ category: 'assumed', object: expect.stringContaining('/api') }])
  })

  test.each([
    [80, true],
    [82, false],
  ])('a gRPC probe of port %i is assumed to succeed if the program listens: %s', (port, isReady) => {
    const cluster = startPod('app', `image: server, readinessProbe: {grpc: {port: ${port}}, periodSeconds: 1}`)
    expect(cluster.pod('app').ready).toBe(isReady)
    expect(cluster.assumptions).toContainEqual(expect.objectContaining({ feature: 'grpc-probe' }))
  })

  test('only its own pod reaches a listener on the loopback interface', () => {
    const cluster = base.fork()
    expect(cluster.request('http://api:81/').failure?.error).toBe('refused')
    const curl = ['curl', '-si', '-H', 'X-Echo: hi', '-d', 'a=1', '-d', 'b=2', 'localhost:81/x?y']
    expect(cluster.exec('api', curl).stdout).toMatch(/x-echo: hi\r\n\r\nPOST \/x\?y a=1&b=2$/)
  })

  test("the API server's proxy passes a request on, and only a forwarded port reaches the loopback interface", () => {
    const { kubectl } = base.fork()
    const message = { method: 'PUT', headers: { 'x-echo': 'hi' }, body: 'tea' }
    const send = (name: string, subresource: 'proxy' | 'portforward', body: object) =>
      kubectl.request({ verb: 'create', resource: 'pods', namespace: 'default', name, subresource, body })
    const expected = { status: 200, headers: { 'x-echo': 'hi' }, body: 'PUT /a tea' }
    expect(send('api:80', 'proxy', { path: '/a', message }).response).toMatchObject(expected)
    expect(() => send('api:81', 'proxy', { path: '/a', message })).toThrow('connection refused')
    const forwarded = { port: 81, path: '/a', message: { ...message, isLoopback: true } }
    expect(send('api', 'portforward', forwarded).response).toMatchObject(expected)
  })

  test('an exec of node is not the program', () => {
    const cluster = base.fork()
    expect(() => cluster.exec('api', ['sh', '-c', 'node server.js'])).toThrow(/node/)
    cluster.exec('api', ['kill', '-HUP', '1'])
    cluster.run(10)
    expect(readLog(cluster, 'api')).toEqual(['pid 1 args ', 'SIGHUP'])
  })

  test('a crash resets the request, and the container restarts with a new instance', () => {
    const cluster = base.fork()
    expect(getCount(cluster)).toBe('1')
    expect(cluster.request('http://api/crash').failure?.error).toBe('reset')
    cluster.run('30s')
    expect(cluster.pod('api').object?.status?.containerStatuses?.[0]?.lastState?.terminated?.exitCode).toBe(1)
    expect(getCount(cluster)).toBe('1')
  })

  test('a paused program handles its requests only afterwards', () => {
    const cluster = base.fork()
    cluster.faults.inject({ kind: 'pause', pods: 'pod/api', duration: '3s' })
    expect(cluster.request('http://api/').failure).toMatchObject({ error: 'timeout', faultId: expect.any(Number) })
    cluster.run('3s')
    expect(getCount(cluster)).toBe('2')
  })

  test('errors, latency and clock skew apply', () => {
    const cluster = base.fork()
    cluster.faults.inject({ kind: 'fail-http', pods: 'pod/api', status: 503, duration: '1s' })
    expect(cluster.request('http://api/').status).toBe(503)
    cluster.run('1s')
    const getTime = () => Number(cluster.request('http://api/').headers?.['x-time'])
    const before = getTime()
    cluster.faults.inject({ kind: 'skew', host: 'node-1', offset: '1h' })
    expect(getTime() - before).toBeCloseTo(3_600_000, -2)
    cluster.faults.inject({ kind: 'slow-http', pods: 'pod/api', latency: 300 })
    expect(cluster.request('http://api/').durationMs).toBeCloseTo(300, -2)
  })

  test('no probe of a program is skipped as idle time', () => {
    const cluster = base.fork()
    cluster.run('5m')
    expect(cluster.system.idle.skippedMs).toBe(base.system.idle.skippedMs)
  })
})

describe('connecting', () => {
  test.each([
    ['web, "80"', 'status 200'],
    ['web, "81"', 'ECONNREFUSED'],
    ['missing, "80"', 'ENOTFOUND'],
  ])('to %s gives %s', (args, line) => {
    expect(readLog(startPod('app', `image: client, args: [${args}]`), 'app')[0]).toBe(line)
  })

  let connected: Cluster
  beforeAll(() => {
    connected = startPod('app', 'image: client, args: [api, "80"]')
  })

  test.each([
    { kind: 'partition', pods: 'pod/app' },
    { kind: 'partition', from: 'node-1', to: 'node-2' },
    { kind: 'delay', pods: 'pod/app', latency: '20s' },
    { kind: 'pause', pods: 'pod/api' },
  ] as const)('data waits during %o, and then arrives in order', (fault) => {
    const cluster = connected.fork()
    const before = readLog(cluster, 'app')
    cluster.faults.inject({ ...fault, duration: '5s' })
    cluster.run('4s')
    expect(readLog(cluster, 'app')).toEqual(before)
    cluster.run('10s')
    expect(readLog(cluster, 'app')).toEqual(countUp(before.length + 14))
  })

  test.each([
    [{ kind: 'crash', pods: 'pod/api' }, 'socket.end'],
    [{ kind: 'power', host: 'node-1', duration: '10s' }, 'ECONNRESET'],
    [{ kind: 'reset', from: 'node-1', to: 'node-2' }, 'ECONNRESET'],
  ] as const)('after %o the client sees %s', (fault, line) => {
    const cluster = connected.fork()
    cluster.faults.inject(fault)
    cluster.run('50s')
    expect(readLog(cluster, 'app').at(-1)).toBe(line)
  })

  test('a fork at any step continues as the original does', () => {
    const original = connected.fork()
    original.traffic('http://api/', { perSecond: 2 })
    const endMs = original.system.now + 1_100
    const forks: Cluster[] = []
    while (original.system.now < endMs) {
      forks.push(original.fork())
      original.system.step()
    }
    const finish = (cluster: Cluster) => {
      cluster.run(endMs + 1_000 - cluster.system.now)
      return [readLog(cluster, 'app'), getCount(cluster), cluster.system.now]
    }
    const expected = finish(original)
    expect(forks.length).toBeGreaterThan(30)
    for (const fork of sampleRows(forks, 20)) expect(finish(fork)).toEqual(expected)
  })
})
