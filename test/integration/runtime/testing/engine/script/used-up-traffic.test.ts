import { expect, test } from 'vitest'
import type { Traffic } from '#runtime/cluster/traffic/traffic'
import type { ScenarioContext } from '#runtime/testing/scenario/context'
import { listFindings, runOnFork, type Steps } from '../findings.ts'
import { deployed } from '../fixtures.ts'

const base = deployed.fork()
base.kubectl('expose deployment web --port=80')
base.run('2s')

function useUp(t: ScenarioContext, requests = 4): Traffic {
  const traffic = t.traffic('http://web', { perSecond: 2, requests })
  t.run('4s')
  return traffic
}
const act: Steps = (t) => [t.kubectl('label deployment web changed=yes'), t.run('2s')]
function assertAfter(t: ScenarioContext, between: (traffic: Traffic) => unknown = () => act(t)): void {
  const traffic = useUp(t)
  between(traffic)
  t.assert.equal(traffic.failed, 0)
}

test.each<[string, Steps]>([
  ['an assertion', (t) => assertAfter(t)],
  ['an assertion after a fault', (t) => assertAfter(t, () => [t.faults.powerOff('node-1'), t.run('2s')])],
  ['two assertions', (t) => assertAfter(t, (traffic) => [act(t), t.assert.equal(traffic.succeeded, 4)])],
  ['an assertion in a test with a setup', (t) => [t.kubectl('create configmap a'), t.waitForReady(), assertAfter(t)]],
  [
    'an always',
    (t) => {
      const traffic = useUp(t)
      t.always('x', () => traffic.failed === 0)
      act(t)
    },
  ],
])('%s about traffic that was used up before the change is void', (_, steps) => {
  expect(listFindings(runOnFork(base, steps))).toEqual(['inconclusive: no-data'])
})

test.each<[string, Steps]>([
  ['does not act', (t) => assertAfter(t, () => t.run('2s'))],
  ['has stopped the traffic itself', (t) => assertAfter(t, (traffic) => [traffic.stop(), act(t)])],
  ['tidies up just before its assertion', (t) => assertAfter(t, () => t.kubectl('delete service web'))],
  ['also waits', (t) => assertAfter(t, () => [act(t), t.waitForReady()])],
  ['also asserts on an object', (t) => assertAfter(t, () => [act(t), t.assert(t.deployment('web').available)])],
  ['also asserts on a variable', (t) => assertAfter(t, () => [act(t), t.assert(true)])],
  ['also has an always', (t) => [t.always('x', (c) => c.deployment('web').available), assertAfter(t)]],
  [
    'acts during the traffic',
    (t) => {
      const traffic = useUp(t, 10)
      act(t)
      t.kubectl('delete service web')
      t.run('2s')
      t.assert.equal(traffic.failed, 0)
    },
  ],
  [
    'compares with later traffic',
    (t) => {
      const before = useUp(t)
      act(t)
      t.assert.equal(useUp(t).failed, before.failed)
    },
  ],
  [
    'reads an object in the same always',
    (t) => {
      const traffic = useUp(t)
      t.always('x', (c) => traffic.failed === 0 && c.deployment('web').available)
      act(t)
    },
  ],
  [
    'has ended its always before the change',
    (t) => {
      const traffic = useUp(t)
      t.always('x', () => traffic.failed === 0).stop()
      t.kubectl('delete service web')
      t.assert.equal(traffic.sent, 4)
    },
  ],
])('a test that %s passes without a warning', (_, steps) => {
  expect(listFindings(runOnFork(base, steps))).toEqual([])
})

test.each<[string, Steps]>([
  ['a command just before it', (t) => [t.kubectl('rollout restart deployment/web'), assertAfter(t)]],
  [
    'a fault that the test then ends',
    (t) => {
      t.faults.stop('scheduler')
      t.waitForReady()
      assertAfter(t, () => [t.faults.start('scheduler'), t.run('2s')])
    },
  ],
  [
    'an outage that the test then repairs',
    (t) => {
      t.kubectl.scale('deployment/web', 0)
      t.runUntil((c) => c.pods().length === 0)
      const traffic = useUp(t)
      t.kubectl.scale('deployment/web', 1)
      t.run('2s')
      t.assert.equal(traffic.failed, 4)
    },
  ],
])('traffic that measures %s gets only a warning', (_, steps) => {
  expect(listFindings(runOnFork(base, steps))).toEqual(['warning: no-data'])
})

test.each(['0s', '1s'] as const)('an always that has watched the traffic from %s on gets only a warning', (delay) => {
  const verdict = runOnFork(base, (t) => {
    const traffic = t.traffic('http://web', { perSecond: 2, requests: 4 })
    t.run(delay)
    t.always('x', () => traffic.failed === 0)
    t.run('4s')
    t.kubectl('delete service web')
  })
  expect(listFindings(verdict)).toEqual(['warning: no-data'])
})
