import { expect, test } from 'vitest'
import { networkClientMachine } from '#machines/container/network/client'
import type { RequestFinished } from '#machines/container/network/types'
import { createClusterResolverConfig } from '#protocol/dns'
import { expectFullCoverage, startMachine } from '#test/support/machine-harness'
import { createTestPacket, findSentEvent } from '#test/support/packets'

const request = (fields: object = {}, id = 1) => ({
  type: 'request.start',
  id,
  source: { ip: '10.244.0.9', firstHop: 'netfilter/node-1' },
  request: {
    host: 'web',
    port: 80,
    payload: { kind: 'connect' },
    resolver: createClusterResolverConfig('a'),
    timeoutMs: 1_000,
    ...fields,
  },
})
const start = (fields?: object) =>
  startMachine(networkClientMachine, request(fields), undefined, { at: 5_000 }).after('start delay')
type Client = ReturnType<typeof start>
const reply = (actor: Client, outcome: object, id = actor.context.packetId) =>
  actor.on(
    { type: 'packet.reply', packet: { ...createTestPacket(''), id, trackedBy: ['netfilter/node-1'] }, outcome },
    { from: 'container/a' },
  )
const answer = (...values: string[]) => ({
  kind: 'dns',
  response: { answers: values.map((value) => ({ record: 'A', value })) },
})
const getResult = (actor: Client) => findSentEvent<RequestFinished>(actor, 'request.finished').result
const connect = (fields?: object) => reply(start(fields), answer('10.96.0.9'))
const OK = { kind: 'response', status: 200, server: 'default/web' }
const SERVER_LOST = { type: 'peer.lost', address: 'container/a', reason: 'ended' }

test.each([
  ['a.b.c.d.e', 'a.b.c.d.e.a.svc.cluster.local'],
  ['a.b.c.d.e.f', 'a.b.c.d.e.f'],
])('with ndots:5, the first query for %s is %s', (host, name) => {
  expect(findSentEvent(start({ host }), 'packet')).toMatchObject({ protocol: 'UDP', port: 53, payload: { name } })
})
test('a lookup tries the next search domain', () => {
  const second = reply(start({ payload: undefined }), answer())
  expect(findSentEvent(second, 'packet')).toMatchObject({ payload: { name: 'web.svc.cluster.local' } })
  expect(getResult(reply(second, answer('10.96.0.9'))).ip).toBe('10.96.0.9')
})
test('a kubectl command runs once the connection is open, and its result needs another packet', () => {
  const kubectl = { user: { name: 'a', groups: [] }, command: { command: 'line', argv: [], text: 'kubectl' } }
  const source = { ...request().source, apiserver: 'kube-apiserver/cp-1' }
  const input = { ...request({ host: '10.96.0.1', kubectl }), source }
  const running = reply(startMachine(networkClientMachine, input).after('start delay'), OK)
  expect(running.effects).toMatchObject([{ do: 'cancel' }, { do: 'spawn', machine: 'kubectl', input: kubectl }])
  const finished = { type: 'kubectl.finished', exitCode: 3 }
  expect(getResult(reply(running.on(finished), OK)).kubectl).toEqual(finished)
  expect(running.on({ type: 'client.close' }).effects).toContainEqual(expect.objectContaining({ do: 'stop' }))
})
test('a query is attempted twice', () => {
  const [dropped, refused] = [{ kind: 'dropped' }, { kind: 'refused' }]
  expect(getResult(reply(start(), dropped).after('DNS timeout').after('DNS timeout')).failure).toMatchObject({
    hop: 'dns',
    error: 'timeout',
  })
  expect(getResult(reply(reply(start(), refused), refused)).failure).toMatchObject({ hop: 'dns', error: 'refused' })
})
test('an answer is reused for less than a second', () => {
  const getState = (at: number) => reply(connect(), OK).on(request({}, 2), { at }).state
  expect([getState(5_999), getState(6_000)]).toEqual(['requesting.connecting.sent', 'requesting.resolving'])
})
test('a dropped packet is retransmitted, and a late reply is ignored', () => {
  const actor = reply(connect(), { kind: 'dropped', hop: 'service' }).after('retransmission timeout')
  expect(reply(actor, OK, 1).effects).toEqual([])
  expect(getResult(reply(actor, OK)).status).toBe(200)
  const droppedAgain = reply(actor, { kind: 'dropped', hop: 'service' })
  expect(getResult(droppedAgain.after('connect timeout')).failure).toMatchObject({ hop: 'service', error: 'timeout' })
})
test('a timeout while the next SYN is in flight names the earlier drop, and says that the SYN was sent again', () => {
  const dropped = reply(connect(), { kind: 'dropped', hop: 'service' })
  const resent = dropped.after('retransmission timeout')
  expect(getResult(resent.after('request timeout')).failure).toMatchObject({ hop: 'service', isResent: true })
  expect(getResult(dropped.after('request timeout')).failure).not.toHaveProperty('isResent')
})
test('only the first SYN that the Service rules of the own node reject is sent again', () => {
  const rejection = { kind: 'refused', hop: 'service', reason: 'no endpoints' }
  const replyFromOwnNode = (actor: Client, outcome: object, id = actor.context.packetId) =>
    actor.on({ type: 'packet.reply', packet: { ...createTestPacket(''), id }, outcome }, { from: 'netfilter/node-1' })
  const waiting = replyFromOwnNode(connect(), rejection)
  expect(waiting.effectsOfType('setTimer')).toMatchObject([{ afterMs: 1_000 }])
  expect(getResult(waiting.after('request timeout')).failure).toEqual({
    hop: 'service',
    error: 'timeout',
    reason: 'no endpoints',
  })
  const refusals = [
    replyFromOwnNode(waiting.after('retransmission timeout'), rejection),
    replyFromOwnNode(connect(), { ...rejection, hop: 'container' }),
    reply(connect(), rejection),
  ]
  expect(refusals.map((actor) => getResult(actor).failure?.error)).toEqual(['refused', 'refused', 'refused'])
  expect(getResult(replyFromOwnNode(connect(), { ...rejection, kind: 'reset' })).failure?.error).toBe('reset')
  expect(replyFromOwnNode(connect(), rejection, 1).effects).toEqual([])
})
test.each([
  [1, 999, 2_000],
  [2_999, 1, 4_000],
  [3_000, 4_000, 8_000],
  [45_000, 18_000, 64_000],
])('a SYN that is found lost after %i ms is sent again %i ms later', (elapsedMs, afterMs, nextMs) => {
  const actor = reply(start({ host: '10.244.1.2' }), { kind: 'pending', hop: 'route' })
  const { packetId, startedAt } = actor.context
  const lost = actor.on({ type: 'message.lost', id: packetId }, { at: startedAt + elapsedMs })
  expect(lost.effectsOfType('setTimer')).toMatchObject([{ afterMs }])
  const resent = lost.after('retransmission timeout')
  expect(resent.on({ type: 'message.lost', id: packetId }).effects).toEqual([])
  expect(reply(resent, { kind: 'dropped' }).effectsOfType('setTimer')).toMatchObject([{ afterMs: nextMs }])
})
test('an accepted request times out or is reset', () => {
  const actor = reply(connect(), { kind: 'pending', hop: 'container', accepted: true })
  expect(getResult(actor.after('request timeout')).failure?.error).toBe('timeout')
  expect(getResult(actor.on({ type: 'request.abort' })).failure?.error).toBe('timeout')
  expect(getResult(actor.on(SERVER_LOST)).failure?.error).toBe('reset')
})
test('a keep-alive connection stays open until either side closes it', () => {
  const idle = reply(connect({ keepAlive: true }), OK)
  const actors = [idle, idle.on(SERVER_LOST), idle.on({ type: 'client.close' }), reply(connect(), OK)]
  expect(actors.map((actor) => findSentEvent(actor, 'connection.closed') !== undefined)).toEqual([
    false,
    true,
    true,
    true,
  ])
})
test('a request on a connection that the server has just closed is repeated once', () => {
  const reused = reply(connect({ keepAlive: true }), OK).on(request({ keepAlive: true }, 2))
  for (const actor of [reused.on(SERVER_LOST), reply(reused, { kind: 'refused' })]) {
    expect(actor.context.connection).toBeGreaterThan(reused.context.connection)
    expect(getResult(reply(actor, { kind: 'refused' })).failure?.error).toBe('refused')
  }
})
test('an access review ends with the decision of the API server, or with none', () => {
  const actor = start({ payload: undefined, review: { type: 'api.request' } })
  const events = [
    { type: 'api.response', code: 201, object: { status: { allowed: true } } },
    { type: 'api.response', code: 201, object: { status: { allowed: false } } },
    { type: 'api.response', code: 500 },
    { type: 'call.lost' },
  ]
  expect(events.map((event) => getResult(actor.on(event)).status)).toEqual([200, 403, undefined, undefined])
})
test('a call of a dependency starts at once, and tells its owner what it waits for', () => {
  const started = startMachine(networkClientMachine, request({ host: '10.96.0.9', isDependencyCall: true }))
  expect(started.on({ type: 'stall.due' }).effectsOfType('send')).toEqual([])
  const dropped = reply(started, { kind: 'dropped', hop: 'network-policy', reason: 'denied' })
  expect(findSentEvent(dropped.on({ type: 'stall.due' }), 'request.stalled')).toMatchObject({
    failure: { error: 'timeout', reason: 'denied' },
  })
})

expectFullCoverage(networkClientMachine)
