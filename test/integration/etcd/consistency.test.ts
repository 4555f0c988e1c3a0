import { expect, test } from 'vitest'
import type { EtcdRequest } from '#protocol/etcd'
import type { Cluster } from '#runtime/cluster/cluster'
import { createCluster } from '#runtime/cluster/create'
import { listEtcdMembers } from '#runtime/cluster-state/topology/topology'
import { checkEtcdHistory, recordEtcdHistories } from '#test/support/etcd/history/consistency'

/** Runs `script` on a fork, and returns what is wrong with the history of its etcd. */
function listProblems(source: Cluster, script: (cluster: Cluster) => void): string[] {
  const cluster = source.fork()
  const histories = recordEtcdHistories(cluster)
  script(cluster)
  const results = histories.map((history) => checkEtcdHistory(history))
  return results.flatMap(({ violations, unchecked }) => [...violations, ...unchecked])
}

const callEtcd = ({ system }: Cluster, event: EtcdRequest, to = 'etcd/cp-1') =>
  system.operate({ op: 'call', from: 'test/workstation', to, event })

test('a restart of etcd is consistent, unless it has lost acknowledged writes', () => {
  const restart = (losesDisk: boolean) =>
    listProblems(createCluster({ nodes: 0 }), (cluster) => {
      cluster.kubectl('create configmap a')
      if (losesDisk) cluster.faults.inject({ kind: 'lose-disk', process: 'etcd/cp-1' })
      cluster.faults.powerOff('cp-1')
      cluster.faults.powerOn('cp-1')
      cluster.run('10s')
    })
  expect(restart(false)).toEqual([])
  expect(restart(true)).toContainEqual(
    expect.stringMatching(/^not linearizable: .* on \/registry\/configmaps\/default\/a$/),
  )
})

test('a history allows for the writes that are under way when it begins', () => {
  const cluster = createCluster({ nodes: 0, controlPlanes: 3 })
  const readTwice = (fork: Cluster): void => {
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
      expect(listProblems(cluster, readTwice)).toEqual([])
      cluster.run(0.5)
    }
  }
})

test('a history allows for the expiry of a lease that was granted before it began', () => {
  const cluster = createCluster({ nodes: 0 })
  callEtcd(cluster, { type: 'etcd.LeaseGrant', id: 7, ttlSeconds: 2 })
  cluster.run(100)
  callEtcd(cluster, { type: 'etcd.Put', key: 'a', value: '', lease: 7 })
  cluster.run(100)
  const readLater = (fork: Cluster): void => {
    fork.run('5s')
    callEtcd(fork, { type: 'etcd.Range', key: 'a' })
    fork.run(100)
  }
  expect(listProblems(cluster, readLater)).toEqual([])
})
