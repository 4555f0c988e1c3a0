/**
 * What the scheduler promises about one node with 3 CPUs and 3 GiB. An event that begins with `try` creates a pod,
 * answers with the scheduler's decision, and deletes the pod again.
 */
import { type Cluster, type ClusterOptions, createCluster, getObjectCondition } from 'kube-orrery'
import type { ModelTest } from 'kube-orrery/testing'
import { createMachine } from 'xstate'

export const machine = createMachine({
  id: 'scheduler',
  description: 'The node has 3 CPUs and 3 GiB. The two pods have 1 CPU and 1 GiB each, and the priorities 1 and 2.',
  initial: 'empty',
  states: {
    empty: { on: { createGated: 'gated', taint: 'tainted', addTwoPods: 'oneThirdFree' } },
    gated: { on: { removeFirstGate: 'stillGated' } },
    stillGated: { on: { removeLastGate: 'bound' } },
    tainted: {
      on: {
        tryToleration: { meta: { answer: 'bound' } },
        tryOtherToleration: { meta: { answer: 'untolerated taint' } },
        create: 'repelled',
      },
    },
    repelled: { on: { untaint: 'bound' } },
    oneThirdFree: {
      on: {
        tryExactFit: { meta: { answer: 'bound' } },
        tryTooMuchMemory: { meta: { answer: 'Insufficient memory' } },
        tryTooMuchCpu: { meta: { answer: 'Insufficient cpu' } },
        tryTooLargeToPreempt: { meta: { answer: 'Insufficient cpu' } },
        tryNonPreempting: { meta: { answer: 'Insufficient cpu' } },
        createWithLowestPriority: 'waitingForRoom',
        preemptForCpu: 'evictingLowestPod',
        preemptForMemory: 'evictingLowestPod',
      },
    },
    waitingForRoom: { on: { lowestPodEnds: 'bound' } },
    evictingLowestPod: { on: { tryExactFit: { meta: { answer: 'Insufficient cpu' } }, lowestPodEnds: 'bound' } },
    bound: {},
  },
})

const NODE = 'node-1'
const ONE_THIRD = { cpu: '1', memory: '1Gi' }
const TOLERATION = { key: 'team', value: 'red', effect: 'NoSchedule' }
const NEAR_MISSES = [{ key: 'zone' }, { value: 'blue' }, { effect: 'NoExecute' }].map((change) => ({
  ...TOLERATION,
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

export const createModel = (clusterOptions: ClusterOptions = {}): ModelTest<typeof machine, Cluster> => ({
  machine,
  // The kubelet keeps 100 MiB of the capacity for its eviction threshold.
  setup: () => createCluster({ nodes: 1, capacity: { cpu: '3', memory: '3172Mi' }, ...clusterOptions }),
  events: {
    tryExactFit: (c) => tryPod(c, ONE_THIRD),
    tryTooMuchMemory: (c) => tryPod(c, { memory: '1025Mi' }),
    tryTooMuchCpu: (c) => tryPod(c, { cpu: '1001m' }),
    tryTooLargeToPreempt: (c) => tryPod(c, { cpu: '3' }, { priorityClassName: 'p2' }),
    tryNonPreempting: (c) => tryPod(c, { cpu: '2' }, { priorityClassName: 'p4' }),
    tryToleration: (c) => tryPod(c, {}, { tolerations: [...NEAR_MISSES, TOLERATION] }),
    tryOtherToleration: (c) => tryPod(c, {}, { tolerations: NEAR_MISSES }),
    create: (c) => createPod(c, 'web', {}),
    createGated: (c) => createPod(c, 'web', {}, { schedulingGates: [{ name: 'first' }, { name: 'last' }] }),
    createWithLowestPriority: (c) => createPod(c, 'web', { cpu: '2' }, { priorityClassName: 'p1' }),
    preemptForCpu: (c) => createPod(c, 'web', { cpu: '2' }, { priorityClassName: 'p3' }),
    preemptForMemory: (c) => createPod(c, 'web', { cpu: '1', memory: '2Gi' }, { priorityClassName: 'p2' }),
    removeFirstGate: removeGate,
    removeLastGate: removeGate,
    taint: (c) => c.kubectl(`taint node ${NODE} team=red:NoSchedule`),
    untaint: (c) => c.kubectl(`taint node ${NODE} team-`),
    addTwoPods(c) {
      for (const value of [1, 2, 3]) c.kubectl(`create priorityclass p${value} --value=${value}`)
      c.kubectl('create priorityclass p4 --value=4 --preemption-policy=Never')
      createPod(c, 'lowest', ONE_THIRD, { priorityClassName: 'p1' })
      createPod(c, 'higher', ONE_THIRD, { priorityClassName: 'p2' })
    },
    lowestPodEnds: (c) => endPod(c, 'lowest'),
  },
  states: {
    empty: (c) => c.get('pods', 'default').length === 0,
    gated: has({ web: 'SchedulingGated' }),
    stillGated: (c) => has({ web: 'SchedulingGated' })(c) && c.pod('web').object?.spec.schedulingGates?.length === 1,
    tainted: (c) => c.node(NODE).object?.spec?.taints?.some(({ key }) => key === 'team'),
    repelled: has({ web: 'untolerated taint' }),
    oneThirdFree: has({ lowest: 'bound', higher: 'bound' }),
    waitingForRoom: has({ web: 'Insufficient cpu', lowest: 'bound', higher: 'bound' }),
    evictingLowestPod: has({ web: 'nominated', lowest: 'evicted', higher: 'bound' }),
    bound: has({ web: 'bound' }),
  },
  always: { 'the pod of priority 2 is never evicted': (c) => readDecision(c, 'higher') !== 'evicted' },
  // The scheduler retries every pending pod after five minutes. A shorter limit shows that it has noticed the change.
  within: '20s',
  stableFor: '3s',
  lookAhead: '20s',
})

export default createModel()
