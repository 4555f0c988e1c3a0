/**
 * What the node lifecycle and taint eviction controllers promise. The states describe node-1 and its pod `web`, which
 * has the default tolerations of five minutes. Two other pods tolerate the node's taints for ever.
 */
import assert from 'node:assert/strict'
import { type Cluster, type ClusterOptions, createCluster } from 'kube-orrery'
import type { ModelTest } from 'kube-orrery/testing'
import { createMachine } from 'xstate'

export const machine = createMachine({
  id: 'node-lifecycle',
  initial: 'ready',
  states: {
    ready: {
      on: {
        cordon: 'taintedUnschedulable',
        partitionNode: 'missingHeartbeats',
        stopRuntime: 'taintedNotReady',
        partitionAllNodes: 'evictionsSuspended',
        addUntoleratedTaint: { target: 'podDeleted', meta: { answer: 'evicted at once' } },
        addTwoTaints: { target: 'podDeleted', meta: { answer: 'shorter toleration counts' } },
      },
    },
    taintedUnschedulable: { on: { uncordon: 'ready' } },
    missingHeartbeats: { after: { 50000: 'taintedUnreachable' } },
    taintedUnreachable: {
      after: { 300000: 'podTerminating' },
      on: { repair: 'evictionCancelled', partitionAllNodes: 'evictionsSuspended' },
    },
    taintedNotReady: {
      after: { 300000: 'podTerminating' },
      on: {
        repair: 'evictionCancelled',
        addUntoleratedTaint: { target: 'podTerminating', meta: { answer: 'evicted at once' } },
      },
    },
    evictionsSuspended: { on: { repair: 'ready' } },
    evictionCancelled: {},
    podTerminating: { on: { repair: 'podDeleted' } },
    podDeleted: {},
  },
})

const createPod = (name: string, tolerations: object[]) => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name },
  spec: { nodeName: 'node-1', tolerations, containers: [{ name, image: 'nginx' }] },
})
/** Each of these differs from the taint `maintenance=now:NoExecute` in one field. */
const NEAR_MISSES = [
  { key: 'other', value: 'now', effect: 'NoExecute' },
  { key: 'maintenance', value: 'later', effect: 'NoExecute' },
  { key: 'maintenance', value: 'now', effect: 'NoSchedule' },
]
const EXACT_MATCHES = [
  { key: 'maintenance', value: 'now', effect: 'NoExecute' },
  { key: 'upgrade', operator: 'Exists' },
  { key: 'node.kubernetes.io/unreachable', operator: 'Exists' },
  { key: 'node.kubernetes.io/not-ready', operator: 'Exists' },
]
const tolerate = (key: string, tolerationSeconds?: number) => ({
  key,
  operator: 'Exists',
  effect: 'NoExecute',
  tolerationSeconds,
})
/** Pods on a node with the taints `maintenance` and `upgrade`, and the seconds after which each is evicted. */
const EVICTIONS = [
  { pod: 'only-first', seconds: 0, tolerations: [tolerate('maintenance')] },
  { pod: 'only-last', seconds: 0, tolerations: [tolerate('upgrade')] },
  { pod: 'first-shorter', seconds: 5, tolerations: [tolerate('maintenance', 5), tolerate('upgrade', 20)] },
  { pod: 'last-shorter', seconds: 10, tolerations: [tolerate('maintenance', 20), tolerate('upgrade', 10)] },
  {
    pod: 'last-limited',
    seconds: 15,
    tolerations: [tolerate('other', 1), tolerate('maintenance'), tolerate('upgrade', 15)],
  },
  { pod: 'first-limited', seconds: 20, tolerations: [tolerate('maintenance', 20), tolerate('upgrade')] },
]

const readReady = (c: Cluster) => c.node('node-1').object?.status?.conditions?.find(({ type }) => type === 'Ready')
const isUntouched = (c: Cluster, pod: string) =>
  c.exists('pods', pod) && c.pod(pod).object?.metadata.deletionTimestamp === undefined

/** Whether `web` is not evicted, and the node has this Ready status and exactly these taints. */
function hasNode(c: Cluster, status: string, ...expected: string[]): boolean {
  const taints = c.node('node-1').object?.spec?.taints ?? []
  const actual = taints.map(({ key, effect }) => `${key.replace('node.kubernetes.io/', '')}:${effect}`)
  return isUntouched(c, 'web') && readReady(c)?.status === status && actual.sort().join() === expected.join()
}

/** Adds both taints at once, and answers with the first pod that is not evicted on time. */
function addTwoTaints(c: Cluster): string {
  for (const { pod, tolerations } of EVICTIONS) c.apply(createPod(pod, tolerations))
  c.kubectl('taint node node-1 maintenance=now:NoExecute upgrade:NoExecute')
  c.run('500ms')
  for (let elapsed = 0; elapsed <= 20; elapsed++) {
    const wrong = EVICTIONS.find(({ pod, seconds }) => (elapsed < seconds ? !isUntouched(c, pod) : isUntouched(c, pod)))
    if (wrong !== undefined) return `${wrong.pod} is not evicted after ${wrong.seconds} s`
    c.run('1s')
  }
  return 'shorter toleration counts'
}

export const createModel = (clusterOptions: ClusterOptions = {}): ModelTest<typeof machine, Cluster> => ({
  machine,
  setup() {
    const c = createCluster({ nodes: 2, ...clusterOptions })
    c.apply(createPod('web', NEAR_MISSES))
    c.apply(createPod('exact', EXACT_MATCHES))
    c.apply(createPod('wildcard', [{ operator: 'Exists' }]))
    return c
  },
  events: {
    cordon: (c) => c.kubectl('cordon node-1'),
    uncordon: (c) => c.kubectl('uncordon node-1'),
    addUntoleratedTaint(c) {
      c.kubectl('taint node node-1 maintenance=now:NoExecute')
      c.run('500ms')
      return isUntouched(c, 'web') ? 'not evicted' : 'evicted at once'
    },
    addTwoTaints,
    stopRuntime: (c) => c.faults.stop('containerd/node-1'),
    partitionNode: (c) => c.faults.partition('node-1', '*'),
    partitionAllNodes: (c) => ['node-1', 'node-2'].forEach((node) => c.faults.partition(node, '*')),
    repair: (c) => c.faults.list().forEach((fault) => fault.stop()),
  },
  states: {
    ready: (c) => hasNode(c, 'True') && c.pod('web').ready,
    taintedUnschedulable: (c) => hasNode(c, 'True', 'unschedulable:NoSchedule'),
    missingHeartbeats: (c) => hasNode(c, 'True') && c.pod('web').ready,
    taintedUnreachable: (c) =>
      hasNode(c, 'Unknown', 'unreachable:NoExecute', 'unreachable:NoSchedule') && !c.pod('web').ready,
    taintedNotReady: (c) => hasNode(c, 'False', 'not-ready:NoExecute', 'not-ready:NoSchedule'),
    evictionsSuspended: { condition: (c) => hasNode(c, 'Unknown', 'unreachable:NoSchedule'), stableFor: '2m' },
    // This window outlasts the toleration.
    evictionCancelled: { condition: (c) => hasNode(c, 'True') && c.pod('web').ready, stableFor: '5m' },
    // Only the kubelet can confirm that the containers have stopped.
    podTerminating: (c) => c.exists('pods', 'web') && !isUntouched(c, 'web'),
    podDeleted: (c) => !c.exists('pods', 'web'),
  },
  assertions: {
    taintedUnreachable(c) {
      const renewedAt = c.get('leases', 'node-1', { namespace: 'kube-node-lease' })?.spec?.renewTime ?? ''
      const seconds = (Date.parse(readReady(c)?.lastTransitionTime ?? '') - Date.parse(renewedAt)) / 1000
      // The controller looks every five seconds, both for a renewal and for its absence.
      assert.ok(seconds >= 49 && seconds <= 60, `the node became Unknown ${seconds}s after its last heartbeat`)
    },
    podTerminating(c) {
      const condition = c.pod('web').object?.status?.conditions?.find(({ type }) => type === 'DisruptionTarget')
      assert.equal(condition?.status, 'True')
      assert.equal(condition?.reason, 'DeletionByTaintManager')
    },
  },
  always: { 'tolerant pods stay': (c) => isUntouched(c, 'exact') && isUntouched(c, 'wildcard') },
  within: '90s',
  stableFor: '10s',
  timerTolerance: '10s',
  lookAhead: 0,
})

export default createModel()
