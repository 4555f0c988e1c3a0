import { describe, expect, test } from 'vitest'
import { createMachine } from 'xstate'
import type { Cluster } from '#runtime/cluster/cluster'
import type { Traffic } from '#runtime/cluster/traffic/traffic'
import { NoDataError } from '#runtime/cluster-state/condition'
import { readContext } from '#runtime/cluster-state/queries/actor-context'
import { runModel } from '#runtime/public-api/testing'
import { passes } from '#runtime/testing/engine/evaluation/passes'
import type { Verdict } from '#runtime/testing/engine/verdict'
import type { ScenarioContext } from '#runtime/testing/scenario/context'
import type { ScenarioBody } from '#runtime/testing/scenario/scenario'
import { withAdvice } from '#test/support/warning-text'
import { deployed, runBody } from './fixtures.ts'

const exposed = deployed.fork()
exposed.kubectl('expose deployment/web --port=80')
exposed.run('5s')
const play = (body: ScenarioBody) => runBody(body, { cluster: exposed.fork(), within: '20s', stableFor: '10s' })
const scale = (cluster: Cluster, replicas: number) => cluster.kubectl(`scale deployment/web --replicas=${replicas}`)

function startTraffic(cluster: Cluster): Traffic {
  const requests = cluster.traffic('http://web', { perSecond: 2 })
  cluster.run('5s')
  return requests
}

describe('last', () => {
  test('agrees with the history, through an outage and a recovery', () => {
    const cluster = exposed.fork()
    const requests = cluster.traffic('http://web', { operations: [{ event: { type: 'get' } }] })
    for (const replicas of [1, 0, 1]) {
      scale(cluster, replicas)
      cluster.run('8s')
      for (const periodMs of [1, 2_500, 12_000]) {
        const entries = requests.history.filter(({ endMs = -Infinity }) => endMs >= cluster.now - periodMs)
        const failed = entries.filter(({ failure }) => failure).length
        const max = expect.closeTo(Math.max(0, ...entries.map(({ startMs, endMs = 0 }) => endMs - startMs)), 0)
        const counts = { sent: entries.length, succeeded: entries.length - failed, failed }
        const recent = requests.last(periodMs)
        if (entries.length === 0) expect(() => recent.failed).toThrow(NoDataError)
        expect(recent).toMatchObject(
          entries.length === 0 ? { sent: 0, succeeded: 0 } : { ...counts, latencyMs: { max } },
        )
      }
    }
    expect(requests.failed).toBeGreaterThan(0)
    expect(requests.last('10m').latencyMs).toEqual(requests.latencyMs)
  })

  test('lists only the outages of its period', () => {
    const cluster = exposed.fork()
    const requests = startTraffic(cluster)
    for (const replicas of [0, 1, 0, 1]) {
      scale(cluster, replicas)
      cluster.run('15s')
    }
    const { outages } = requests
    expect(outages).toHaveLength(2)
    expect(requests.last('2s').outages).toEqual([])
    expect(requests.last('20s').outages).toEqual(outages.slice(1))
    expect(requests.last('1m').outages).toEqual(outages)
    requests.stop()
    cluster.run('5s')
    expect(() => requests.last('2s').outages).toThrow(NoDataError)
  })

  test('keeps ten minutes, and refuses more', () => {
    const cluster = exposed.fork()
    const requests = cluster.traffic('http://web', { perSecond: 0.1 })
    cluster.run('12m5s')
    expect(requests.last('10m').succeeded).toBe(60)
    expect(readContext(cluster.system, requests.address)?.recent?.size).toBeLessThanOrEqual(61)
    for (const period of [0, 600_001]) expect(() => requests.last(period)).toThrow('above 0 and at most 10m')
  })

  test('shows an outage that the totals hide', () => {
    const { failures } = play(({ cluster, eventually }) => {
      const requests = startTraffic(cluster)
      scale(cluster, 0)
      eventually('web serves', () => requests.last('5s').succeeded > 0)
    })
    expect(failures[0]?.details.join()).toMatch(/the last 5\S*s of the traffic to web:80: 10 of 10 requests failed/)
  })

  test('lets an always on its failures look ahead to the end', () => {
    const verdict = play(({ cluster, always, kubectl }) => {
      kubectl('run task --image=busybox --restart=Never --command -- sleep 36000')
      const requests = startTraffic(cluster)
      always('few fail', () => requests.last('5s').failed < 3)
    })
    expect(verdict).toMatchObject({ status: 'passed', warnings: [], coverage: { pending: [] } })
  })
})

describe('a period without requests', () => {
  const UNKNOWN = 'is unknown, because no request to web:80 has finished in the last 5s'
  const afterTraffic = (check: (context: ScenarioContext, requests: Traffic) => void) =>
    play((s) => {
      const requests = s.traffic('http://web', { requests: 3 })
      s.run('10s')
      check(s, requests)
    })
  const describeFirst = ([first]: Verdict['failures']): string => [first?.message, ...(first?.details ?? [])].join('\n')

  describe.each<[string, (requests: Traffic) => () => boolean]>([
    ['no failure', (requests) => () => requests.last('5s').failed === 0],
    ['the negation of a failure', (requests) => () => !(requests.last('5s').failed > 0)],
    ['a latency', (requests) => () => requests.last('5s').latencyMs.p99 < 100],
    ['a block', (requests) => passes<[]>(() => expect(requests.last('5s').failed).toBe(0))],
  ])('with a condition on %s', (_, createCondition) => {
    test.each<[string, (context: ScenarioContext, condition: () => boolean) => void]>([
      ['eventually', (s, condition) => s.eventually('x', condition, { within: '2s' })],
      ['runUntil', (s, condition) => s.runUntil(condition, { within: '2s' })],
      ['an assertion', (s, condition) => s.assert(condition())],
    ])('fails %s', (_kind, check) => {
      const { failures } = afterTraffic((s, requests) => check(s, createCondition(requests)))
      expect(describeFirst(failures)).toContain(UNKNOWN)
    })

    test('leaves an always inconclusive', () => {
      const { inconclusive } = afterTraffic((s, requests) => s.always('x', createCondition(requests)))
      expect(describeFirst(inconclusive)).toContain('it never had data')
      expect(describeFirst(inconclusive)).toContain(UNKNOWN)
    })

    test('does not satisfy a sometimes', () => {
      const { warnings } = afterTraffic((s, requests) => s.sometimes('x', createCondition(requests)))
      expect(warnings).toMatchObject([
        { id: 'unreached-sometimes:x', details: withAdvice(expect.stringContaining(UNKNOWN)) },
      ])
    })

    test('is skipped by an always that has data at other times, and waited out by runUntil', () => {
      const verdict = play((s) => {
        const requests = s.traffic('http://web', { requests: 3 })
        s.always('x', createCondition(requests))
        s.runUntil(createCondition(requests))
        s.run('10s')
      })
      expect(verdict.status).toBe('passed')
    })
  })

  test('does not hide a later violation of an always', () => {
    const { failures } = play((s) => {
      const requests = s.traffic('http://web', { perSecond: 0.1 })
      s.always('x', () => requests.last('1s').failed === 0)
      s.run('5s')
      scale(s.cluster, 0)
    })
    expect(failures).toMatchObject([{ kind: 'always' }])
  })

  test('fails an eventually whose data runs out in its stability window', () => {
    const { failures } = play((s) => {
      const requests = s.traffic('http://web', { requests: 3 })
      s.eventually('x', () => requests.last('5s').failed === 0)
    })
    expect(failures[0]?.message).toMatch(/did not stay true\)$/)
    expect(failures[0]?.details[0]).toContain(UNKNOWN)
  })

  test.each([
    ['the script', {}],
    ['the end of the scenario', { operations: [{ event: { type: 'get' } }] }],
  ])('is no failure and no regression if %s stops the traffic after an eventually', (stopper, options) => {
    const verdict = play((s) => {
      const requests = s.traffic('http://web', { perSecond: 2, ...options })
      s.eventually('x', () => requests.last('5s').failed === 0)
      if (stopper !== 'the script') return
      requests.stop()
      s.run('10s')
    })
    expect(verdict).toMatchObject({ status: 'passed', warnings: [] })
  })

  test.each([
    [1, 'failed'],
    [10, 'passed'],
  ])("after %i requests, a model's state has %s, with no warning of its later end", async (count, status) => {
    const verdict = await runModel({
      machine: createMachine({ initial: 'up', states: { up: {} } }),
      setup() {
        const cluster = exposed.fork()
        return { cluster, requests: cluster.traffic('http://web', { perSecond: 1, requests: count }) }
      },
      events: {},
      states: { up: ({ requests }) => requests.last('2s').failed === 0 },
      within: '5s',
      stableFor: '5s',
    })
    expect(verdict).toMatchObject({ status, warnings: [] })
  })

  test('does not occur while the look-ahead skips requests', () => {
    let unknown = 0
    const { cluster } = play((s) => {
      s.kubectl('run task --image=busybox --restart=Never --command -- sleep 3600')
      const requests = s.traffic('http://web', { perSecond: 0.5 })
      s.run('5s')
      s.always('x', () => {
        unknown++
        const { failed } = requests.last('5s')
        unknown--
        return failed === 0
      })
    })
    expect(cluster.system.idle.skippedMs).toBeGreaterThan(600_000)
    expect(unknown).toBe(0)
  })

  test('makes the total latency unknown until the first request has finished', () => {
    const requests = exposed.fork().traffic('http://web')
    expect(() => requests.latencyMs).toThrow('"latencyMs" is unknown, because no request to web:80 has finished yet')
  })
})

test('a condition cannot read a result of last that was made outside it', () => {
  const cluster = exposed.fork()
  const earlier = startTraffic(cluster).last('5s')
  expect(() => cluster.runUntil(() => earlier.failed === 0)).toThrow(
    "call last() inside the condition: requests.last('5s').failed",
  )
  expect(earlier.failed).toBe(0)
})

test('results are deeply frozen', () => {
  const listUnfrozen = (value: unknown, path: string): string[] => {
    if (typeof value !== 'object' || value === null) return []
    const inner = Object.entries(value).flatMap(([key, each]) => listUnfrozen(each, `${path}.${key}`))
    return Object.isFrozen(value) ? inner : [path, ...inner]
  }
  const cluster = exposed.fork()
  const requests = cluster.traffic('http://web', { operations: [{ event: { type: 'get' } }] })
  const request = cluster.request('http://web')
  scale(cluster, 0)
  cluster.run('5s')
  const { outages, servers, lastResult, history, latencyMs } = requests
  const results = {
    request,
    outages,
    servers,
    lastResult,
    history,
    latencyMs,
    json: requests.toJSON(),
    last: requests.last('5s'),
    command: cluster.kubectl.attempt('get pod absent'),
  }
  expect([outages.length, request.hops.length]).not.toContain(0)
  expect(listUnfrozen(Object.freeze(results), 'results')).toEqual([])
})

describe('the warning of totals', () => {
  const hasWarning = ({ inconclusive, warnings }: Verdict): boolean =>
    [...inconclusive, ...warnings].some(({ message }) => message.includes('true at once'))

  test.each<[string, boolean, (requests: Traffic, cluster: Cluster) => boolean]>([
    ['succeeded', true, (requests) => requests.succeeded > 0],
    ['latencyMs', true, (requests) => requests.latencyMs.p50 < 100],
    ['a total that must grow', false, (requests) => requests.succeeded > 15],
    ['failed too', false, (requests) => requests.succeeded > 0 && requests.failed === 0],
    ['an object too', false, (requests, c) => requests.succeeded > 0 && c.node('node-1').ready],
    ['a recent count', false, (requests) => requests.last('5s').succeeded > 0],
  ])('for %s is %s', (_, expected, condition) => {
    const verdict = play(({ cluster, eventually }) => {
      const requests = startTraffic(cluster)
      scale(cluster, 2)
      eventually('web serves', (c) => condition(requests, c))
    })
    expect([verdict.status, hasWarning(verdict)]).toEqual([expected ? 'inconclusive' : 'passed', expected])
  })

  test('spares traffic that started after the last command', () => {
    const verdict = play(({ cluster, eventually }) => {
      scale(cluster, 2)
      const requests = startTraffic(cluster)
      eventually('web serves', () => requests.succeeded > 0)
    })
    expect(verdict).toMatchObject({ status: 'passed', warnings: [] })
  })

  test("applies to a model's state", async () => {
    const verdict = await runModel({
      machine: createMachine({ initial: 'up', states: { up: { on: { scale: 'down' } }, down: {} } }),
      setup() {
        const cluster = exposed.fork()
        return { cluster, requests: startTraffic(cluster) }
      },
      events: { scale: ({ cluster }) => scale(cluster, 0) },
      states: { '*': ({ requests }) => requests.succeeded > 0 },
      stableFor: '1s',
      lookAhead: 0,
    })
    expect(hasWarning(verdict)).toBe(true)
  })
})

test.each<[string, (context: ScenarioContext, end: () => void) => unknown, string[]]>([
  ['an action follows', ({ cluster }) => scale(cluster, 0), ['no-data:serves']],
  ['nothing follows', () => undefined, []],
  ['it is ended before the action', ({ cluster }, end) => [end(), scale(cluster, 2), cluster.waitForReady()], []],
])('an always whose traffic has stopped, when %s', (_, goOn, ids) => {
  const { inconclusive, warnings, failures } = play((context) => {
    const requests = startTraffic(context.cluster)
    const { stop } = context.always('serves', () => requests.last('5s').failed === 0)
    requests.stop()
    context.run('10s')
    goOn(context, stop)
  })
  expect([...failures, ...warnings]).toEqual([])
  expect(inconclusive.map(({ id }) => id)).toEqual(ids)
})

test('an always that gets its first data only after an action has no warning', () => {
  const verdict = play(({ cluster, always }) => {
    const requests = cluster.traffic('http://web')
    always('serves', () => requests.last('5s').failed === 0)
    scale(cluster, 1)
  })
  expect(verdict).toMatchObject({ status: 'passed', warnings: [] })
})
