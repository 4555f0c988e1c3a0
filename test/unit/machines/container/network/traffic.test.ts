import { expect, test } from 'vitest'
import { trafficMachine } from '#machines/container/network/traffic'
import { expectFullCoverage, startMachine } from '#test/support/machine-harness'
import { findSentEvent } from '#test/support/packets'

const sources = [{ firstHop: 'netfilter/node-1' }, { firstHop: 'netfilter/node-2' }]
const start = (limit = 0, fields = {}) =>
  startMachine(trafficMachine, { request: {}, sources, intervalMs: 100, limit, startMs: 0, firstId: 0, ...fields })
const failed = (id: number, hop = 'route', source = sources[0]) => ({
  type: 'request.finished',
  id,
  source,
  result: { durationMs: 1, failure: { hop } },
})

test('starts another client only while all are busy', () => {
  expect(start().after('request interval').effectsOfType('spawn')).toHaveLength(1)
  expect(start().on(failed(0)).after('request interval').effectsOfType('spawn')).toHaveLength(0)
})
test('each request needs a lookup until a minute after a DNS fault, or after the loss of a name server', () => {
  const at = 86_400_000
  const needsLookup = (actor: ReturnType<typeof start>, afterMs: number) =>
    'needsLookup' in findSentEvent<object>(actor.after('request interval', { at: at + afterMs }), 'request.start')
  const answered = () => start().on({ ...failed(0), nameServer: 'dns' }, { at })
  const change = (hasDnsFault: boolean) => answered().on({ type: 'traffic.dnsFaultsChanged', hasDnsFault }, { at })
  const lose = () => answered().on({ type: 'peer.lost', address: 'dns', reason: 'ended' }, { at })
  expect(answered().effectsOfType('monitor')).toMatchObject([{ address: 'dns' }])
  expect([needsLookup(answered(), 1), needsLookup(change(true), 60_000)]).toEqual([false, true])
  for (const disturb of [() => change(false), lose])
    expect([needsLookup(disturb(), 59_999), needsLookup(disturb(), 60_000)]).toEqual([true, false])
})
test('requests that were skipped count as successes only in the look-ahead', () => {
  const skip = (actor: ReturnType<typeof start>) => actor.after('request interval', { at: 86_400_000 + 1_000 }).context
  expect(skip(start())).toMatchObject({ sent: 2, succeeded: 0 })
  expect(skip(start().on({ type: 'traffic.lookAhead' })).succeeded).toBeGreaterThan(0)
})
test('a second without failures separates outages, in whatever order results arrive', () => {
  const two = start().on(failed(11)).on(failed(0, 'dns'))
  expect(two.context.outages).toMatchObject([{ startMs: 0 }, { startMs: 1_100 }])
  expect(two.on(failed(10)).context.outages).toEqual([
    { hop: 'dns', startMs: 0, endMs: 1_200, durationMs: 1_200, failed: 3 },
  ])
})
test('a request fails at the client only when every node is down', () => {
  const moved = start().on(failed(0, 'client'))
  expect([moved.context.failed, findSentEvent(moved, 'request.start')]).toMatchObject([0, { source: sources[1] }])
  expect(moved.on(failed(0, 'client', sources[1])).on(failed(0, 'client')).context.failed).toBe(1)
})
test('traffic stays on its node until that leaves, and then repeats the request in flight', () => {
  const reordered = start().on({ type: 'traffic.sourcesChanged', sources: sources.toReversed() })
  expect(reordered.context.sourceIndex).toBe(1)
  const moved = reordered.on({ type: 'traffic.sourcesChanged', sources: sources.slice(1) }).on(failed(0, 'client'))
  expect([moved.context.failed, findSentEvent(moved, 'request.start')]).toMatchObject([0, { source: sources[1] }])
})
test('an operation is not repeated from another node, because it may have arrived', () => {
  const operations = { seed: 1, choices: [{ event: { type: 'add' } }] }
  const finished = failed(0, 'client')
  const { context } = start(0, { operations }).on({ ...finished, result: { ...finished.result, hops: [] } })
  expect(context.history?.values()).toMatchObject([{ event: { type: 'add' }, failure: { hop: 'client' } }])
})
test('the limit, a stop and the end of the source pod wait for requests in flight', () => {
  for (const actor of [
    start(1),
    start().on({ type: 'traffic.stop' }),
    start(0, { sender: { sandbox: 'a' } }).on({ type: 'peer.lost', address: 'a', reason: 'ended' }),
  ]) {
    expect(actor.state).toBe('draining')
    expect(actor.on(failed(0)).on({ type: 'traffic.delete' }).done).toBe(true)
  }
})

const fromWorkload = (fields = {}) =>
  start(0, { workload: { kind: 'Deployment' }, sender: { pod: 'default/a', sandbox: 'a' }, ...fields })
const found = {
  type: 'sender.found',
  sender: { sandbox: 'b', source: { ip: '10.0.0.2', firstHop: 'netfilter/node-2' }, resolver: { ndots: 1 } },
}

test('traffic from a workload waits for its next pod, and does not reuse the clients of the previous one', () => {
  const waiting = fromWorkload().on({ type: 'peer.lost', address: 'a', reason: 'ended' })
  expect([waiting.state, waiting.context.senderLostAtMs]).toEqual(['awaitingSender', 0])
  expect(waiting.on({ type: 'traffic.stop' }).context.senderLostAtMs).toBe(0)
  const moved = waiting.on(found)
  expect(moved.context.senderLostAtMs).toBeUndefined()
  expect(moved.effectsOfType('spawn')).toMatchObject([
    { input: { source: { ip: '10.0.0.2' }, request: { resolver: { ndots: 1 } } } },
  ])
  expect(moved.on(failed(0)).context.idleClients).toEqual([])
})
test('the loss of a name server is noticed while the traffic waits for a pod', () => {
  const waiting = fromWorkload()
    .on({ ...failed(0), nameServer: 'dns' })
    .on({ type: 'peer.lost', address: 'a', reason: 'ended' })
  expect(waiting.on({ type: 'peer.lost', address: 'dns', reason: 'ended' }).context.nameServers).toEqual([])
})
test('an unreachable pod goes on sending until it is replaced', () => {
  const unreachable = fromWorkload().on({ type: 'peer.lost', address: 'a', reason: 'unreachable', cause: 'partition' })
  expect(unreachable.state).toBe('sending')
  expect(unreachable.effectsOfType('spawn')).toMatchObject([{ input: { unreachablePod: 'default/a' } }])
  expect(unreachable.on(found).context.input.sources).toEqual([found.sender.source])
})
test('a pod without power sends nothing, and the traffic leaves it', () => {
  const waiting = fromWorkload().after('request interval').on(failed(0, 'client'))
  expect(waiting.effectsOfType('spawn')).toMatchObject([{ input: { silentNode: 'node-1' } }])
  const moved = waiting.on(found).on(failed(1, 'client')).on({ type: 'peer.lost', address: 'a', reason: 'unreachable' })
  expect([moved.state, moved.context]).toMatchObject(['sending', { sent: 1, unsent: 2, failed: 0 }])
  expect(fromWorkload().on({ type: 'peer.lost', address: 'a', reason: 'unreachable' }).state).toBe('awaitingSender')
})
test('an operation and a single request still fail at a pod without power', () => {
  const finished = failed(0, 'client')
  const event = { ...finished, result: { ...finished.result, hops: [] } }
  const waiting = fromWorkload({ operations: { seed: 1, choices: [{ event: { type: 'add' } }] } }).on(event)
  expect([waiting.state, waiting.context.failed]).toEqual(['awaitingSender', 1])
  expect(fromWorkload({ limit: 1 }).on(event).context.failed).toBe(1)
})
expectFullCoverage(trafficMachine)
