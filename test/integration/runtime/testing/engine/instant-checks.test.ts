/** Checks that are void although the application happens to survive, beside the correct tests of the same shape. */
import { describe, expect, test } from 'vitest'
import type { Cluster } from '#runtime/cluster/cluster'
import { createCluster } from '#runtime/cluster/create'
import { formatDiagnostics, type Verdict } from '#runtime/testing/engine/verdict'
import type { ScenarioContext } from '#runtime/testing/scenario/context'
import { executeScenario, scenario } from '#runtime/testing/scenario/scenario'

const deployed = createCluster({ nodes: 2 })
deployed.kubectl('create deployment web --image=nginx --replicas=2')
deployed.kubectl('expose deployment web --port=80')
deployed.waitForReady()

type Steps = (s: ScenarioContext) => unknown

function play(steps: Steps): Verdict {
  const body = (s: ScenarioContext): void => void [s.waitForReady(), steps(s)]
  return executeScenario(scenario('s', {}, body), { cluster: deployed.fork(), stableFor: '5s', lookAhead: 0 })
}

const listReasons = (steps: Steps): unknown[] => play(steps).inconclusive.map(({ id }) => id)
const listFindings = (steps: Steps): unknown[] => {
  const { failures, inconclusive, warnings } = play(steps)
  return [...failures, ...inconclusive, ...warnings].map(({ id }) => id)
}

const startTraffic = (s: ScenarioContext, options = {}) => s.traffic('http://web', { perSecond: 2, ...options })
const scale = (s: ScenarioContext, replicas: number): unknown => s.kubectl.scale('deployment/web', replicas)
const hasTwoPods = (c: Pick<Cluster, 'deployment'>): boolean => c.deployment('web').availableReplicas >= 2

describe('traffic that is never read, and in which no request fails,', () => {
  test.each<[string, Steps]>([
    ['during a command', (s) => [startTraffic(s), scale(s, 3), s.run('5s')]],
    ['after a command', (s) => [scale(s, 3), startTraffic(s), s.run('5s')]],
  ])('is void as the only check %s', (_, steps) => expect(listReasons(steps)).toEqual(['unread-traffic:web']))

  test.each<[string, Steps, string[]]>([
    ['a wait follows', (s) => [startTraffic(s), scale(s, 3), s.waitForReady()], []],
    ['kubectl waits', (s) => [startTraffic(s), scale(s, 3), s.kubectl('rollout status deployment/web')], []],
    ['an always is active', (s) => [s.always('x', hasTwoPods), startTraffic(s), scale(s, 3), s.run('5s')], []],
    ['no command needs a check', (s) => [scale(s, 3), s.waitForReady(), startTraffic(s), s.run('2s')], []],
    [
      'the command only tidies up',
      (s) => [startTraffic(s), s.run('2s'), s.assert.ok(hasTwoPods(s)), scale(s, 3)],
      ['unchecked-action'],
    ],
  ])('is load if %s', (_, steps, findings) => expect(listFindings(steps)).toEqual(findings))
})

describe('an assertion about traffic that has just begun', () => {
  const assertAfter =
    (between: Steps, options = {}): Steps =>
    (s) => {
      const requests = startTraffic(s, options)
      between(s)
      s.assert.equal(requests.failed, 0)
    }

  test.each<[string, Steps]>([
    ['one command', assertAfter((s) => scale(s, 3))],
    ['two commands', assertAfter((s) => [scale(s, 3), scale(s, 4)])],
    ['a command, although time passes afterwards', (s) => [assertAfter(() => scale(s, 3))(s), s.run('2s')]],
  ])('is void just after %s', (_, steps) => expect(listReasons(steps)).toEqual(['unread-traffic:web']))

  test.each<[string, Steps]>([
    ['the test waits after the command', assertAfter((s) => [scale(s, 3), s.run(100)])],
    ['the test waits before a command that tidies up', assertAfter((s) => [s.run(100), scale(s, 3)])],
    ['the test waits between two commands', assertAfter((s) => [scale(s, 3), s.run(100), scale(s, 4)])],
    ['its only request has finished', assertAfter((s) => scale(s, 3), { requests: 1 })],
    [
      'the command waits',
      (s) => {
        const requests = startTraffic(s, { perSecond: 10 })
        s.kubectl('delete pods -l app=web')
        s.assert.ok(requests.failed > 0)
      },
    ],
    [
      'the test reads the traffic again later',
      (s) => {
        const requests = startTraffic(s)
        scale(s, 3)
        s.assert.equal(requests.failed, 0)
        s.always('x', () => requests.failed === 0)
      },
    ],
  ])('gets no warning if %s', (_, steps) => expect(listFindings(steps)).toEqual([]))

  test('is reported with the number of failed requests only if there are any', () => {
    const early = assertAfter(() => undefined)
    expect(formatDiagnostics(play(early))).toContain('read too early, when at most one request had finished. A failed')
    expect(formatDiagnostics(play((s) => [early(s), scale(s, 0), s.run('3s')]))).toMatch(/\d of \d requests failed/)
  })
})

describe('an always that is active only during a command, and would have stayed true,', () => {
  const stopAfter =
    (act: Steps, predicate: (c: Cluster) => boolean = hasTwoPods): Steps =>
    (s) => {
      const check = s.always('x', predicate)
      act(s)
      check.stop()
      s.run('5s')
    }
  const restart: Steps = (s) => s.kubectl('rollout restart deployment/web')

  test('is void if it has missed a change of its value', () =>
    expect(listReasons(stopAfter(restart))).toEqual(['early-assertion']))

  test.each<[string, Steps]>([
    ['it checks what the command writes', stopAfter(restart, (c) => c.deployment('web').desiredReplicas === 2)],
    ['it has covered an earlier phase', stopAfter((s) => [s.run('2s'), restart(s)])],
    ['the test waits', stopAfter((s) => [restart(s), s.run(100)])],
    [
      'the command waits',
      stopAfter(
        (s) => s.kubectl('delete pods -l app=web'),
        (c) => c.deployment('web').availableReplicas <= 2,
      ),
    ],
  ])('gets no warning if %s', (_, steps) => expect(listFindings(steps)).toEqual([]))
})

describe.each<[string, (s: ScenarioContext) => boolean]>([
  ['the helper deployment', (s) => hasTwoPods(s)],
  ['the helper pods', (s) => s.pods().filter(({ ready }) => ready).length >= 2],
  ["the scenario's cluster", (s) => hasTwoPods(s.cluster)],
])('a runUntil that is true at once, and reads %s,', (_, isTrue) => {
  test('is void if it is about to turn false', () =>
    expect(listReasons((s) => [scale(s, 1), s.runUntil(() => isTrue(s))])).toEqual(['early-assertion']))

  test('gets no warning if it stays true', () =>
    expect(listFindings((s) => [scale(s, 3), s.runUntil(() => isTrue(s))])).toEqual([]))
})
