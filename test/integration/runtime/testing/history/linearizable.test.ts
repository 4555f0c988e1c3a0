import { expect, expectTypeOf, test } from 'vitest'
import { assign, createMachine } from 'xstate'
import { traceCluster } from '#cli/inspector/report'
import { toRecordedFailure } from '#cli/testing/runs/recorded-failure'
import { createCluster } from '#runtime/cluster/create'
import type { Traffic, TrafficOptions } from '#runtime/cluster/traffic/traffic'
import { drawTimeline } from '#runtime/inspection/pictures/draw'
import { explainRun, findOpeningStep } from '#runtime/inspection/summaries/summary'
import { ClusterTrace } from '#runtime/inspection/trace/trace'
import { passes } from '#runtime/testing/engine/evaluation/passes'
import type { Diagnostic } from '#runtime/testing/engine/verdict'
import type { ScenarioContext } from '#runtime/testing/scenario/context'
import { runScenario, scenario } from '#runtime/testing/scenario/scenario'

type CounterEvent = { type: 'add'; amount: number } | { type: 'read' }
const counter = createMachine({
  types: { context: {} as { n: number }, events: {} as CounterEvent },
  context: { n: 0 },
  on: { add: { actions: assign({ n: ({ context, event }) => context.n + event.amount }) }, read: {} },
})

const base = createCluster({ nodes: 1 })
base.kubectl('create deployment web --image=demo/web --port=80')
base.kubectl('expose deployment web --port=80')
base.waitForReady()

const operations = [{ event: { type: 'add', amount: 2 }, method: 'POST' }, { event: { type: 'read' } }] as const

function play(check: (context: ScenarioContext, requests: Traffic<CounterEvent>) => void, url = 'http://web') {
  const body = (context: ScenarioContext) => {
    context.waitForReady()
    check(context, context.traffic(url, { perSecond: 20, operations }))
    context.run('2s')
  }
  return runScenario(scenario('counter', {}, body), { cluster: base.fork() })
}

test('operations overlap, keep their mean rate, and continue alike in a fork', () => {
  const cluster = base.fork()
  const requests = cluster.traffic('http://web', { perSecond: 20, operations })
  const fork = cluster.fork()
  for (const each of [cluster, fork]) each.run('10s')
  const { history } = requests
  expect(requests.in(fork).history).toEqual(history)
  expect(Math.abs(history.length - 200)).toBeLessThan(50)
  expect(history.filter(({ startMs }, i) => startMs < (history[i - 1]?.endMs ?? 0)).length).toBeGreaterThan(10)
  expect(history[0]).toMatchObject({ response: { status: 200 }, server: expect.stringMatching(/^default\/pod\/web-/) })
  expect(history[0]?.startMs).toBeCloseTo(base.now)
})

test('it counts as a check of the whole script, and its functions are typed', () => {
  const verdict = play(({ linearizable, assert, kubectl }, requests) => {
    linearizable(requests, counter, {
      add: passes((_, after, before, event) => {
        expectTypeOf(after.context.n).toEqualTypeOf<number>()
        assert.equal(after.context.n, before.context.n + event.amount)
      }),
    })
    kubectl('scale deployment web --replicas=2')
  })
  expect(verdict).toMatchObject({ status: 'passed', warnings: [] })
  expect(verdict.coverage.checks).toContain('linearizable')
})

test('the traffic stops with the script, even under an always', () => {
  const verdict = play(({ always, cluster }, requests) => {
    const endMs = cluster.now + 2_010
    always('no late request', () => requests.history.every(({ startMs }) => startMs < endMs))
  })
  expect(verdict.status).toBe('passed')
})

test('a failure reaches the timeline of its recording', () => {
  const { failures, cluster } = play(({ linearizable, assert }, requests) =>
    linearizable(requests, counter, { read: passes((_, after) => assert(after.context.n < 6)) }),
  )
  expect(failures).toMatchObject([{ property: 'linearizable: requests to web' }])
  const trace = new ClusterTrace()
  trace.append(traceCluster(cluster, toRecordedFailure('counter', failures[0] as Diagnostic)))
  expect(explainRun(trace, findOpeningStep(trace))?.question).toBe('Which operations conflict?')
  expect(drawTimeline(trace)).toMatch(/Operations at default\/web-.*no order explains this response/s)
})

const post = (c: ScenarioContext, path = '/add?token=1') => c.request(`http://web${path}`, { method: 'POST' })
const get = (c: ScenarioContext) => c.request('http://web/get')

test.each<[string, 'before' | 'during' | 'after', string, (c: ScenarioContext) => unknown, string[]]>([
  ['a write', 'before', 'POST', post, ['POST web:80/add']],
  ['a write', 'during', 'POST', post, ['POST web:80/add']],
  ['a write', 'after', 'POST', post, []],
  ['a read', 'during', 'POST', get, []],
  ['a read', 'during', 'GET', get, ['GET web:80/get']],
  ['traffic', 'during', 'POST', (c) => c.traffic('http://web.default', { operations }), ['POST web.default:80/']],
  [
    'many writes',
    'before',
    'POST',
    (c) => ['/a', '/a', '/b', '/c', '/d'].map((path) => post(c, path)),
    ['POST web:80/a', 'POST web:80/b', 'POST web:80/c', '… 1 more'],
  ],
])('what a failure says of %s %s a history that writes with %s', (_, time, method, send, expected) => {
  const body = (c: ScenarioContext) => {
    if (time === 'before') send(c)
    const requests = c.traffic('http://web', { operations: [{ ...operations[0], method }, operations[1]] })
    c.linearizable(requests, counter, { read: () => false })
    if (time === 'during') send(c)
    c.run('2s')
    if (time === 'after') send(c)
  }
  const { details } = runScenario(scenario('counter', {}, body), { cluster: base.fork() }).failures[0] as Diagnostic
  expect(details.join().includes('The test itself may be the cause')).toBe(expected.length > 0)
  expect(details.flatMap((line) => /^ {2}([^,]+)/.exec(line)?.[1] ?? [])).toEqual(expected)
})

test('a trace redacts Secret values in the operations', () => {
  const { failures, cluster } = play(({ kubectl, traffic, linearizable }) => {
    kubectl('create secret generic login --from-literal=password=correct-horse-battery')
    const reads = traffic('http://web', { operations: [{ event: { type: 'read', key: 'correct-horse-battery' } }] })
    linearizable(reads, counter, { read: () => false })
  })
  const { markers } = traceCluster(cluster, toRecordedFailure('counter', failures[0] as Diagnostic))
  expect(markers.at(-1)?.verdict?.conflict?.[0]?.label).toMatch(/^read {"key":"(?!correct)/)
})

test.each([
  ['http://web:81', 'no function got a response'],
  ['http://web', 'is not simulated'],
])('it is inconclusive without a body to check from %s', (url, message) => {
  const verdict = play((c, requests) => c.linearizable(requests, counter, { read: ({ body }) => body === '' }), url)
  expect(verdict).toMatchObject({ failures: [], inconclusive: [{ message: expect.stringContaining(message) }] })
})

test('mistakes in the check are errors', () => {
  // @ts-expect-error No operation has this event.
  expect(() => play((c, r) => c.linearizable(r, counter, { raed: () => true }))).toThrow('no operation has the event')
  // @ts-expect-error The machine does not accept every event.
  expect(() => play((c) => c.linearizable(c.traffic('http://web'), counter, {}))).toThrow('the option operations')
  expect(() => play((c, r) => c.linearizable(r, counter, { read: () => undefined as never }))).toThrow(
    'must return a boolean',
  )
})

test.each([
  [[], 'at least one item'],
  [[{ event: 'add' }], 'operations[0] needs an event'],
  [[{ event: { type: 'add', id: () => 1 } }], 'JSON data'],
  [[{ event: { type: 'add' }, path: 'add' }], 'operations[0].path'],
  [[{ event: { type: 'add' }, url: '/add' }], 'unknown request option "url"'],
])('refuses the operations %j', (operations, message) => {
  expect(() => base.traffic('http://web', { operations } as unknown as TrafficOptions)).toThrow(message)
})
