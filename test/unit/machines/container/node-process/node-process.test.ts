import { expect, test } from 'vitest'
import { createTextFile, emptyFileSystem, withContainerFile } from '#machines/container/files'
import { nodeProcessMachine } from '#machines/container/node-process/node-process'
import type { ProcessReport } from '#machines/container/node-process/types'
import type { Packet, PacketReply } from '#protocol/packet'
import type { Program } from '#protocol/program'
import { toProgramReference } from '#protocol/program-registry'
import { expectFullCoverage, startMachine } from '#test/support/machine-harness'
import { createTestPacket, findSentEvent, getPacketOutcome } from '#test/support/packets'
import { createScriptedProgram } from '#test/support/scripted-program'

/** Logs the number and type of each input. A signal says what else to do. */
const logger = createScriptedProgram('logger.js', () => {
  let count = 0
  return (input, { files }) => {
    const detail = input.type === 'socket.data' ? input.bytes : input.type
    const output = { type: 'output', stream: 'stdout', text: `${++count} ${detail}` } as const
    if (input.type === 'start') return [output, { type: 'listen', port: 80, isLoopbackOnly: false }]
    if (input.type !== 'signal') return [output]
    if (input.name === 'exit') return [{ type: 'exit', code: 1, crash: { message: 'boom', place: 'a.ts:1:1' } }]
    if (input.name === 'sleep') return [{ type: 'wake', atMs: Number.MAX_SAFE_INTEGER }]
    if (input.name === 'query') return [{ type: 'dns.query', id: 1, name: 'web', record: 'A' }]
    if (input.name === 'send') return [{ type: 'socket.data', socket: -1, bytes: 'a' }]
    if (input.name === 'connect') return [{ type: 'socket.connect', socket: 1, ip: '10.244.0.9', port: 80, host: 'b' }]
    if (input.name === 'request') return [{ type: 'socket.data', socket: 1, bytes: 'a' }]
    const keepAlive = { idleMs: 5_000, intervalMs: 1_000, count: 10 }
    if (input.name === 'probe') return [{ type: 'socket.keepAlive', socket: -1, keepAlive }]
    if (input.name === 'write') {
      files.change('/a', { type: 'create', kind: 'file', mode: 0o644 }, 0)
      files.change('/a', { type: 'write', position: 0, bytes: Buffer.from('own') }, 0)
    }
    return [{ ...output, text: new TextDecoder().decode(files.read('/a', 0, Infinity)) }]
  }
})

const start = (program: Program = logger, requestCpuMs = 0) =>
  startMachine(nodeProcessMachine, {
    program: toProgramReference(program),
    pod: 'default/a',
    containerName: 'main',
    source: { ip: '10.244.0.2', firstHop: 'netfilter/host' },
    files: emptyFileSystem,
    faults: {},
    faultOrigins: {},
    requestCpuMs,
    start: { type: 'start', pid: 1 },
  })
type Process = ReturnType<typeof start>
const getReport = (actor: Process) => findSentEvent<ProcessReport | undefined>(actor, 'process.report')
const getLog = (actor: Process) => getReport(actor)?.output.map(({ text }) => text) ?? []
const signal = (name: string) => ({ type: 'process.signal', name })
const TIMER = { type: 'timer.due' }
const request = createTestPacket('10.244.0.2')
const peer = { process: 'node-process/b', socket: 1, ip: '10.244.0.9', port: 80 }
const connect = () => start().on(createTestPacket('10.244.0.2', 80, { kind: 'connect', peer }))
function createSegment(sequence: number, bytes: string): Packet {
  const message = { type: 'socket.data', socket: -1, bytes }
  return createTestPacket('10.244.0.2', 80, { kind: 'segment', to: peer.process, sequence, message })
}

test('an earlier snapshot continues from its own inputs, however many there are', () => {
  let actor = start()
  for (let i = 0; i < 12_000; i++) actor = actor.on(TIMER)
  expect(getLog(actor.on(TIMER).on(TIMER))).toEqual(['12003 timer'])
  expect(getLog(actor.on(TIMER))).toEqual(['12002 timer'])
})

test('a rebuild with other effects ends the process, and names the program', () => {
  let count = 0
  const actor = start(
    createScriptedProgram('leaky.js', () => () => [{ type: 'output', stream: 'stdout', text: String(count++) }]),
  )
  actor.on(TIMER)
  const rebuilt = actor.on(TIMER)
  expect(getLog(rebuilt).join()).toMatch(/leaky\.js is not deterministic.*input 1 \(start\).*"0".*"2"/)
  expect(rebuilt.context.exitCode).toBe(137)
})

test('a response of the API server is dropped if its socket has been closed', () => {
  const messages = [{ type: 'http.response', socket: 1, status: 200 }]
  expect(getLog(start().on({ type: 'api.received', messages }))).toEqual([])
})

test('a request waits for its CPU time, and later inputs wait behind it', () => {
  const busy = start(logger, 20).on(request)
  expect(findSentEvent(busy, 'cpu.enqueue')).toMatchObject({ id: -1, cpuMs: 20 })
  expect([getLog(busy), getLog(busy.on(TIMER))]).toEqual([['2 socket.accepted'], []])
  const done = busy.on(TIMER).on({ type: 'cpu.done', id: -1 })
  expect(getLog(done)).toEqual(['3 http.request', '4 timer'])
  expect(getPacketOutcome(done)).toMatchObject({ reason: expect.stringContaining('does not respond') })
})

test('a request is dropped once hundreds wait for their CPU time', () => {
  let actor = start(logger, 20)
  for (let i = 0; i < 200; i++) actor = actor.on(request)
  expect(getPacketOutcome(actor)).toMatchObject({ kind: 'pending' })
  for (let i = 0; i < 800; i++) actor = actor.on(request)
  expect(getPacketOutcome(actor)).toMatchObject({ kind: 'dropped', reason: expect.stringContaining('listen backlog') })
})

test('a waiting client hears of the start of a slowdown, but not of each change', () => {
  const slowed = start(logger, 20).on(request).on({ type: 'cpu.slowdownChanged', slowdown: 'a' })
  expect(getPacketOutcome(slowed)).toMatchObject({ kind: 'pending', reason: expect.stringMatching(/slowed by a$/) })
  expect(slowed.on({ type: 'cpu.slowdownChanged', slowdown: 'b' }).effectsOfType('send')).toEqual([])
})

test('a request from another program costs CPU time, and other data does not', () => {
  const connected = start(logger, 20).on(createTestPacket('10.244.0.2', 80, { kind: 'connect', peer }))
  const findWork = (bytes: string) => findSentEvent(connected.on(createSegment(0, bytes)), 'cpu.enqueue')
  expect([findWork('GET / HTTP/1.1\r\n'), findWork('PING')]).toMatchObject([{ cpuMs: 20 }, undefined])
})

test('held data reaches the program in order, even if it is released during a pause', () => {
  const fault = (action: string) => ({ type: 'call.fault', socket: -1, fault: { action } })
  const setFaults = (faults: object) => ({ type: 'process.faults', faults, faultOrigins: {} })
  const held = connect().on(fault('hold')).on(createSegment(0, 'a'))
  expect(getLog(held)).toEqual([])
  const paused = held
    .on(fault('hold'))
    .on(setFaults({ isPaused: true }))
    .on(createSegment(1, 'b'))
  expect(getLog(paused.on(fault('release')).on(setFaults({})))).toEqual(['3 a', '4 b'])
})

test('inputs wait during a pause', () => {
  const paused = start()
    .on({ type: 'process.faults', faults: { isPaused: true }, faultOrigins: {} })
    .on(TIMER)
    .on(request)
  expect([paused.state, getLog(paused)]).toEqual(['alive.paused', []])
  expect(getPacketOutcome(paused)).toMatchObject({ kind: 'pending', accepted: true })
  const resumed = paused.on({ type: 'process.faults', faults: {}, faultOrigins: {} })
  expect(getLog(resumed)).toEqual(['2 timer', '3 socket.accepted', '4 http.request'])
})

test("the container's files replace those of the process", () => {
  const [files] = withContainerFile(emptyFileSystem, '/a', createTextFile('other'))
  const written = start().on(signal('write'))
  const replaced = written.on({ type: 'process.files', files })
  expect([written, replaced].map((actor) => getLog(actor.on(signal('read'))))).toEqual([['own'], ['other']])
})

test('a client that gives up ends its connection', () => {
  const actor = start().on(request).on({ type: 'connection.closed', connection: 1 }, { from: request.client })
  expect(getLog(actor)).toEqual(['4 socket.end'])
})

test('a DNS query gets its answer', () => {
  const querying = start().on(signal('query'))
  const from = querying.effectsOfType('spawn')[0]?.address ?? ''
  const result = { ip: '10.0.0.1', records: [] }
  expect(getLog(querying.on({ type: 'request.finished', result }, { from }))).toEqual(['3 dns.answer'])
})

test('segments reach the program in order', () => {
  const early = connect().on(createSegment(1, 'b'))
  expect(getLog(early)).toEqual([])
  expect(getLog(early.on(createSegment(0, 'a')))).toEqual(['3 a', '4 b'])
})

test('an injected error answers the HTTP request of another program', () => {
  const failing = connect().on({ type: 'process.faults', faults: { httpStatus: 503 }, faultOrigins: {} })
  expect(getLog(failing.on(createSegment(0, 'PING')))).toEqual(['3 PING'])
  const answered = failing.on(createSegment(0, 'GET / HTTP/1.1\r\n\r\n'))
  expect(getLog(answered)).toEqual(['3 socket.end'])
  expect(answered.effectsOfType('send')[1]).toHaveProperty(
    'event.payload.message.bytes',
    expect.stringMatching(/^HTTP\/1.1 503/),
  )
})

test('a segment that arrives twice reaches the program once', () => {
  const again = connect().on(createSegment(0, 'a')).on(createSegment(0, 'a'))
  expect(getLog(again)).toEqual([])
  expect(findSentEvent<Packet>(again, 'packet').payload).toMatchObject({ sequence: 1, message: { type: 'tcp.ack' } })
})

test.each([
  ['send', 924_600],
  ['probe', 15_000],
])('a connection whose peer is silent fails after "%s" and %i ms', (name, expectedMs) => {
  let actor = connect().on(signal(name))
  let elapsedMs = 0
  for (let timer = actor.effectsOfType('setTimer')[0]; timer; timer = actor.effectsOfType('setTimer')[0]) {
    elapsedMs += timer.afterMs
    actor = actor.on(timer.event)
  }
  expect([elapsedMs, getLog(actor)]).toEqual([expectedMs, ['4 socket.failed']])
})

test('a segment that a fault delays is sent when it is due, or when the process ends', () => {
  const slow = connect()
    .on({ type: 'process.faults', faults: { requestMs: 900 }, faultOrigins: {} })
    .on(signal('send'))
  const [delay, retransmission] = slow.effectsOfType('setTimer')
  const sendsData = (event = TIMER) => JSON.stringify(slow.on(event).effectsOfType('send')).includes('socket.data')
  expect([retransmission?.event, delay?.event, signal('exit')].map(sendsData)).toEqual([false, true, true])
})

test.each([
  [{ reason: 'unreachable' }, []],
  [{ reason: 'unreachable', cause: 'partition' }, []],
  [{ reason: 'ended' }, []],
  [{ reason: 'unreachable', cause: 'reset' }, ['3 socket.failed']],
  [{ reason: 'crashed' }, ['3 socket.failed']],
])('the loss of a peer by %j gives %j', (loss, log) => {
  expect(getLog(connect().on({ type: 'peer.lost', address: peer.process, ...loss }))).toEqual(log)
})

test('a host without the peer resets only the connections that have sent something', () => {
  const refusal = { type: 'send.refused', to: peer.process }
  expect(getLog(connect().on(refusal))).toEqual([])
  expect(getLog(connect().on(signal('send')).on(refusal))).toEqual(['4 socket.failed'])
})

test.each([
  [signal('exit'), 'socket.data'],
  [{ type: 'process.kill' }, 'socket.end'],
])('after %j, a request that has just been lost is sent again as %s', (end, type) => {
  const connecting = start().on(signal('connect'))
  const from = connecting.effectsOfType('spawn')[0]?.address ?? ''
  const open = connecting.on({ type: 'request.finished', result: { peer } }, { from })
  const resent = open.on(signal('request')).on(end).on({ type: 'retransmission.due', socket: 1, attempts: 0 })
  expect(findSentEvent<Packet>(resent, 'packet').payload).toMatchObject({ sequence: 0, message: { type } })
})

test('an exit is reported with its crash, and resets the open requests', () => {
  const exited = start().on(request).on(signal('exit'))
  expect(getReport(exited)).toMatchObject({ exitCode: 1, crash: { message: 'boom' } })
  expect(findSentEvent<PacketReply>(exited, 'packet.reply').outcome.kind).toBe('reset')
  expect(getPacketOutcome(exited.on(request))?.kind).toBe('refused')
  expect(exited.after('orphan timeout').done).toBe(true)
})

test.each([{ type: 'process.kill' }, signal('exit')])('no timer of the program is pending after %j', (end) => {
  const sleeping = start().on(signal('sleep'))
  expect(sleeping.effectsOfType('setTimer')).toMatchObject([{ key: 'program' }])
  expect(sleeping.on(end).effectsOfType('cancel')).toContainEqual({ do: 'cancel', key: 'program' })
})

test('a killed process sends FIN, and answers further data with a reset', () => {
  const killed = connect().on({ type: 'process.kill' })
  expect(findSentEvent<Packet>(killed, 'packet').payload).toMatchObject({ message: { type: 'socket.end' } })
  const reset = findSentEvent<Packet>(killed.on(createSegment(0, 'a')), 'packet')
  expect(reset.payload).toMatchObject({ message: { type: 'socket.reset', socket: 1 } })
})

expectFullCoverage(nodeProcessMachine)
