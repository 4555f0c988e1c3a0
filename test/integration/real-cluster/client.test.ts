/** `request` and `traffic` over a scripted connection. client-script.test.ts tests what runs in the pod. */
import { beforeEach, expect, test, vi } from 'vitest'
import type { core } from '#protocol/objects'
import type { Cluster } from '#runtime/cluster/cluster'
import { createRealCluster } from '#runtime/cluster/real/real-cluster'
import type { TrafficOptions } from '#runtime/cluster/traffic/traffic'
import type { TestRun } from '#runtime/testing/engine/run'
import type { ScenarioContext } from '#runtime/testing/scenario/context'
import { runScenario, scenario } from '#runtime/testing/scenario/scenario'
import { ScriptedConnection } from '#test/support/scripted-connection'

let server: ScriptedConnection
let cluster: Cluster

function setPodStatus(status: core.PodStatus): void {
  const object = { apiVersion: 'v1', kind: 'Pod', metadata: { name: 'client' }, status }
  server.onRequest = () => ({ type: 'api.response', code: 200, object })
}

/** Each script prints `lines`. A number is a pause in milliseconds. */
function print(...lines: readonly (string | number)[]): void {
  server.onCommand = ({ stdin }, id) => {
    if (!stdin?.includes('send()')) return {}
    let atMs = server.elapsedMs
    const result = { exitCode: 137, stdout: '', stderr: '', warnings: [] }
    for (const line of lines) {
      if (typeof line === 'number') atMs += line
      else
        server.at(atMs, () => server.emit(line === 'exit' ? { type: 'exit', id, result } : { type: 'line', id, line }))
    }
    return undefined
  }
}
const SUCCESS = ['sent 0 0', `data 0 ${btoa('HTTP/1.1 200 OK\r\n\r\nhello')}`, 'ended 0 5000 0']

beforeEach(() => {
  server = new ScriptedConnection()
  cluster = createRealCluster(server, {}, { clientImage: 'mirror/busybox' })
  setPodStatus({ phase: 'Running' })
  print(...SUCCESS, 'stopped')
})

function play(body: (context: ScenarioContext) => unknown): string {
  const verdict = runScenario(
    scenario('test', {}, (context) => void body(context)),
    { cluster, stableFor: 0 },
  )
  const diagnostics = [...verdict.failures, ...verdict.inconclusive, ...verdict.warnings]
  return [verdict.status, ...diagnostics.map(({ message }) => message)].join(' | ')
}

const expectNoFailures = () =>
  play(({ always }) => {
    const traffic = cluster.traffic('web')
    always('no request fails', () => traffic.failed === 0)
    cluster.run('1s')
  })

test('a result has what a client can see, and refuses the rest', () => {
  const result = cluster.request('web.default.svc')
  expect({ ...result }).toEqual({ status: 200, headers: {}, body: 'hello', durationMs: 5 })
  expect(play(() => expect(() => result.pod).toThrow())).toMatch(/^inconclusive.*"pod" of a request's result/)
})

test("the namespace's name is restored only after the length of a response has been read", () => {
  const start = vi.spyOn(server, 'start')
  const response = btoa('HTTP/1.1 200 OK\r\ncontent-length: 15\r\n\r\norrery-scripted')
  print('sent 0 0', `data 0 ${response}`, 'ended 0 5000 0', 'stopped')
  expect(cluster.request('web').body).toBe('default')
  expect(start.mock.calls[0]?.at(-1)).toEqual({ streams: true, isEncoded: true })
})

test('starting and stopping traffic each complete a stability window', () => {
  print(...SUCCESS, 8_000, 'stopped')
  const elapsedMs: number[] = []
  play(({ eventually }) => {
    const startMs = cluster.now
    eventually('first', (c) => c.now >= startMs, { stableFor: '10s' })
    const traffic = cluster.traffic('web')
    elapsedMs.push(cluster.now - startMs)
    eventually('second', (c) => c.now >= startMs, { stableFor: '10s' })
    traffic.stop()
    elapsedMs.push(cluster.now - startMs)
  })
  expect(elapsedMs.map((ms) => Math.floor(ms / 10_000))).toEqual([1, 2])
})

test('traffic has the ordinary statistics', () => {
  print(
    ...SUCCESS,
    100,
    'sent 1 100000',
    100,
    'sent 2 200000',
    'ended 2 1000 1 Connection refused',
    'stopped',
    900,
    'ended 1 1000000 138',
  )
  const traffic = cluster.traffic('web')
  const startMs = cluster.now + 100
  traffic.stop()
  expect([traffic.sent, traffic.succeeded, traffic.failed]).toEqual([3, 1, 1])
  cluster.run('1s')
  expect(traffic.outages).toMatchObject([{ error: 'timeout', failed: 2, startMs, durationMs: 200 }])
  expect([traffic.latencyMs.max, traffic.last(500).failed]).toEqual([1_000, 1])
  expect(JSON.stringify(traffic)).not.toMatch(/servers|hop/)
  expect(() => traffic.servers).toThrow('"servers" of traffic')
  expect(() => traffic.outages[0]?.hop).toThrow('"hop" of an outage')
  expect(() => traffic.lastResult?.failure?.policies).toThrow('"policies"')
})

test('a run that ends while it settles still waits for the requests in flight', () => {
  print(...SUCCESS, 900, 'sent 1 100000', 500, 'stopped', 500, 'ended 1 1000000 138')
  const traffic = cluster.traffic('web')
  let isSettling = false
  const after = (run: TestRun): void => {
    // The run ends without an exception, as it does when a condition catches a refusal.
    run.verifyContinuously(() => isSettling && run.end(new Error('refused')))
    isSettling = true
  }
  runScenario(
    scenario('test', {}, ({ run }) => void run('1s')),
    { cluster, after },
  )
  expect([traffic.sent, traffic.failed]).toEqual([2, 1])
})

test.for<[string, (string | number)[], RegExp]>([
  ['ends in order', [2_000, 'stopped', 'exit'], /^passed$/],
  [
    'has a request that hangs at the end',
    [900, 'sent 1 100000', 500, 'stopped', 500, 'ended 1 1000000 138'],
    /^failed/,
  ],
  ['is killed', [500, 'exit'], /^inconclusive.*exit code 137/],
  ['falls silent', [], /^inconclusive.*does not respond/],
  ['loses a request', ['sent 1 100000', 'stopped'], /^inconclusive.*does not respond/],
  ['falls behind', ['sent 1 1101000'], /^inconclusive.*behind its rate/],
  [
    'is late while a request times out',
    ['sent 1 100000', 'sent 2 301000', 'ended 1 1000000 138'],
    /^inconclusive.*CPU/,
  ],
  ['notices a timeout late', ['sent 1 100000', 'ended 1 1101000 138'], /^inconclusive.*CPU/],
  ['cannot run nc', ['sent 1 100000', "ended 1 9 2 can't fork"], /^inconclusive.*can't fork/],
  ['prints something else', ['hello'], /^inconclusive.*unexpected line/],
])('the verdict when the client %s', ([, lines, expected]) => {
  print(...SUCCESS, ...lines)
  expect(expectNoFailures()).toMatch(expected)
})

test('failures that the test never reads get the ordinary warning', () => {
  print('sent 0 0', 'ended 0 9 1 bad address', 'stopped')
  expect(play(({ assert }) => assert.ok(cluster.traffic('web')))).toContain('were never read')
})

test('the Events of the client pod are hidden', () => {
  for (const name of ['orrery-client-1', 'web'])
    server.write({
      apiVersion: 'v1',
      kind: 'Event',
      metadata: { name, namespace: 'default' },
      involvedObject: { kind: 'Pod', name },
    })
  cluster.run('1s')
  expect(cluster.events().map(({ metadata }) => metadata.name)).toEqual(['web'])
})

test('a pod that cannot start makes the test inconclusive', () => {
  setPodStatus({ conditions: [{ type: 'PodScheduled', status: 'False', reason: 'Unschedulable' }] })
  expect(expectNoFailures()).toMatch(/^inconclusive.*Unschedulable.*mirror\/busybox/)
  server.onRequest = () => ({ type: 'api.response', code: 403 })
  expect(() => cluster.request('web')).toThrow('could not start')
})

test.for<[string, TrafficOptions, string]>([
  ['web', { from: 'pod/a' }, 'option from'],
  ['web', { keepAlive: true }, 'option keepAlive'],
  ['web', { operations: [{ event: { type: 'get' } }] }, 'option operations'],
  ['web', { namespace: 'shop' }, 'namespace "shop"'],
  ['web', { perSecond: 51 }, 'perSecond above 50'],
  ['web', { timeout: '31s' }, '300 open requests'],
  ['web', { headers: { Connection: 'keep-alive' } }, 'header "connection"'],
  ['web', { headers: { a: 'b\r\nc: d' } }, 'line break'],
  ['https://web', {}, 'https://'],
  ['shop.example.com', {}, 'outside'],
  ['web.default.svc.example.com', {}, 'outside'],
  ['web.shop', {}, 'outside'],
  ['-l', {}, 'outside'],
])('%s with %j is refused', ([url, options, message]) => {
  expect(() => cluster.traffic(url, options)).toThrow(message)
  expect(server.commands).toEqual([])
})

test('an observer that stops traffic at every step runs one command', () => {
  print(...SUCCESS, 2_000, 'stopped')
  const traffic = cluster.traffic('web')
  cluster.clock.addObserver(() => traffic.stop())
  cluster.run('3s')
  expect(server.commands.filter(({ stdin }) => stdin?.includes('/stop'))).toHaveLength(1)
})

const inNamespace = (name: string) => ({ 'kubernetes.io/metadata.name': name })
const allowNamespace = (name: string) => ({
  ingress: [{ from: [{ namespaceSelector: { matchLabels: inNamespace(name) } }] }],
})
const web = { matchLabels: { app: 'web' } }
const write = (kind: string, spec: object) =>
  server.write({ apiVersion: 'v1', kind, metadata: { name: 'a', namespace: 'default' }, spec })

test.for<[string, object, object]>([
  ['ResourceQuota', { hard: { secrets: '1' } }, { hard: { pods: '3' } }],
  ['ResourceQuota', { hard: { 'requests.storage': '1' } }, { hard: { 'requests.cpu': '3' } }],
  ['PodDisruptionBudget', { selector: web }, { selector: {} }],
  ['NetworkPolicy', { podSelector: {}, policyTypes: ['Ingress'] }, { podSelector: {}, policyTypes: ['Egress'] }],
  ['NetworkPolicy', { ingress: [{ from: [{ podSelector: web }] }] }, { ingress: [{ from: [{ podSelector: {} }] }] }],
  ['NetworkPolicy', allowNamespace('monitoring'), allowNamespace('default')],
])('a %s may have %j, but not %j', ([kind, harmless, interfering]) => {
  print(...SUCCESS)
  server.write({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'default', labels: inNamespace('default') } })
  write(kind, harmless)
  cluster.traffic('web')
  write(kind, interfering)
  expect(() => cluster.run('1s')).toThrow(`the ${kind} a`)
  expect(() => cluster.request('web')).toThrow(`the ${kind} a`)
})

test('a request ends at its limit', () => {
  print('sent 0 0')
  expect(() => cluster.request('web', { timeout: '10s', within: '1s' })).toThrow('did not end within 1s')
})

test('a client may exit once it has finished, and its traffic can still be read', () => {
  print(...SUCCESS, 'stopped', 'exit')
  const traffic = cluster.traffic('web')
  cluster.run('1m')
  expect(traffic.in(cluster).sent).toBe(1)
})
