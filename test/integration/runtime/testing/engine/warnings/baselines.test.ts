import nodeAssert from 'node:assert/strict'
import { expect, test } from 'vitest'
import type { Traffic } from '#runtime/cluster/traffic/traffic'
import { formatDiagnostics } from '#runtime/testing/engine/verdict'
import type { ScenarioContext } from '#runtime/testing/scenario/context'
import { listFindings, runOnFork } from '../findings.ts'
import { configMap, deployed } from '../fixtures.ts'

const base = deployed.fork()
base.kubectl('expose deployment web --port=80')
base.run('2s')

type Rest = (t: ScenarioContext, requests: Traffic) => unknown

/** Runs `rest` while the window of an `eventually` is open, and traffic flows. */
const runInWindow = (rest: Rest) =>
  runOnFork(base, (t) => {
    const requests = t.traffic('http://web', { perSecond: 2 })
    t.run('1s')
    t.eventually('up', (c) => c.deployment('web').available, { stableFor: '5s' })
    rest(t, requests)
    t.run('1s')
    t.assert(requests.lastResult)
  })

const act = (t: ScenarioContext): void => void t.apply(configMap('a'))

test('a comparison with a counter from before the window is void, and the verdict says what to write', () => {
  const verdict = runInWindow((t, requests) => {
    const before = requests.succeeded
    t.kubectl('delete service web')
    t.run('5s')
    t.assert(requests.succeeded > before + 5)
  })
  expect(listFindings(verdict)).toEqual(['inconclusive: timing-gap'])
  expect(formatDiagnostics(verdict)).toMatch(
    /^INCONCLUSIVE .*eventually\("up"\).*`succeeded` of the traffic to web, which the test had just read, went from \d to 1\d.*\n {2}Fix: .*run\('1m'\)/,
  )
})

test.each<[string, Rest, string[]]>([
  [
    'a later condition compares the counter',
    (t, requests) => {
      const before = requests.sent
      act(t)
      t.runUntil(() => requests.sent > before)
    },
    ['inconclusive: timing-gap'],
  ],
  ['the counter is never read again', (t, requests) => [requests.sent, act(t)], ['warning: timing-gap']],
  ['the counter is only printed', (t, requests) => [requests.sent, act(t), requests.sent], ['warning: timing-gap']],
  [
    'node:assert checks the counter twice',
    (t, requests) => [nodeAssert(requests.sent > 0), act(t), nodeAssert(requests.sent > 1)],
    ['warning: timing-gap'],
  ],
  ['it is cluster.now', (t) => [t.cluster.now, act(t), t.assert(t.cluster.now > 0)], ['warning: timing-gap']],
  ['it is the date', (t) => [Date.now(), act(t)], ['warning: timing-gap']],
  ['the counter does not move', (t, requests) => [requests.failed, act(t), t.assert.equal(requests.failed, 0)], []],
  ['it was asserted on', (t, requests) => [t.assert(requests.sent > 0), act(t), t.assert(requests.sent > 1)], []],
  ['the window has ended', (t, requests) => [t.run('6s'), requests.sent, act(t), t.assert(requests.sent > 1)], []],
  ['time has passed since', (t) => [t.cluster.now, t.run('1s'), act(t)], []],
])('a number that is read before a delayed call, if %s', (_, rest, findings) => {
  expect(listFindings(runInWindow(rest))).toEqual(findings)
})

test('a field of a view that moves during the window gets a warning', () => {
  const verdict = runInWindow((t) => {
    t.kubectl.scale('deployment/web', 2)
    t.eventually('scaled', (c) => c.deployment('web').desiredReplicas === 2, { stableFor: '10s' })
    void t.deployment('web').readyReplicas
    act(t)
  })
  expect(formatDiagnostics(verdict)).toMatch(/^WARN .*`readyReplicas` of Deployment default\/web.* from 1 to 2/s)
})

const isUp = (c: ScenarioContext['cluster']): boolean => c.deployment('web').available

test.each<[string, Rest]>([
  ['eventually', (t) => t.eventually('again', isUp)],
  ['eventually with a request', (t) => t.eventually('answers', (c) => c.request('http://web').status === 200)],
  ['a condition that reads the time', (t) => t.eventually('later', (c) => c.now > 0 && Date.now() > 0)],
  ['always', (t) => t.always('stays', isUp)],
  ['the end of an always', (t) => t.always('stays', isUp).stop()],
  ['sometimes', (t) => t.sometimes('once', isUp)],
  ['runUntil', (t) => t.runUntil(isUp)],
  ['run', (t) => t.run(0)],
  ['waitForReady', (t) => t.waitForReady({ stableFor: 0 })],
  ['queries', (t) => [t.workloads().ready, t.pods(), t.nodes(), t.events(), t.cluster.assumptions, t.faults.list()]],
  ['kubectl get', (t) => t.kubectl('get pods')],
  ['kubectl rollout status', (t) => t.kubectl('rollout status deployment/web')],
  ['request', (t) => t.request('http://web')],
  ['logs', (t) => t.logs('deployment/web')],
  ['fork', (t) => t.fork()],
  ['a fault and a wait', (t) => [t.faults.stop('job-controller'), t.eventually('again', isUp)]],
])("the engine's own reads of the clock in %s are not the test's", (_, call) => {
  expect(listFindings(runInWindow((t, requests) => [call(t, requests), act(t)]))).toEqual([])
})
