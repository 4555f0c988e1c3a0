import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { createCluster } from '#cluster/create'
import { runTest } from '#testing/engine/run'
import { judge } from '#testing/engine/verdict'
import { configMap, deployed, getSeconds, runBody } from './fixtures.ts'

test('a missing file is a mistake in the test, and is thrown instead of judged', () => {
  expect(() => runBody(() => void readFileSync('/missing.yaml'))).toThrow('ENOENT')
})

test.each([
  ['script', 3],
  ['generated', 0],
] as const)('a pending fault with the owner %s delays a condition by %i s', (owner, seconds) => {
  const { cluster } = runTest(deployed.fork(), (run) => {
    const fault = { kind: 'pause', process: 'kubelet/node-1', start: { after: '2s' }, duration: '1s' } as const
    run.cluster.faults.inject(fault, { owner })
    run.eventually('x', () => true, { stableFor: 0 })
    run.awaitGoals()
  })
  expect(getSeconds(cluster)).toBeCloseTo(seconds, 0)
})

test('a sometimes condition is not evaluated again once it was true', () => {
  const { status } = runBody((s) => {
    let hasSubject = true
    s.sometimes('x', () => hasSubject || expect.unreachable())
    hasSubject = false
    s.run('1s')
  })
  expect(status).toBe('passed')
})

test('the linearizable option finds an acknowledged write that etcd has lost', () => {
  const runPowerLoss = (bug?: 'ack-before-sync') => {
    const { result } = runTest(
      createCluster({ nodes: 0, bug }),
      ({ cluster }) => {
        cluster.faults.slowDisk('cp-1', '200ms')
        cluster.apply(configMap('a'))
        cluster.faults.powerOff('cp-1')
        cluster.faults.powerOn('cp-1')
        cluster.run('30s')
      },
      { linearizable: true, invariants: false },
    )
    return judge([result])
  }
  expect(runPowerLoss()).toMatchObject({ status: 'passed', coverage: { checks: ['linearizable'] } })
  expect(runPowerLoss('ack-before-sync').failures[0]).toMatchObject({
    kind: 'invariant',
    property: 'etcd is consistent',
  })
})

test('a query is inconclusive while an external etcd is unreachable', () => {
  const cluster = createCluster({ nodes: 0, etcd: ['http://127.0.0.1:2379'], images: [{ image: 'nginx' }] })
  const { result } = runTest(cluster, (run) => run.always('x', (c) => !c.exists('cm', 'a')))
  expect(judge([result])).toMatchObject({
    status: 'inconclusive',
    inconclusive: [{ kind: 'coverage', property: 'storage' }],
  })
})
