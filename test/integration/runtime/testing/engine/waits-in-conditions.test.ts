import { expect, test } from 'vitest'
import { createMachine } from 'xstate'
import { matchers } from '#cli/public-api/vitest/all-matchers'
import type { Cluster } from '#runtime/cluster/cluster'
import { passes } from '#runtime/public-api/index'
import { runModel } from '#runtime/public-api/testing'
import type { ScenarioBody } from '#runtime/testing/scenario/scenario'
import { useHelm } from '#test/support/helm'
import { deployed, runBody } from './fixtures.ts'

expect.extend(matchers)

const WAIT = 'wait deployment/web --for=condition=Available'
const isAvailable = (c: Cluster) => c.deployment('web').available
const callInCondition = (call: ScenarioBody) =>
  runBody(
    (s) =>
      s.eventually(
        'x',
        passes(() => void call(s)),
      ),
    { within: '2s', stableFor: 0, lookAhead: 0 },
  )

test.each<[string, ScenarioBody]>([
  ['kubectl wait', (s) => void s.kubectl(WAIT)],
  ['kubectl wait', (s) => s.kubectl.attempt(`${WAIT} --timeout=1s`)],
  ['kubectl rollout status', (s) => s.kubectl.rolloutStatus('deployment/web')],
  ['kubectl rollout status', (s) => void s.kubectl('rollout status deployment/web --timeout=0')],
  ['kubectl drain', (s) => s.kubectl.drain('node-1')],
  ['run', (s) => s.run('1s')],
  ['runUntil', (s) => s.runUntil(isAvailable)],
  ['waitForReady', (s) => s.waitForReady()],
  ['eventually', (s) => s.eventually('inner', isAvailable)],
  ['toBecomeReady', (s) => expect(s.cluster).toBecomeReady()],
  ['toEventuallySatisfy', (s) => expect(s.cluster).toEventuallySatisfy(isAvailable)],
  ['toAlwaysSatisfy', (s) => expect(s.cluster).toAlwaysSatisfy(isAvailable)],
])('a condition cannot call %s (%#)', (name, call) => {
  expect(() => callInCondition(call)).toThrow(
    `a condition must return at once, but this one calls ${name}, which waits`,
  )
})

test('a condition cannot call helm --wait', (context) => {
  useHelm(context, 4)
  expect(() => callInCondition((s) => s.helm.attempt('rollback shop --wait'))).toThrow(
    'calls helm rollback --wait, which waits',
  )
  expect(callInCondition((s) => s.helm.attempt('rollback shop')).status).toBe('passed')
})

test.each([
  `${WAIT} --timeout=0`,
  'rollout status deployment/web --watch=false',
  'drain node-1 --dry-run=client --ignore-daemonsets',
  'get deployment web',
])('a condition can call kubectl %s', (line) => {
  expect(callInCondition((s) => void s.kubectl(line)).status).toBe('passed')
})

test('no kind of condition can hide the refusal by catching it', async () => {
  const timesOut = passes((c: Cluster) => expect(() => c.kubectl(WAIT)).toThrow())
  const refusal = 'a condition must return at once'
  for (const kind of ['eventually', 'always', 'sometimes'] as const)
    expect(() => runBody((s) => s[kind]('x', timesOut))).toThrow(refusal)
  expect(() => deployed.fork().runUntil(timesOut)).toThrow(refusal)
  expect(() => expect(deployed.fork()).not.toEventuallySatisfy(timesOut)).toThrow(refusal)
  const machine = createMachine({ initial: 'up', states: { up: {} } })
  const verdict = runModel({ machine, setup: () => deployed.fork(), events: {}, states: { up: timesOut } })
  await expect(verdict).rejects.toThrow(refusal)
})
