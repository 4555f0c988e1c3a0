/**
 * Compares the rows of Traefik and OpenShift's router with recordings of Traefik and HAProxy. The README beside the
 * recordings has the rules: statuses agree exactly, timeouts within 200 ms, and HAProxy's counts are samples.
 */
import { describe, expect, test } from 'vitest'
import type { Effect } from '#actor-model/contract'
import { ROUTE_CONTROLLERS } from '#machines/addons/ingress/controllers/index'
import { INGRESSES } from '#machines/addons/ingress/ingresses/routing'
import {
  handleUpstreamExit,
  handleUpstreamReply,
  type IngressProxy,
  proxyPacket,
  tryNextUpstream,
} from '#machines/addons/ingress/proxy/proxy'
import type { Packet, PacketOutcome, PacketReply } from '#protocol/packet'
import { toIngress } from '#test/support/fixtures/routes/ingress-shorthand'
import {
  HAPROXY_FAILURES,
  type RecordedAnswers,
  TRAEFIK_FAILURES,
  TRAEFIK_UPDATES,
} from '#test/support/fixtures/routes/recordings'
import { createTestPacket } from '#test/support/packets'
import { createProxy, createService, sendRequest, store } from '../fixtures.ts'

const TOLERANCE_MS = 200
const SERVER = 'container/node-1'
const cause = { hop: 'container', reason: 'a fault' } as const
const respond = (status: number) => ({ kind: 'response', status, body: '', server: 'app/a' }) as const
const ACCEPTED = { kind: 'pending', accepted: true, ...cause } as const
const FAULTS: Record<string, readonly (PacketOutcome | 'exit')[]> = {
  refused: [{ kind: 'refused', ...cause }],
  'reset after the request': [{ kind: 'reset', ...cause }],
  'closed after the request': [ACCEPTED, 'exit'],
  'answers 503': [respond(503)],
  'accepts and never answers': [ACCEPTED],
  'packets dropped': [{ kind: 'dropped', ...cause }],
}

interface Pool {
  readonly className: string
  readonly hasMiddleware?: boolean
  readonly servers?: number
  readonly faulty?: number
  readonly fault?: string
  readonly method?: string
}
interface Answer {
  /** Null if the proxy waits for ever. */
  readonly status: number | null
  readonly ms: number
}

/** Plays the servers and the clock for a series of requests. The faulty servers are neighbours. */
function sendRequests(pool: Pool, count: number): Answer[] {
  const { className, hasMiddleware, servers = 2, faulty = 1, fault = 'refused', method = 'GET' } = pool
  const endpoints = Array.from({ length: servers }, (_, i) => ({
    addresses: [`${i < faulty ? 'faulty' : 'healthy'}-${i}`],
  }))
  const spec = { ...toIngress('a', ['x.io/ Prefix a']).spec, ingressClassName: className }
  const annotations = { 'traefik.ingress.kubernetes.io/router.middlewares': 'app-retry@kubernetescrd' }
  let proxy = createProxy([
    ...createService('app/a', {}, { endpoints }),
    store(INGRESSES, 'app/a', { spec }, hasMiddleware ? { annotations } : {}),
    store('middlewares.traefik.io', 'app/retry', { spec: { retry: { attempts: 3 } } }),
  ])
  return Array.from({ length: count }, () => {
    const queue: Effect[] = []
    const apply = ([change, effects]: ReturnType<typeof proxyPacket>) => {
      proxy = { ...proxy, ...change } as IngressProxy
      queue.push(...[effects].flat())
    }
    const serve = (packet: Packet) => {
      for (const outcome of packet.destinationIp.startsWith('faulty') ? (FAULTS[fault] ?? []) : [respond(200)]) {
        if (outcome === 'exit')
          apply(handleUpstreamExit(proxy, { type: 'peer.lost', address: SERVER, reason: 'ended' }))
        else apply(handleUpstreamReply(proxy, { type: 'packet.reply', packet, outcome }, { from: SERVER } as never))
      }
    }
    apply(proxyPacket(proxy, createTestPacket('', 80, { kind: 'http', host: 'x.io', path: '/', method })))
    let ms = 0
    for (;;) {
      let timeoutMs: number | undefined
      for (let effect = queue.shift(); effect !== undefined; effect = queue.shift()) {
        if (effect.do === 'setTimer') timeoutMs = effect.afterMs
        if (effect.do === 'cancel') timeoutMs = undefined
        if (effect.do !== 'send') continue
        const event = effect.event as Packet | PacketReply
        if (event.type === 'packet') serve(event)
        else if (event.outcome.kind === 'response') return { status: event.outcome.status ?? null, ms }
      }
      if (timeoutMs === undefined) return { status: null, ms }
      ms += timeoutMs
      apply(tryNextUpstream(proxy, proxy.lastId))
    }
  })
}

const countRequests = (recorded: RecordedAnswers) => recorded.reduce((sum, { count }) => sum + count, 0)

function expectRecordedAnswers(pool: Pool, recorded: RecordedAnswers, { comparesCounts = false } = {}): void {
  const answers = sendRequests(pool, countRequests(recorded))
  expect(new Set(answers.map(({ status }) => status))).toEqual(new Set(recorded.map(({ status }) => status)))
  for (const { status, count, maxMs } of recorded) {
    const durations = answers.filter((answer) => answer.status === status).map(({ ms }) => ms)
    if (comparesCounts) expect(durations).toHaveLength(count)
    if (status !== null) expect(Math.abs(Math.max(...durations) - maxMs)).toBeLessThanOrEqual(TOLERANCE_MS)
  }
}

const TERMINATING = { addresses: ['unready'], conditions: { ready: false, serving: true, terminating: true } }
const ENDPOINTS: Record<string, readonly object[]> = {
  none: [],
  'one ready, one terminating and serving': [TERMINATING, { addresses: ['ready'] }],
  'one terminating and serving': [TERMINATING],
  'one not ready': [{ addresses: ['unready'], conditions: { ready: false } }],
}

describe('Traefik', () => {
  test('the constant delay of the row is the longest that was recorded', () => {
    const delaysMs = TRAEFIK_UPDATES.series
      .flatMap(({ changes }) => changes)
      .flatMap(({ writtenAtMs, effectAtMs }) => (effectAtMs === null ? [] : effectAtMs - writtenAtMs))
    const excessMs = ROUTE_CONTROLLERS.traefik.removeAfterMs - Math.max(...delaysMs)
    expect(excessMs).toBeGreaterThanOrEqual(0)
    expect(excessMs).toBeLessThanOrEqual(TOLERANCE_MS)
  })
  test.each(TRAEFIK_FAILURES.endpointConditions)('the endpoints: $endpoints', ({ endpoints, answers }) => {
    const spec = { ingressClassName: 'traefik', defaultBackend: { service: { name: 'a', port: { number: 80 } } } }
    const service = createService('app/a', {}, { endpoints: ENDPOINTS[endpoints] })
    const { answer } = sendRequest([...service, store(INGRESSES, 'app/a', { spec })], 'http://web/')
    expect([answer === 'ready' ? 200 : answer]).toEqual(answers.map(({ status }) => status))
  })
  test.each(TRAEFIK_FAILURES.defaults)('$method with one of two servers: $fault', ({ answers, fault, method }) => {
    expectRecordedAnswers({ className: 'traefik', fault, method }, answers, { comparesCounts: true })
  })
  test.each(TRAEFIK_FAILURES.withRetryMiddleware)(
    '$method with the retry middleware: $fault',
    ({ answers, fault, method }) => {
      expectRecordedAnswers({ className: 'traefik', hasMiddleware: true, fault, method }, answers, {
        comparesCounts: true,
      })
    },
  )
})

describe("OpenShift's router", () => {
  const className = 'openshift-default'
  test.each(HAPROXY_FAILURES.defaults)('$method with one of two servers: $fault', ({ answers, fault, method }) => {
    expectRecordedAnswers({ className, fault, method }, answers)
  })
  test.each(HAPROXY_FAILURES.pools)('$refusing of $servers servers refuse', ({ answers, servers, refusing }) => {
    expectRecordedAnswers({ className, servers, faulty: refusing }, answers)
  })
  test('retries at random lose about as few requests as HAProxy, whereas neighbours would lose 15 %', () => {
    const lost = sendRequests({ className, servers: 13, faulty: 5 }, 1_000).filter(({ status }) => status !== 200)
    // HAProxy lost 5 of 1,000. Four random tries of these 13 servers lose 7 on average.
    expect(lost.length).toBeLessThan(20)
  })
})

test.each([
  ['contour', 'refused', 503, 0],
  ['contour', 'reset after the request', 503, 0],
  ['contour', 'accepts and never answers', 504, 15_000],
  ['alb', 'refused', 502, 0],
  ['alb', 'packets dropped', 504, 10_000],
  ['alb', 'accepts and never answers', 504, 60_000],
])('the class %s answers "%s" with %i after %i ms', (className, fault, status, ms) => {
  expect(sendRequests({ className, fault }, 1)).toEqual([{ status, ms }])
})
