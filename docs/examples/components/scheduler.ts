/**
 * What the scheduler promises about one node with 5 CPUs and 5 GiB. An event that begins with `try` creates a pod,
 * answers with the scheduler's decision, and deletes the pod again.
 */
import { type Cluster, type ClusterOptions, createCluster, getObjectCondition } from 'kube-orrery'
import type { ModelTest } from 'kube-orrery/testing'
import { createMachine } from 'xstate'

export const machine = createMachine({
  id: 'scheduler',
  description:
    'The node has 5 CPUs and 5 GiB. Four pods of different ages have 1 CPU and 1 GiB each, and the priorities 1, 1, 1 and 2.',
  initial: 'empty',
  states: {
    empty: { on: { createGated: 'gated', addTwoTaints: 'tainted', addFourPods: 'oneFifthFree' } },
    gated: { on: { removeFirstGate: 'stillGated' } },
    stillGated: { on: { removeLastGate: 'bound' } },
    tainted: {
      on: {
        tryToleratingBoth: { meta: { answer: 'bound' } },
        tryToleratingFirst: { meta: { answer: 'untolerated taint' } },
        tryToleratingLast: { meta: { answer: 'untolerated taint' } },
        create: 'repelled',
      },
    },
    repelled: { on: { untaint: 'bound' } },
    oneFifthFree: {
      on: {
        tryExactFit: { meta: { answer: 'bound' } },
        tryTooMuchMemory: { meta: { answer: 'Insufficient memory' } },
        tryTooMuchCpu: { meta: { answer: 'Insufficient cpu' } },
        tryTooLargeToPreempt: { meta: { answer: 'Insufficient cpu' } },
        tryNonPreempting: { meta: { answer: 'Insufficient cpu' } },
        createWithLowestPriority: 'waitingForRoom',
        preemptForCpu: 'evictingNewestLowPod',
        preemptForMemory: 'evictingNewestLowPod',
      },
    },
    waitingForRoom: { on: { lowPodEnds: 'bound' } },
    evictingNewestLowPod: { on: { tryExactFit: { meta: { answer: 'Insufficient cpu' } }, lowPodEnds: 'bound' } },
    bound: {},
  },
})

const NODE = 'node-1'
const ONE_FIFTH = { cpu: '1', memory: '1Gi' }
const TEAM = { key: 'team', value: 'red', effect: 'NoSchedule' }
const TIER = { key: 'tier', value: 'gold', effect: 'NoSchedule' }
const NEAR_MISSES = [{ key: 'zone' }, { value: 'blue' }, { effect: 'NoExecute' }].map((change) => ({
  ...TEAM,
  ...change,
}))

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
const removeGate = (c: Cluster) =>
  c.kubectl(`patch pod web --type=json -p '[{"op": "remove", "path": "/spec/schedulingGates/0"}]'`)
const endPod = (c: Cluster, name: string) => c.kubectl(`delete pod ${name} --force --grace-period=0`)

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
const SURVIVORS = { 'low-a': 'bound', 'low-c': 'bound', higher: 'bound' }

export const createModel = (clusterOptions: ClusterOptions = {}): ModelTest<typeof machine, Cluster> => ({
  machine,
  // The kubelet keeps 100 MiB of the capacity for its eviction threshold.
  setup: () => createCluster({ nodes: 1, capacity: { cpu: '5', memory: '5220Mi' }, ...clusterOptions }),
  events: {
    tryExactFit: (c) => tryPod(c, ONE_FIFTH),
    tryTooMuchMemory: (c) => tryPod(c, { memory: '1025Mi' }),
    tryTooMuchCpu: (c) => tryPod(c, { cpu: '1001m' }),
    tryTooLargeToPreempt: (c) => tryPod(c, { cpu: '5' }, { priorityClassName: 'p2' }),
    tryNonPreempting: (c) => tryPod(c, { cpu: '2' }, { priorityClassName: 'p4' }),
    tryToleratingBoth: (c) => tryPod(c, {}, { tolerations: [TIER, ...NEAR_MISSES, TEAM] }),
    tryToleratingFirst: (c) => tryPod(c, {}, { tolerations: [TEAM] }),
    tryToleratingLast: (c) => tryPod(c, {}, { tolerations: [...NEAR_MISSES, TIER] }),
    create: (c) => createPod(c, 'web', {}),
    createGated: (c) => createPod(c, 'web', {}, { schedulingGates: [{ name: 'first' }, { name: 'last' }] }),
    createWithLowestPriority: (c) => createPod(c, 'web', { cpu: '2' }, { priorityClassName: 'p1' }),
    preemptForCpu: (c) => createPod(c, 'web', { cpu: '2' }, { priorityClassName: 'p3' }),
    preemptForMemory: (c) => createPod(c, 'web', { cpu: '1', memory: '2Gi' }, { priorityClassName: 'p2' }),
    removeFirstGate: removeGate,
    removeLastGate: removeGate,
    addTwoTaints: (c) => c.kubectl(`taint node ${NODE} team=red:NoSchedule tier=gold:NoSchedule`),
    untaint: (c) => c.kubectl(`taint node ${NODE} team- tier-`),
    addFourPods(c) {
      for (const value of [1, 2, 3]) c.kubectl(`create priorityclass p${value} --value=${value}`)
      c.kubectl('create priorityclass p4 --value=4 --preemption-policy=Never')
      // The right victim, low-b, is neither the first nor the last of all pods, by name or by age.
      for (const name of ['low-a', 'low-c', 'low-b', 'higher']) {
        createPod(c, name, ONE_FIFTH, { priorityClassName: name === 'higher' ? 'p2' : 'p1' })
        c.run('2s')
      }
    },
    lowPodEnds: (c) => endPod(c, 'low-b'),
  },
  states: {
    empty: (c) => c.pods({ namespace: 'default' }).length === 0,
    gated: has({ web: 'SchedulingGated' }),
    stillGated: (c) => has({ web: 'SchedulingGated' })(c) && c.pod('web').object?.spec.schedulingGates?.length === 1,
    tainted: (c) => c.node(NODE).object?.spec?.taints?.some(({ key }) => key === 'team'),
    repelled: has({ web: 'untolerated taint' }),
    oneFifthFree: has({ ...SURVIVORS, 'low-b': 'bound' }),
    waitingForRoom: has({ ...SURVIVORS, 'low-b': 'bound', web: 'Insufficient cpu' }),
    evictingNewestLowPod: has({ ...SURVIVORS, 'low-b': 'evicted', web: 'nominated' }),
    bound: has({ web: 'bound' }),
  },
  always: { 'the pod of priority 2 is never evicted': (c) => readDecision(c, 'higher') !== 'evicted' },
  // The scheduler retries every pending pod after five minutes. A shorter limit shows that it has noticed the change.
  within: '20s',
  stableFor: '3s',
  lookAhead: '20s',
})

export default createModel()
