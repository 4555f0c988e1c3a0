import { expect, test, vi } from 'vitest'
import { createCluster } from '#runtime/cluster/create'
import type { ViewSource } from '#runtime/cluster-state/queries/checked-view'
import { memoizeReadiness } from '#runtime/cluster-state/queries/memoize-readiness'

const listJobs = ({ reader }: ViewSource, namespace: string) => ({ workloads: reader.list('jobs.batch', namespace) })

test.each([1, 3] as const)(
  'with %i etcd members, a result outlasts heartbeats, but no other change',
  (controlPlanes) => {
    const cluster = createCluster({ nodes: 1, controlPlanes })
    cluster.kubectl('create job seed --image busybox -- true')
    cluster.run('1m')
    const assess = vi.fn(listJobs)
    const read = memoizeReadiness(assess)
    cluster.clock.addObserver(() => {
      for (const namespace of ['default', 'other'])
        expect(read(cluster, namespace)).toEqual(listJobs(cluster, namespace))
    })
    const { revision } = cluster
    cluster.run('20s')
    expect(cluster.revision).toBeGreaterThan(revision + 10)
    expect(assess.mock.calls.length).toBeLessThanOrEqual(2 * controlPlanes)
    expect(Object.isFrozen(read(cluster, 'default').workloads)).toBe(true)

    const fork = cluster.fork()
    fork.kubectl('delete job seed')
    cluster.kubectl('label job seed a=b')
    expect([fork, cluster].map((each) => read(each, 'default').workloads.length)).toEqual([0, 1])

    for (let i = 1; i <= controlPlanes; i++) {
      cluster.faults.crash(`etcd/cp-${i}`)
      cluster.faults.inject({ kind: 'lose-disk', process: `etcd/cp-${i}` })
    }
    cluster.run('30s')
    expect(read(cluster, 'default').workloads).toEqual([])
  },
)

test('a scheduled Job that cannot start becomes unready without a write', () => {
  const cluster = createCluster({ nodes: 1 })
  cluster.kubectl('cordon node-1')
  cluster.kubectl('create cronjob report --image=report --schedule=@yearly')
  cluster.kubectl('create job first --from=cronjob/report')
  cluster.run('28s')
  const { contentVersion } = cluster.reader
  expect(cluster.workloads().ready).toBe(true)
  cluster.run('2s')
  expect(cluster.reader.contentVersion).toBe(contentVersion)
  expect(cluster.workloads().ready).toBe(false)
})
