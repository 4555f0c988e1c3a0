import { describe, expect, test } from 'vitest'
import { createMachine } from 'xstate'
import type { Cluster } from '#cluster/cluster'
import type { Traffic } from '#cluster/traffic'
import { readContext } from '#cluster-core/queries/actor-context'
import { runModel } from '#machines/testing'
import type { Verdict } from '#testing/engine/verdict'
import type { ScenarioBody } from '#testing/scenario/scenario'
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
        expect(requests.last(periodMs)).toMatchObject({ ...counts, latencyMs: { max } })
      }
    }
    expect(requests.failed).toBeGreaterThan(0)
    expect(requests.last('10m').latencyMs).toEqual(requests.latencyMs)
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

describe('the warning of totals', () => {
  const hasWarning = ({ warnings }: Verdict): boolean =>
    warnings.some(({ message }) => message.includes('true at once'))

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
    expect([verdict.status, hasWarning(verdict)]).toEqual(['passed', expected])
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
