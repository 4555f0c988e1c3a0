/** A model of leader election between two schedulers. */
import { createMachine } from 'xstate'
import { parseOptionalTime } from '#base/time/time'
import type { Cluster } from '#cluster/cluster'
import { createCluster } from '#cluster/create'
import type { ClusterOptions } from '#cluster-core/options/options'
import type { Lease } from '#protocol/objects'
import type { ModelTest } from '../test-options.ts'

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

const [FIRST_SCHEDULER, SECOND_SCHEDULER] = ['kube-scheduler/cp-1', 'kube-scheduler/cp-2']
/** A leader counts as gone after this long without a Lease renewal. It normally renews every two seconds. */
const MAX_RENEWAL_GAP_MS = 5_000

/** Returns the host that holds the Lease and still renews it, or `nobody`. */
function findLeader(cluster: Cluster): string | undefined {
  const lease = cluster.object<Lease>('leases', 'kube-scheduler', 'kube-system')?.spec
  if (lease === undefined) return undefined
  const ageMs = cluster.options.epochMs + cluster.now - parseOptionalTime(lease.renewTime)
  return ageMs > MAX_RENEWAL_GAP_MS ? 'nobody' : lease.holderIdentity?.split('_')[0]
}
const isLeader = (host: string) => (cluster: Cluster) => findLeader(cluster) === host

/** Returns a test for `testModel`: schedulers stop, pause and return, and only a failed leader is replaced. */
export const createLeaderElectionModel = (options: ClusterOptions = {}): ModelTest<typeof machine, Cluster> => ({
  machine,
  setup: () => {
    const cluster = createCluster({ nodes: 1, ...options, controlPlanes: 2 })
    cluster.faults.stop(SECOND_SCHEDULER)
    return cluster
  },
  events: {
    startFirst: (cluster) => cluster.faults.start(FIRST_SCHEDULER),
    stopFirst: (cluster) => cluster.faults.stop(FIRST_SCHEDULER),
    pauseFirst: (cluster) => cluster.faults.pause(FIRST_SCHEDULER),
    resumeFirst: (cluster) => cluster.faults.resume(FIRST_SCHEDULER),
    startSecond: (cluster) => cluster.faults.start(SECOND_SCHEDULER),
    stopSecond: (cluster) => cluster.faults.stop(SECOND_SCHEDULER),
  },
  states: {
    firstAlone: isLeader('cp-1'),
    secondOnStandby: isLeader('cp-1'),
    firstPaused: isLeader('cp-2'),
    secondAlone: isLeader('cp-2'),
    firstOnStandby: isLeader('cp-2'),
    leaderless: isLeader('nobody'),
  },
  // A scheduler that joins or returns must not change who leads.
  warnings: { 'unseen-step:startSecond': 'off', 'unseen-step:startFirst': 'off', 'unseen-step:resumeFirst': 'off' },
  within: '40s',
  // Long enough for the 15 s Lease to expire and for the standby to try to acquire it.
  stableFor: '25s',
})
