/** What the oracle cannot compare with Node: isolation from the host, and what is not simulated. */
import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { loadProgram } from '#cli/programs/load-program'
import { createCluster } from '#runtime/public-api/index'
import { createSymbolicLink } from '#test/support/prerequisites'
import { DrivenProgram, loadSource } from '#test/support/program-instance'

const run = async (...args: Parameters<typeof loadSource>) => new DrivenProgram(await loadSource(...args)).start().run()
const loadLibrary = (name: string) => loadProgram(new URL(`libraries/${name}.mjs`, import.meta.url))

test.for([
  ['child_process.spawn', "import { spawn } from 'node:child_process'", "spawn('ls')"],
  [
    'worker_threads.Worker',
    "import { Worker } from 'node:worker_threads'; class A extends Worker {}",
    'new A("/a.js")',
  ],
  ['Waiting for the clock in a synchronous loop', '', 'while (Date.now() > 0);'],
  [
    'a file of more than 256 MiB',
    "import fs from 'node:fs'; import os from 'node:os'",
    "fs.writeSync(fs.openSync(os.tmpdir() + '/a', 'w'), 'a', 2 ** 28)",
  ],
] as const)('%s is reported, although the program catches the error', async ([call, prelude, statement]) => {
  const program = await run(`${prelude}\ntry { ${statement} } catch {}`)
  expect(program.listEffects('unsupported')).toMatchObject([{ call }])
  expect(program.exit?.code).toBe(0)
})

test.for([
  [1, undefined],
  [7, 143],
] as const)('without a handler for SIGTERM, the exit code of PID %d is %s', async ([pid, code]) => {
  const program = new DrivenProgram(await loadSource('setInterval(() => {}, 1000)')).start({ pid })
  program.send({ type: 'signal', name: 'SIGTERM' })
  expect(program.exit?.code).toBe(code)
})

test('listeners that Linux would tell apart by their address are reported, and get no EADDRINUSE', async () => {
  const program = await run(`import { createServer } from 'node:net'
    process.on('uncaughtException', ({ code }) => console.log(code))
    for (const [i, host] of ['127.0.0.1', '0.0.0.0', '::', '::1'].entries())
      setTimeout(() => createServer().listen(80, host), i + 1)
    setTimeout(() => createServer().listen({ port: 81, host: '::', ipv6Only: true }), 9)`)
  expect(program.log).toEqual(['EADDRINUSE', 'EADDRINUSE', 'ERR_NOT_SIMULATED', 'ERR_NOT_SIMULATED'])
})

test('common uses of the handles of stdout and of a TLS context work', async () => {
  const { exit } = await run(`import { createSecureContext } from 'node:tls'
    process.stdout._handle.setBlocking(true)
    createSecureContext().context.addCACert('')`)
  expect(exit).toEqual({ type: 'exit', code: 0 })
})

test("a file's web stream works", async () => {
  const { log } = await run(`import { open } from 'node:fs/promises'
    const stream = (await open('/app/package.json')).readableWebStream()
    console.log(await stream.getReader().read().then(({ value }) => value.byteLength))`)
  expect(log).toContain('2')
})

test('time follows the clocks of the input, and chance follows the seed', async () => {
  const program = await loadSource(`setTimeout(() => {
    console.log(new Date(), performance.now(), process.hrtime(), new Intl.DateTimeFormat().format())
    console.log(Math.random(), crypto.randomUUID())
  }, 1500)`)
  const [first, again, other] = [1, 1, 2].map((seed) => new DrivenProgram(program).start({ seed }).run().log)
  expect(first?.[0]).toBe('2025-01-01T00:00:01.500Z 1500 [ 1, 500000000 ] 1/1/2025')
  expect(again).toEqual(first)
  expect(other?.[1]).not.toBe(first?.[1])
})

test('metrics are those of an idle process', async () => {
  const { log, exit, effects } = await run(`import { monitorEventLoopDelay, PerformanceObserver } from 'node:perf_hooks'
    import v8 from 'node:v8'
    new PerformanceObserver(() => {}).observe({ entryTypes: ['gc'] })
    const { heapUsed } = process.memoryUsage()
    console.log(v8.getHeapStatistics().used_heap_size / heapUsed, v8.getHeapSpaceStatistics()[0].space_used_size / heapUsed)
    console.log(monitorEventLoopDelay({ resolution: 20 }).percentile(99).toPrecision(3))
    setTimeout(() => console.log(performance.eventLoopUtilization({ idle: 100 })), 500)
    setInterval(() => {}, 1000).unref()
    setImmediate(() => {})
    console.log(process.getActiveResourcesInfo())`)
  expect(log).toEqual(['1 1', '2.00e+7', "[ 'Timeout', 'Immediate' ]", '{ idle: 400, active: 0, utilization: 0 }'])
  expect(effects).toContainEqual({
    type: 'assumption',
    feature: 'program-runtime',
    detail: 'reads process.memoryUsage',
  })
  expect(exit?.code).toBe(0)
})

test("require reads the container's JSON files once", async () => {
  const program = await run({
    'main.cjs': `const path = '/tmp/a.json'
    const read = (text) => (require('fs').writeFileSync(path, text), require(path))
    try { require(path) } catch ({ code }) { console.log(code, read('1'), read('2')) }`,
  })
  expect(program.log).toEqual(['MODULE_NOT_FOUND 1 1'])
  expect(program.listEffects('unsupported')).toEqual([])
})

describe('isolation', () => {
  test('a failed import, a broken addon, call sites and a linked script show nothing of the host', async () => {
    const program = await loadSource({
      'app/main.cjs': `try { require('../private') } catch { console.log(require('fs').existsSync('/app-linked-1')) }
        try { require('./broken.node') } catch ({ message }) { console.log(message.includes(process.env.ROOT)) }
        const names = require('util').getCallSites(50).map(({ scriptName }) => scriptName)
        console.log(names[0], names.filter((name) => !name.startsWith('node:')).length)`,
      'app/package.json': '{}',
      'app/broken.node': '',
      'app/start.sh': '',
      'app/.env': '',
      'private/key': '',
    })
    const { root } = program.source
    const { log } = new DrivenProgram(program).start({ env: { ROOT: root } }).run()
    expect(log).toEqual(['false', 'false', '/app/main.cjs 1'])

    const links = { 'outside.sh': '../private/key', 'hidden.sh': '.env', 'inside.sh': 'start.sh' }
    for (const [name, target] of Object.entries(links)) createSymbolicLink(target, join(root, name))
    const { image } = await loadProgram(join(root, 'main.cjs'))
    expect(image?.shellScripts).toEqual({ 'inside.sh': '', 'start.sh': '' })
  })

  test('instances of the supported libraries have equal effects', async () => {
    const program = await loadLibrary('frameworks')
    const first = new DrivenProgram(program).start()
    const second = new DrivenProgram(program).start()
    expect(first.listEffects('listen').map(({ port }) => port)).toEqual([1, 2, 3, 4])
    expect([...first.listEffects('unsupported'), ...first.listEffects('exit')]).toEqual([])
    expect(second.effects).toEqual(first.effects)
  })
})

test('pino logs to standard output', async () => {
  const { log, exit } = new DrivenProgram(await loadLibrary('pino')).start().run()
  expect(log.map((line) => JSON.parse(line))).toMatchObject([
    { time: Date.UTC(2025, 0, 1), pid: 7, hostname: 'pod', service: 'api', password: '[Redacted]', msg: 'started' },
    {
      level: 50,
      err: { stack: expect.stringMatching(/^Error: failed\n +at .*\(file:\/\/\/app\/\S+pino\.mjs:5:31\)\n/) },
    },
  ])
  expect(exit?.code).toBe(0)
})

test("pino's transports log through the example's replacement for their thread", async () => {
  const alias = { 'thread-stream': './docs/examples/programs/thread-stream.cjs' }
  const program = await loadProgram(new URL('libraries/pino-transport.mjs', import.meta.url), { alias })
  const { log, exit } = new DrivenProgram(program).start().run()
  expect(log.map((line) => JSON.parse(line))).toMatchObject([{ msg: 'started' }])
  expect(exit?.code).toBe(0)
})

test("XState's actors are reported, beside the program's own inspector", async () => {
  const program = new DrivenProgram(await loadLibrary('xstate')).start().run()
  const findLast = (id: string) => program.listEffects('actor').findLast(({ machineId }) => machineId === id)
  expect(findLast('parent')).toMatchObject({ value: 'loaded', context: { count: 7 } })
  expect(findLast('child')).toMatchObject({ value: 'done' })
  expect(program.log).toEqual(['actor', 'actor', 'actor'])
})

test('the stand-in for Redis names a command that it lacks, in its reply and in its log', async () => {
  const client = await loadSource(`import { connect } from 'node:net'
    const socket = connect(6379, process.env.HOST).on('data', (reply) => console.log(String(reply)))
    for (const name of ['SUBSCRIBE', 'BLPOP']) socket.write(['*1', '$' + name.length, name, ''].join('\\r\\n'))`)
  const images = [
    { image: 'redis', program: await loadProgram('docs/examples/programs/databases/redis.mjs') },
    { image: 'client', program: client },
  ]
  const cluster = createCluster({ nodes: 1, images })
  const start = (name: string, host = '') => {
    cluster.apply(`{apiVersion: v1, kind: Pod, metadata: {name: ${name}},
      spec: {containers: [{name: main, image: ${name}, env: [{name: HOST, value: '${host}'}]}]}}`)
    cluster.run('15s')
  }
  start('redis')
  start('client', cluster.pod('redis').object?.status?.podIP)
  for (const pod of ['redis', 'client']) expect(cluster.logs(pod)).toMatch(/SUBSCRIBE.*BLPOP/s)
})
