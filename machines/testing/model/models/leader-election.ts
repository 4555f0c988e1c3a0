/** A model of leader election between two schedulers. */
import { createMachine } from 'xstate'
import type { Cluster } from '#cluster/cluster'
import { createCluster } from '#cluster/create'
import type { ClusterOptions } from '#cluster/options/options'
import type { Lease } from '#protocol/objects'
import { expectWithin } from '../target.ts'
import type { ModelTest } from '../test-plan.ts'

const machine = createMachine({
  id: 'leader-election',
  initial: 'firstAlone',
  states: {
    firstAlone: { on: { startSecond: 'secondOnStandby', stopFirst: 'leaderless' } },
    secondOnStandby: { on: { stopFirst: 'secondAlone', pauseFirst: 'firstPaused' } },
    firstPaused: { on: { resumeFirst: 'firstOnStandby' } },
    secondAlone: { on: { startFirst: 'firstOnStandby' } },
    firstOnStandby: { description: 'A former leader does not take the Lease back.', on: { stopSecond: 'firstAlone' } },
    leaderless: { on: { startSecond: 'secondAlone' } },
  },
})

const [FIRST, SECOND] = ['kube-scheduler/cp-1', 'kube-scheduler/cp-2']
/** Longer than the lease duration of 15 s plus a retry. */
const OBSERVATION_MS = 20_000

const getLease = (cluster: Cluster) =>
  (cluster.object('leases', 'kube-scheduler', 'kube-system') as Lease | undefined)?.spec

/** Checks that the host acquires the Lease, and then renews it without losing it. */
const expectLeader = (host: string) => (cluster: Cluster) => {
  expectWithin(
    cluster,
    40_000,
    `${host} holds the Lease`,
    () => getLease(cluster)?.holderIdentity?.startsWith(`${host}_`) === true,
  )
  const before = getLease(cluster)
  cluster.run(OBSERVATION_MS)
  const after = getLease(cluster)
  if (after?.leaseTransitions !== before?.leaseTransitions)
    throw new Error(`${host} lost the Lease while it was healthy`)
  if (after?.renewTime === before?.renewTime) throw new Error(`${host} does not renew the Lease`)
}

/** Returns a test for `testModel`: schedulers stop, pause and return, and only a failed leader is replaced. */
export const createLeaderElectionModel = (
  options: Partial<ClusterOptions> = {},
): ModelTest<typeof machine, Cluster> => ({
  machine,
  setup: () => {
    const cluster = createCluster({ nodes: 1, ...options, controlPlanes: 2 })
    cluster.faults.stop(SECOND)
    return cluster
  },
  events: {
    startFirst: (cluster) => cluster.faults.start(FIRST),
    stopFirst: (cluster) => cluster.faults.stop(FIRST),
    pauseFirst: (cluster) => cluster.faults.pause(FIRST),
    resumeFirst: (cluster) => cluster.faults.resume(FIRST),
    startSecond: (cluster) => cluster.faults.start(SECOND),
    stopSecond: (cluster) => cluster.faults.stop(SECOND),
  },
  states: {
    firstAlone: expectLeader('cp-1'),
    secondOnStandby: expectLeader('cp-1'),
    firstPaused: expectLeader('cp-2'),
    secondAlone: expectLeader('cp-2'),
    firstOnStandby: expectLeader('cp-2'),
    leaderless: (cluster) => {
      cluster.run('1s')
      const before = getLease(cluster)
      cluster.run(OBSERVATION_MS)
      return getLease(cluster)?.renewTime === before?.renewTime
    },
  },
})
