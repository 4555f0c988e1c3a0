/**
 * What the scheduler promises about one node with 3 CPUs and 3 GiB. An event that begins with `try` creates a pod,
 * answers with the scheduler's decision, and deletes the pod again.
 */
import { type Cluster, type ClusterOptions, createCluster, getObjectCondition } from 'kube-orrery'
import type { ModelTest } from 'kube-orrery/testing'
import { createMachine } from 'xstate'

export const machine = createMachine({
  id: 'scheduler',
  description: 'One node with 3 CPUs and 3 GiB. The two pods have 1 CPU each, and the priorities 1 and 2.',
  initial: 'empty',
  states: {
    empty: {
      on: {
        try3Gi: { meta: { answer: 'bound' } },
        try3073Mi: { meta: { answer: 'Insufficient memory' } },
        createGated: 'gated',
        taint: 'tainted',
        addTwoPods: 'oneCpuFree',
      },
    },
    gated: { on: { removeGate: 'bound' } },
    tainted: {
      on: {
        tryToleration: { meta: { answer: 'bound' } },
        tryOtherToleration: { meta: { answer: 'untolerated taint' } },
        create: 'repelled',
      },
    },
    repelled: { on: { untaint: 'bound' } },
    oneCpuFree: {
      on: {
        try1Cpu: { meta: { answer: 'bound' } },
        try1001m: { meta: { answer: 'Insufficient cpu' } },
        try3CpusAtPriority2: { meta: { answer: 'Insufficient cpu' } },
        tryNonPreempting: { meta: { answer: 'Insufficient cpu' } },
        create2CpusAtPriority1: 'waitingForRoom',
        create2CpusAtPriority3: 'evictingPriority1',
      },
    },
    waitingForRoom: { on: { lowestPodEnds: 'bound' } },
    evictingPriority1: { on: { lowestPodEnds: 'bound' } },
    bound: {},
  },
})

const NODE = 'node-1'

/** Creates a pod that ignores SIGTERM, so that a victim of preemption stays until the test ends it. */
function createPod(c: Cluster, name: string, requests: Record<string, string>, spec: object = {}): void {
  const containers = [{ name: 'main', image: 'busybox:1.37', command: ['sleep', 'infinity'], resources: { requests } }]
  c.apply({
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name },
    spec: { containers, terminationGracePeriodSeconds: 3600, ...spec },
  })
}
const endPod = (c: Cluster, name: string) => c.kubectl(`delete pod ${name} --force --grace-period=0`)
const tolerate = (value: string) => ({ tolerations: [{ key: 'team', value, effect: 'NoSchedule' }] })

/** Returns `bound`, `evicted`, or the reason for which a pod is pending. */
function readDecision(c: Cluster, name: string): string | undefined {
  const pod = c.pod(name).object
  if (pod?.metadata.deletionTimestamp) return 'evicted'
  if (pod?.spec.nodeName === NODE) return 'bound'
  if (pod?.status?.nominatedNodeName === NODE) return 'nominated'
  const condition = getObjectCondition(pod, 'PodScheduled')
  return condition?.message?.match(/Insufficient \w+|untolerated taint/)?.[0] ?? condition?.reason
}

function tryPod(c: Cluster, requests: Record<string, string>, spec: object = {}): string | undefined {
  createPod(c, 'trial', requests, spec)
  c.run('1s')
  const decision = readDecision(c, 'trial')
  endPod(c, 'trial')
  return decision
}

/** Returns a condition on the decisions about the named pods. */
const has = (expected: Record<string, string>) => (c: Cluster) =>
  Object.entries(expected).every(([name, decision]) => readDecision(c, name) === decision)

export const createModel = (clusterOptions: ClusterOptions = {}): ModelTest<typeof machine, Cluster> => ({
  machine,
  // The kubelet keeps 100 MiB of the capacity for its eviction threshold.
  setup: () => createCluster({ nodes: 1, capacity: { cpu: '3', memory: '3172Mi' }, ...clusterOptions }),
  events: {
    try3Gi: (c) => tryPod(c, { memory: '3Gi' }),
    try3073Mi: (c) => tryPod(c, { memory: '3073Mi' }),
    try1Cpu: (c) => tryPod(c, { cpu: '1' }),
    try1001m: (c) => tryPod(c, { cpu: '1001m' }),
    try3CpusAtPriority2: (c) => tryPod(c, { cpu: '3' }, { priorityClassName: 'p2' }),
    tryNonPreempting: (c) => tryPod(c, { cpu: '2' }, { priorityClassName: 'p4' }),
    tryToleration: (c) => tryPod(c, {}, tolerate('red')),
    tryOtherToleration: (c) => tryPod(c, {}, tolerate('blue')),
    create: (c) => createPod(c, 'web', {}),
    createGated: (c) => createPod(c, 'web', {}, { schedulingGates: [{ name: 'example.com/hold' }] }),
    create2CpusAtPriority1: (c) => createPod(c, 'web', { cpu: '2' }, { priorityClassName: 'p1' }),
    create2CpusAtPriority3: (c) => createPod(c, 'web', { cpu: '2' }, { priorityClassName: 'p3' }),
    removeGate: (c) => c.kubectl.patch('pod/web', { spec: { schedulingGates: null } }),
    taint: (c) => c.kubectl(`taint node ${NODE} team=red:NoSchedule`),
    untaint: (c) => c.kubectl(`taint node ${NODE} team-`),
    addTwoPods(c) {
      for (const value of [1, 2, 3]) c.kubectl(`create priorityclass p${value} --value=${value}`)
      c.kubectl('create priorityclass p4 --value=4 --preemption-policy=Never')
      createPod(c, 'lowest', { cpu: '1' }, { priorityClassName: 'p1' })
      createPod(c, 'higher', { cpu: '1' }, { priorityClassName: 'p2' })
    },
    lowestPodEnds: (c) => endPod(c, 'lowest'),
  },
  states: {
    empty: (c) => c.get('pods', 'default').every(({ metadata }) => metadata.name === 'trial'),
    gated: has({ web: 'SchedulingGated' }),
    tainted: (c) => c.node(NODE).object?.spec?.taints?.some(({ key }) => key === 'team'),
    repelled: has({ web: 'untolerated taint' }),
    oneCpuFree: has({ lowest: 'bound', higher: 'bound' }),
    waitingForRoom: has({ web: 'Insufficient cpu', lowest: 'bound', higher: 'bound' }),
    evictingPriority1: has({ web: 'nominated', lowest: 'evicted', higher: 'bound' }),
    bound: has({ web: 'bound' }),
  },
  always: { 'the pod of priority 2 is never evicted': (c) => readDecision(c, 'higher') !== 'evicted' },
  // The scheduler retries every pending pod after five minutes. A shorter limit shows that it has noticed the change.
  within: '20s',
  stableFor: '3s',
  lookAhead: '20s',
})

export default createModel()
