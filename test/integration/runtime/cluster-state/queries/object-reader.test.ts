import { expect, test } from 'vitest'
import type { Cluster } from '#runtime/cluster/cluster'
import { createCluster } from '#runtime/cluster/create'
import { ObjectReader } from '#runtime/cluster-state/queries/object-reader'

const listNames = (cluster: Cluster) =>
  cluster.get('secrets', { namespace: 'default' }).map(({ metadata }) => metadata.name)

test.each([1, 3] as const)(
  'lists stay current in a fork, after a compaction and after %i etcd members lose their data',
  (controlPlanes) => {
    const cluster = createCluster({ nodes: 0, fakeNodes: 1, controlPlanes })
    cluster.clock.addObserver(() => {
      expect(cluster.get('leases')).toEqual(new ObjectReader(cluster.system, cluster.options).list('leases'))
    })
    cluster.kubectl('create secret generic shared')
    expect(listNames(cluster)).toEqual(['shared'])

    const fork = cluster.fork()
    fork.kubectl('create secret generic forked')
    cluster.kubectl('create secret generic original')
    expect(listNames(fork)).toEqual(['forked', 'shared'])
    expect(listNames(cluster)).toEqual(['original', 'shared'])

    fork.kubectl('delete secret shared')
    const deletedAt = fork.revision
    // A wait that skips idle time compacts only once, up to the revision of the compaction before.
    for (let i = 0; i < 3; i++) fork.run('6m')
    expect(fork.reader.store?.compactRevision).toBeGreaterThan(deletedAt)
    expect(listNames(fork)).toEqual(['forked'])

    const members = Array.from({ length: controlPlanes }, (_, i) => `etcd/cp-${i + 1}`)
    for (const member of members) {
      cluster.faults.crash(member)
      cluster.faults.inject({ kind: 'lose-disk', process: member })
    }
    cluster.run('30s')
    expect(listNames(cluster)).toEqual([])
  },
)
