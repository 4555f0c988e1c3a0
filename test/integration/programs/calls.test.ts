/** Faults at the calls of programs, in scripts and in both searches. */

import { beforeAll, describe, expect, test } from 'vitest'
import { createMachine } from 'xstate'
import { loadProgram } from '#cli/programs/load-program'
import { describeFault, type Fault } from '#runtime/faults/kinds'
import { selectSequence } from '#runtime/inspection/pictures/sequence'
import { recordTrace } from '#runtime/inspection/recording/recorder'
import { type Cluster, createCluster } from '#runtime/public-api/index'
import { formatDiagnostics, runModel } from '#runtime/public-api/testing'
import { runTaskSync } from '#runtime/testing/engine/task'
import { runScenario, type Scenario, scenario } from '#runtime/testing/scenario/scenario'
import { type CheckScenarioOptions, checkScenario, createSeedStrategy } from '#runtime/testing/search/seeds'
import { exploreFaults } from '#runtime/testing/search/systematic/explore-faults'
import { sampleRows, soakRows, takeTurns } from '#test/support/soak'

const load = async (image: string) => ({
  image,
  program: await loadProgram(new URL(`calls/${image}.mjs`, import.meta.url)),
})
const images = [await load('ledger'), await load('caller')]
const LEDGER = 'http://ledger/charges'
const API = 'https://kubernetes.default.svc/api/v1/namespaces/default/services/ledger'

function deploy(cluster: Cluster): void {
  for (const name of ['ledger', 'caller', 'profile']) {
    cluster.kubectl(`run ${name} --image=${name} --port=80`)
    const ports = [80, 7000, 7001].map((port) => `{name: p${port}, port: ${port}}`)
    cluster.apply(
      `{apiVersion: v1, kind: Service, metadata: {name: ${name}}, spec: {selector: {run: ${name}}, ports: [${ports}]}}`,
    )
  }
  cluster.kubectl('create clusterrolebinding viewer --clusterrole=view --serviceaccount=default:default')
  cluster.waitForReady({ stableFor: 0 })
  cluster.run('2s')
}

const call = (cluster: Cluster, to: string, path = '/once') =>
  cluster.request(`http://caller${path}`, { headers: { to }, timeout: '2m' }).body
const countCharges = (cluster: Cluster) => Number(cluster.request(LEDGER).body)

describe('a script', () => {
  let cluster: Cluster
  beforeAll(() => {
    const profile = { image: 'profile', serves: [{ port: 80 }] }
    cluster = createCluster({ nodes: 1, images: [...images, profile], ingress: true })
    cluster.apply(
      '{apiVersion: networking.k8s.io/v1, kind: Ingress, metadata: {name: ledger}, spec: {defaultBackend: {service: {name: ledger, port: {number: 80}}}}}',
    )
    deploy(cluster)
  })
  const ingress = 'ingress-nginx-controller.ingress-nginx'

  test.for([
    [LEDGER, { system: 'ledger:80', call: 'POST /charges' }, 500, 1],
    [`http://${ingress}/`, { system: `${ingress}:80` }, 500, 1],
    ['http://profile/', { system: 'profile:80' }, 500, 0],
    [API, { verb: 'get', resource: 'services' }, 500, 0],
    ['tcp', { system: 'ledger:7000' }, 'ECONNRESET', 1],
    ['http2', { system: 'ledger:7001', call: 'write' }, 'ECONNRESET', 1],
  ] as const)('fails, loses and delays a call to %s on a kept-alive connection', ([to, filter, failure, charges]) => {
    const rows = [
      [{ kind: 'fail-request' }, `${failure} after 0s`, 0],
      [{ kind: 'lose-response' }, 'ECONNRESET after 0s', charges],
      // Unanswered keep-alive probes would end the wait after 11 s.
      [{ kind: 'lose-response', silent: true }, 'ABORT_ERR after 20s', charges],
      [{ kind: 'delay-response', delay: '3s' }, '200 after 3s', charges],
      [{ kind: 'delay-response', delay: '3s', duration: '1s' }, '200 after 1s', charges],
    ] as const
    for (const [fields, outcome, added] of rows) {
      expect(call(cluster, to)).toBe('200 after 0s')
      const before = countCharges(cluster)
      const fault = cluster.faults.inject({ ...fields, ...filter, times: 1 })
      expect([call(cluster, to, '/patient'), fault.injected]).toEqual([outcome, 1])
      cluster.run('1s')
      expect(countCharges(cluster) - before).toBe(added)
    }
    if (to === 'tcp') expect(cluster.logs('ledger').match(/ECONNRESET/g)).toHaveLength(2)
  })

  const DESTINATIONS = [
    [LEDGER, 'ledger:80', 'pod/ledger'],
    ['tcp', 'ledger:7000', 'pod/ledger'],
    ['http://profile/', 'profile:80', 'pod/profile'],
  ] as const

  test.for(sampleRows(DESTINATIONS, 2))(
    'resets a silent connection to %s when its server ends',
    ([to, system, pods]) => {
      const endings = [
        [
          (fork: Cluster) => fork.faults.inject({ kind: 'crash', pods, start: { after: '80s' } }),
          /^ECONNRESET after 80s/,
        ],
        [
          (fork: Cluster) => fork.faults.inject({ kind: 'delete', pods, start: { after: '10s' } }),
          /^ECONNRESET after [14]\ds/,
        ],
      ] as const
      for (const [end, outcome] of endings) {
        const fork = cluster.fork()
        fork.faults.inject({ kind: 'lose-response', silent: true, system, times: 1 })
        end(fork)
        expect(call(fork, to)).toMatch(outcome)
      }
    },
  )

  test.for(takeTurns(DESTINATIONS.slice(0, 2), 1))(
    'resets a silent connection to %s when its server exits',
    ([to, system]) => {
      const fork = cluster.fork()
      fork.request('http://ledger/exit')
      fork.faults.inject({ kind: 'lose-response', silent: true, system, times: 1 })
      expect(call(fork, to)).toBe('ECONNRESET after 30s')
    },
  )

  test('keeps a connection silent that its HTTP server closes after the response', () => {
    cluster.faults.inject({ kind: 'lose-response', silent: true, system: 'ledger:80', times: 1 })
    expect(call(cluster, LEDGER, '/close')).toBe('ABORT_ERR after 20s')
  })

  test.for([
    ['tcp', 'ledger:7000', '/once', 'ECONNRESET after 60s', true],
    ['tcp', 'ledger:7000', '/patient', 'ABORT_ERR after 20s', false],
    [LEDGER, 'ledger:80', '/once', undefined, false],
  ] as const)('limits a generated silence only outside HTTP/1: %s %s %s', ([to, system, path, outcome, isAssumed]) => {
    const fork = cluster.fork()
    fork.faults.inject({ kind: 'lose-response', silent: true, system, times: 1 }, { owner: 'generated' })
    expect(call(fork, to, path)).toBe(outcome)
    fork.run('1m')
    expect(fork.assumptions.some(({ feature }) => feature === 'missing-timeout')).toBe(isAssumed)
  })

  test.for([
    [LEDGER, { system: 'ledger:80' }],
    [`http://${ingress}/`, { system: `${ingress}:80` }],
    [API, { verb: 'get', resource: 'services' }],
  ] as const)('stalls the response from %s after its head', ([to, filter]) => {
    cluster.faults.inject({ kind: 'lose-response', stall: true, ...filter, times: 1 })
    expect(call(cluster, to, '/body')).toMatch(/^200 and (Timeout|Abort)Error after 20s/)
  })

  test.for([...DESTINATIONS, ['http://example.com/', 'example.com:80']] as const)(
    'takes only %s down',
    ([to, system]) => {
      const start = { request: { system }, nth: 2 }
      cluster.faults.inject({ kind: 'fail-request', system, refuse: true, start, duration: '45s' })
      expect(call(cluster, to)).toBe('200 after 0s')
      const before = countCharges(cluster)
      expect(call(cluster, to)).toBe('ECONNRESET after 0s')
      cluster.run('44s')
      expect([call(cluster, to), countCharges(cluster)]).toEqual(['ECONNREFUSED after 0s', before])
      expect(call(cluster, 'http2')).toBe('200 after 0s')
      cluster.run('1s')
      expect(call(cluster, to)).toBe('200 after 0s')
    },
  )

  test.for([
    [{ kind: 'reset', pods: 'pod/caller', to: 'ledger:7000' }, 1],
    [{ kind: 'reset', pods: 'pod/caller' }, 1],
    [{ kind: 'reset', pods: 'pod/caller', to: 'ledger:1' }, 0],
    [{ kind: 'fail-request', system: 'ledger:7000', refuse: true, duration: '1s' }, 1],
  ] as const)('resets both ends of an idle connection with %j', ([fields, resets]) => {
    const countResets = () => ['caller', 'ledger'].map((pod) => cluster.logs(pod).split('ECONNRESET').length)
    expect(call(cluster, 'tcp')).toBe('200 after 0s')
    const before = countResets()
    const fault = cluster.faults.inject(fields)
    cluster.run('2s')
    expect([fault.injected, countResets()]).toEqual([resets, before.map((count) => count + resets)])
  })

  test("loses a program's own response, or crashes the program at it", () => {
    const request = { system: ':80', call: 'POST /charges' }
    const post = (each: Cluster) => each.request(LEDGER, { method: 'POST', headers: { key: 'own' } }).failure?.error
    const charges = countCharges(cluster)
    cluster.faults.inject({ kind: 'lose-response', ...request, times: 2 })
    expect([post(cluster), call(cluster, LEDGER)]).toEqual(['reset', 'ECONNRESET after 0s'])
    expect(countCharges(cluster)).toBe(charges + 2)
    for (const [before, send, outcome] of [
      [false, post, undefined],
      [true, post, 'reset'],
      [false, (each: Cluster) => call(each, LEDGER), '200 after 0s'],
      [true, (each: Cluster) => call(each, LEDGER), 'ECONNRESET after 0s'],
    ] as const) {
      const fork = cluster.fork()
      fork.faults.inject({ kind: 'crash', pods: 'pod/ledger', start: { request, before } })
      expect(send(fork)).toBe(outcome)
      fork.run('20s')
      expect(countCharges(fork)).toBe(0)
    }
  })

  test.for([
    [{ kind: 'fail-request', refuse: true }, 'refuse needs the option system'],
    [{ kind: 'fail-request', refuse: true, system: 'ledger:80', times: 1 }, 'omit times'],
    [{ kind: 'lose-response', silent: true, stall: true }, 'not both'],
    [{ kind: 'lose-response', silent: true, system: ':80' }, 'the responses of a Node.js program'],
    [{ kind: 'delay-response', delay: 1, system: ':80' }, 'the responses of a Node.js program'],
    [{ kind: 'reset', pods: 'pod/caller', to: 'ledger' }, 'a host and a port'],
  ] as const)('rejects %j', ([fault, message]) => {
    expect(() => cluster.faults.inject(fault)).toThrow(message)
  })

  test('leaves fetch to its own limit on a silent connection, and reports so long a wait', () => {
    const isReported = () => cluster.assumptions.some(({ feature }) => feature === 'missing-timeout')
    cluster.faults.inject({ kind: 'lose-response', silent: true, system: 'ledger:80', times: 2 })
    expect([call(cluster, LEDGER, '/patient'), isReported()]).toEqual(['ABORT_ERR after 20s', false])
    const { body } = cluster.request('http://caller/fetch', { headers: { to: LEDGER }, timeout: '6m' })
    expect([body, isReported()]).toEqual([expect.stringMatching(/^UND_ERR_HEADERS_TIMEOUT after 30\ds/), true])
  })

  test('passes a fault on to a fork', () => {
    cluster.faults.inject({ kind: 'lose-response', system: 'ledger:80', skip: 1, times: 1 })
    expect(call(cluster, LEDGER)).toBe('200 after 0s')
    for (const each of [cluster.fork(), cluster]) expect(call(each, LEDGER)).toBe('ECONNRESET after 0s')
  })

  test('shows a fault at its call in the sequence diagram', () => {
    cluster.faults.inject({ kind: 'lose-response', system: 'ledger:80', times: 1 })
    const trace = recordTrace(cluster, () => call(cluster, LEDGER))
    const labels = selectSequence(trace, { actors: ['pod'] }).messages.map(({ label }) => label)
    expect(labels.join()).toMatch(/POST \/charges,.*pod\/caller: a reset replaces the next response,HTTP 200/)
  })

  test('counts a slow-http fault that ends before the response that it delays', () => {
    const fault = cluster.faults.inject({ kind: 'slow-http', pods: 'pod/ledger', latency: '3s', duration: '1s' })
    expect([call(cluster, LEDGER), fault.injected]).toEqual(['200 after 3s', 1])
  })

  test('must name the port', () => {
    expect(() => cluster.faults.inject({ kind: 'lose-response', system: 'ledger' })).toThrow('as in "ledger:80"')
  })
})

const order = (path: string, to = LEDGER, earlierCalls = 0) =>
  scenario('an order is charged once', { nodes: 1, images }, ({ cluster, assert }) => {
    deploy(cluster)
    for (let i = 0; i < earlierCalls; i++) call(cluster, to, '/repaired')
    assert(/^200 after \ds/.test(call(cluster, to, path) ?? ''), 'not answered in time')
    if (to === LEDGER) assert(countCharges(cluster) === earlierCalls + 1, 'not charged once')
  })

describe('the default search', () => {
  // The scenario expects a prompt answer, which no program gives after a crash or during an outage.
  const faults = ['lose-response', 'delay-response'] as const

  const withStandIn = (test: Scenario): Scenario => ({
    ...test,
    options: { nodes: 1, images: images.map((each) => ({ ...each, standIn: each.image === 'ledger' })) },
  })
  const listPoints = (options: CheckScenarioOptions, test = withStandIn(order('/repaired'))) =>
    runTaskSync(createSeedStrategy(test, options).run({ part: 'sites', seed: 1, faults: [] })).found as Fault[]

  test('lists each fault once at a call and at a response, however often they occur', () => {
    const points = listPoints({}, withStandIn(order('/repaired', LEDGER, 2)))
    expect(points.map(describeFault)).toEqual(
      [
        /^lose the/,
        /^crash .* answered on :80/,
        /^fail POST/,
        /^crash .* to ledger:80/,
        /^take ledger:80 down for 45s/,
        /^reset /,
        /^pause .* for 1m/,
        /^silently/,
        /^stall/,
        /^delay the response/,
        /^crash .* before .* to ledger:80/,
      ].map((pattern) => expect.stringMatching(pattern)),
    )
  })

  test.for([
    ['/new-key', LEDGER, 'lose-response', /^lose the response to POST \/charges to ledger:80 once at occurrence 1/],
    ['/ignored-error', LEDGER, 'fail-request', /^fail POST \/charges to ledger:80 with 503/],
    ['/no-timeout', LEDGER, 'lose-response', /^silently lose the response to POST/],
    ...soakRows(['/no-timeout', API, 'lose-response', /^silently lose the response to get services/]),
  ] as const)('finds %s in a single call to %s', ([path, to, kind, description]) => {
    const { failures } = checkScenario(withStandIn(order(path, to)), { seeds: 1, faults: [kind] })
    expect(failures[0]?.faults.map(describeFault)).toEqual([expect.stringMatching(description)])
  })

  test('passes repaired code', () => {
    const verdict = checkScenario(order('/repaired'), { seeds: 1, faults })
    expect(verdict.status, formatDiagnostics(verdict)).toBe('passed')
    expect(verdict.coverage.points).toEqual({ tried: 5, unfired: 0, total: 5 })
  })

  test.for(
    sampleRows(
      [
        ['a crash', /^crash .* to ledger:80/, 'An injected crash fault was active; if the request is allowed to fail'],
        ['an outage', /^take ledger:80 down/, 'An injected fail-request fault was still active'],
      ] as const,
      1,
    ),
  )('says that %s was active when the script demanded an answer', ([, point, advice]) => {
    const points = listPoints({}).filter((each) => point.test(describeFault(each)))
    const verdict = runScenario(withStandIn(order('/repaired')), { seed: 1, faults: points.slice(0, 1) })
    expect(formatDiagnostics(verdict)).toContain(advice)
  })

  test('does not count a generated silence against the limit of an eventually', () => {
    const waiting = scenario('waiting', { nodes: 1, images }, ({ cluster, traffic, eventually }) => {
      deploy(cluster)
      const requests = traffic('http://caller/patient', { headers: { to: 'tcp' }, timeout: '1m', requests: 1 })
      eventually('answered', () => requests.succeeded === 1, { within: '5s', stableFor: 0 })
    })
    const request = { system: 'ledger:7000' }
    const silence = { kind: 'lose-response', silent: true, ...request, times: 1, start: { request } } as const
    expect(runScenario(waiting, { faults: [silence] })).toMatchObject({ status: 'passed', coverage: { faults: 1 } })
  })

  test("fails the calls in a model's step", async () => {
    const deployed = createCluster({ nodes: 1, images })
    deploy(deployed)
    const { failures } = await runModel({
      machine: createMachine({ initial: 'new', states: { new: { on: { order: 'ordered' } }, ordered: {} } }),
      setup: () => deployed.fork(),
      events: { order: (c: Cluster) => void call(c, LEDGER, '/new-key') },
      paths: [[{ type: 'order' }]],
      warnings: { 'unseen-step:order': 'off' },
      states: { new: () => true, ordered: () => true },
      assertions: { ordered: (c: Cluster) => expect(countCharges(c)).toBeLessThan(2) },
      faults: 'default',
      seeds: 2,
      within: '30s',
      stableFor: 0,
      lookAhead: 0,
    })
    expect(failures[0]?.faults).toMatchObject([{ kind: 'lose-response', system: 'ledger:80' }])
  })

  test('spares calls if other kinds are named', () => {
    expect(listPoints({ faults: ['skew'] })).toEqual([])
  })
})

test('the default systematic search tries each fault at a call', () => {
  const atMostOnce = scenario('no double charge', { nodes: 1, images }, ({ cluster, assert }) => {
    deploy(cluster)
    call(cluster, LEDGER, '/new-key')
    assert(countCharges(cluster) <= 1, 'charged twice')
  })
  const { failures, coverage } = exploreFaults(atMostOnce, { depth: 1 })
  expect(failures).toMatchObject([{ exposedBy: ['lose-response', 'delay-response'], runs: 3 }])
  expect(coverage.singlesByKind['fail-request']).toEqual({ run: 1, total: 1 })
})
