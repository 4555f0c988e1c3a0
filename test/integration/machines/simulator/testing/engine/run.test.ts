import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import type { Cluster } from '#cluster/cluster'
import { createCluster } from '#cluster/create'
import { listEtcdMembers } from '#cluster-core/topology/topology'
import type { EtcdRequest } from '#protocol/etcd'
import { runTest, type TestRun } from '#testing/engine/run'
import { configMap, deployed, getSeconds, runBody } from './fixtures.ts'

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

test('the etcdLinearizable option passes a restart of etcd, unless it has lost acknowledged writes', () => {
  const runRestart = (losesDisk: boolean) =>
    runBody(
      ({ apply, faults, run }) => {
        apply(configMap('a'))
        if (losesDisk) faults.inject({ kind: 'lose-disk', process: 'etcd/cp-1' })
        faults.powerOff('cp-1')
        faults.powerOn('cp-1')
        run('10s')
      },
      { etcdLinearizable: true, invariants: false },
    )
  expect(runRestart(false)).toMatchObject({ status: 'passed', coverage: { checks: ['etcdLinearizable'] } })
  expect(runRestart(true).failures).toContainEqual(
    expect.objectContaining({
      kind: 'invariant',
      property: 'etcd is consistent',
      message: expect.stringMatching(/^not linearizable: .* on \/registry\/configmaps\/default\/a$/),
    }),
  )
})

const callEtcd = ({ system }: Cluster, event: EtcdRequest, to = 'etcd/cp-1') =>
  system.operate({ op: 'call', from: 'test/workstation', to, event })

test('the etcdLinearizable option allows for the writes that are under way when the run begins', () => {
  const cluster = createCluster({ nodes: 0, controlPlanes: 3 })
  const readTwice = ({ cluster: fork }: TestRun): void => {
    for (const delayMs of [0, 100]) {
      fork.run(delayMs)
      callEtcd(fork, { type: 'etcd.Range', key: 'a' })
    }
    fork.run(100)
  }
  // At least two of the members are followers, which forward the write.
  for (const to of listEtcdMembers(cluster.options)) {
    callEtcd(cluster, { type: 'etcd.Put', key: 'a', value: to }, to)
    for (let i = 0; i < 12; i++) {
      expect(runTest(cluster.fork(), readTwice, { etcdLinearizable: true, lookAhead: 0 }).result.failures).toEqual([])
      cluster.run(0.5)
    }
  }
})

test('the etcdLinearizable option allows for the expiry of a lease that was granted before the run', () => {
  const cluster = deployed.fork()
  callEtcd(cluster, { type: 'etcd.LeaseGrant', id: 7, ttlSeconds: 2 })
  cluster.run(100)
  callEtcd(cluster, { type: 'etcd.Put', key: 'a', value: '', lease: 7 })
  cluster.run(100)
  const readLater = (): void => {
    cluster.run('5s')
    callEtcd(cluster, { type: 'etcd.Range', key: 'a' })
    cluster.run(100)
  }
  const { result } = runTest(cluster, readLater, { etcdLinearizable: true })
  expect(result.failures).toEqual([])
})
