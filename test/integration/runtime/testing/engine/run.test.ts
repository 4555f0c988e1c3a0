import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { runTest } from '#runtime/testing/engine/run'
import { deployed, getSeconds, runBody } from './fixtures.ts'

test('an error of the operating system fails the test, like any other exception', () => {
  expect(runBody(() => void readFileSync('/missing.yaml')).failures[0]?.message).toContain('ENOENT')
})

test.each([
  ['script', 3],
  ['generated', 0],
] as const)('a pending fault with the owner %s delays a condition by %i s', (owner, seconds) => {
  const { cluster } = runTest(
    deployed.fork(),
    (run) => {
      const fault = { kind: 'pause', process: 'kubelet/node-1', start: { after: '2s' }, duration: '1s' } as const
      run.cluster.faults.inject(fault, { owner })
      run.conditions.awaitAll({ name: 'x', predicate: () => true, options: { stableFor: 0 } })
    },
    { lookAhead: 0 },
  )
  expect(getSeconds(cluster)).toBeCloseTo(seconds, 0)
})

test('a sometimes condition is not evaluated again once it was true', () => {
  const { status } = runBody((s) => {
    let hasTarget = true
    s.sometimes('x', () => hasTarget || expect.unreachable())
    hasTarget = false
    s.run('1s')
  })
  expect(status).toBe('passed')
})
