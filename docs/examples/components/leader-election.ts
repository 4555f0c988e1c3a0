/** What leader election promises about two schedulers that share a Lease of 15 s, which the leader renews every 2 s. */
import assert from 'node:assert/strict'
import { type Cluster, type ClusterOptions, createCluster, type Duration } from 'kube-orrery'
import type { ModelTest } from 'kube-orrery/testing'
import { createMachine } from 'xstate'

/** A candidate reads the Lease every 2 to 4.4 s, so it may see both the last renewal and the expiry that much later. */
const TAKEOVER = 'takeover in 15–24 s'

export const machine = createMachine({
  id: 'leader-election',
  description: 'Two schedulers share a Lease of 15 s. The leader renews it every 2 s, and only the leader binds pods.',
  initial: 'firstAlone',
  states: {
    firstAlone: {
      on: {
        failRenewalsFor9s: { target: 'firstAlone', meta: { answer: 'keeps leading' } },
        failRenewalsFor13s: { target: 'firstAlone', meta: { answer: 'restarts' } },
        restartFirst: { target: 'firstAlone', meta: { answer: 'waits 15–20 s' } },
        startSecond: 'secondOnStandby',
      },
    },
    secondOnStandby: {
      on: {
        killFirst: { target: 'secondAlone', meta: { answer: TAKEOVER } },
        pauseFirst: { target: 'firstPaused', meta: { answer: TAKEOVER } },
      },
    },
    secondAlone: { on: { startFirst: 'firstOnStandby' } },
    firstPaused: { on: { resumeFirst: 'firstOnStandby' } },
    firstOnStandby: { on: { killSecond: { target: 'firstAlone', meta: { answer: TAKEOVER } } } },
  },
})

const FIRST = 'kube-scheduler/cp-1'
const SECOND = 'kube-scheduler/cp-2'

const readLease = (c: Cluster) => c.get('leases', 'kube-scheduler', { namespace: 'kube-system' })?.spec ?? {}
const readAgeMs = (c: Cluster) => c.options.epoch + c.now - Date.parse(readLease(c).renewTime ?? '')

/** Returns a condition: a process on the host holds the Lease, and renews it on time. */
const isLeader = (host: string) => (c: Cluster) => {
  const { holderIdentity, leaseDurationSeconds } = readLease(c)
  return holderIdentity?.startsWith(`${host}_`) && leaseDurationSeconds === 15 && readAgeMs(c) < 2500
}

/** Returns an action that fails the leader, waits for a pod to be bound, and answers with the gap in the Lease. */
const measureTakeover = (failLeader: (c: Cluster) => unknown) => (c: Cluster) => {
  failLeader(c)
  // A renewal may still be on its way.
  c.run('1s')
  const before = readLease(c)
  c.kubectl('run web --image=nginx')
  c.runUntil(() => c.pod('web').nodeName !== undefined, { within: '1m' })
  const after = readLease(c)
  c.kubectl('delete pod web --force --grace-period=0')
  assert.equal(after.leaseTransitions, (before.leaseTransitions ?? 0) + 1, 'a takeover is one transition')
  const seconds = (Date.parse(after.acquireTime ?? '') - Date.parse(before.renewTime ?? '')) / 1000
  return seconds >= 15 && seconds <= 24 ? TAKEOVER : `takeover in ${seconds} s`
}

/** A new process reads the Lease at once. Its later reads are jittered, so a single sample could hide a short wait. */
function restartFirst(c: Cluster): string {
  for (let sample = 0; sample < 8; sample++) {
    // A new leader renews at once, and a renewal that arrived after the restart would prolong the wait.
    c.run('1s')
    const { holderIdentity } = readLease(c)
    const startMs = c.now
    c.faults.inject({ kind: 'restart', process: FIRST })
    c.runUntil(() => readLease(c).holderIdentity !== holderIdentity)
    const seconds = (c.now - startMs) / 1000
    if (seconds < 15 || seconds > 20) return `waits ${seconds} s`
  }
  return 'waits 15–20 s'
}

/** Returns an action that fails requests for the Lease from just after a renewal. A restart changes the identity. */
const failRenewals = (duration: Duration) => (c: Cluster) => {
  const before = readLease(c)
  c.runUntil(() => readLease(c).renewTime !== before.renewTime)
  c.faults.inject({ kind: 'fail-request', resource: 'leases', user: 'system:kube-scheduler', duration })
  c.run(duration)
  c.runUntil(() => readAgeMs(c) < 1000, { within: '1m' })
  const after = readLease(c)
  if (after.holderIdentity !== before.holderIdentity) return 'restarts'
  assert.equal(after.acquireTime, before.acquireTime, 'a renewal keeps acquireTime')
  assert.equal(after.leaseTransitions, before.leaseTransitions, 'a renewal is no transition')
  return 'keeps leading'
}

export const createModel = (clusterOptions: ClusterOptions = {}): ModelTest<typeof machine, Cluster> => ({
  machine,
  setup() {
    const cluster = createCluster({ nodes: 1, ...clusterOptions, controlPlanes: 2 })
    cluster.faults.stop(SECOND)
    return cluster
  },
  events: {
    failRenewalsFor9s: failRenewals('9s'),
    failRenewalsFor13s: failRenewals('13s'),
    startFirst: (c) => c.faults.start(FIRST),
    startSecond: (c) => c.faults.start(SECOND),
    resumeFirst: (c) => c.faults.resume(FIRST),
    restartFirst,
    pauseFirst: measureTakeover((c) => c.faults.pause(FIRST)),
    killFirst: measureTakeover((c) => c.faults.stop(FIRST)),
    killSecond: measureTakeover((c) => c.faults.stop(SECOND)),
  },
  states: {
    firstAlone: isLeader('cp-1'),
    secondOnStandby: isLeader('cp-1'),
    secondAlone: isLeader('cp-2'),
    firstPaused: isLeader('cp-2'),
    firstOnStandby: isLeader('cp-2'),
  },
  always: {
    // The pod is created after the leader has failed.
    'a scheduler binds the pod only after it has acquired the Lease': (c) => {
      const pod = c.pod('web').object
      if (pod?.spec.nodeName === undefined) return true
      return Date.parse(readLease(c).acquireTime ?? '') > Date.parse(pod.metadata.creationTimestamp ?? '')
    },
  },
  // The promise is that a scheduler which joins or returns changes nothing.
  warnings: { 'unseen-step:startFirst': 'off', 'unseen-step:startSecond': 'off', 'unseen-step:resumeFirst': 'off' },
  within: '40s',
  // This is long enough for a Lease to expire, and for the other scheduler to take it.
  stableFor: '25s',
  lookAhead: '20s',
})

export default createModel()
