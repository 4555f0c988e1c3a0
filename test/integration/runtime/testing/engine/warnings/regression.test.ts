import { expect, test } from 'vitest'
import type { ScenarioBody } from '#runtime/testing/scenario/scenario'
import { listFindings, runOnFork } from '../findings.ts'
import { deployed } from '../fixtures.ts'

const base = deployed.fork()
base.kubectl('create job work --image=busybox -- sleep 20')

test.each(['warn', 'off'] as const)('a passed condition is not called while the test goes on, at %s', (level) => {
  const body: ScenarioBody = (t) => {
    let succeeded = -1
    t.eventually('begun', (c) => {
      succeeded = c.job('work').succeeded
      return c.job('work').pods.length > 0
    })
    t.run('30s')
    t.assert.deepEqual([succeeded, t.job('work').succeeded], [0, 1])
  }
  expect(listFindings(runOnFork(base, body, { warnings: { '*': level } }))).toEqual([])
})

test('a passed condition is called as often if the warning is off', () => {
  const countCalls = (level: 'warn' | 'off'): number => {
    let calls = 0
    const body: ScenarioBody = (t) => t.eventually('begun', (c) => ++calls > 0 && c.job('work').pods.length > 0)
    runOnFork(base, body, { warnings: { regression: level }, lookAhead: '1m' })
    return calls
  }
  expect(countCalls('off')).toBe(countCalls('warn'))
})

test('a regression during the test function is traced to its write afterwards', () => {
  let finishedAtMs = 0
  const { warnings } = runOnFork(base, (t) => {
    t.eventually('active', (c) => c.job('work').active === 1)
    t.runUntil((c) => c.job('work').active === 0)
    finishedAtMs = t.cluster.now
    t.run('1m')
  })
  const [, seconds] = /since (\d+)\.\d+s, when .*Job\/default\/work was updated/.exec(warnings[0]?.message ?? '') ?? []
  expect(Number(seconds)).toBe(Math.floor(finishedAtMs / 1_000))
})
