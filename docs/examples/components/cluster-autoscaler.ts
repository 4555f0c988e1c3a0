/**
 * What the cluster autoscaler promises about a pool, and about the node that it adds for the Deployment `web`. The pods
 * `anchor` and `filler` have no controller, so the first node always stays.
 */
import { type Cluster, type ClusterOptions, createCluster } from 'kube-orrery'
import type { ModelTest } from 'kube-orrery/testing'
import { createMachine } from 'xstate'

export const machine = createMachine({
  id: 'cluster-autoscaler',
  description: 'The pool has one or two nodes of 4 CPUs. Its first node is full until `freeFirstNode`.',
  initial: 'oneNode',
  states: {
    oneNode: {
      on: {
        addPodOfHalfANode: 'grown',
        addPodOverHalfANode: 'grownOverHalf',
        addPodNotSafeToEvict: 'grownWithProtectedPod',
        addPodLargerThanANode: 'podPending',
        addPodOfLowPriority: 'podPending',
        addPodWhileSoldOut: 'backingOff',
      },
    },
    podPending: {},
    backingOff: { after: { 300000: 'orderedAgain' } },
    orderedAgain: {},
    grown: { on: { freeFirstNode: 'unneeded', scaleBeyondMaxSize: 'atMaxSize' } },
    atMaxSize: {},
    grownOverHalf: { on: { freeFirstNode: 'nodeKept' } },
    grownWithProtectedPod: { on: { freeFirstNode: 'nodeKept' } },
    unneeded: { after: { 600000: 'draining' }, on: { fillFirstNode: 'neededAgain' } },
    draining: { on: { awaitRemoval: 'shrunk' } },
    neededAgain: {},
    nodeKept: {},
    shrunk: {},
  },
})

const SOFT_TAINT = 'DeletionCandidateOfClusterAutoscaler'
const HARD_TAINT = 'ToBeDeletedByClusterAutoscaler'

const createContainers = (cpu: string) => [{ name: 'main', image: 'nginx', resources: { requests: { cpu } } }]
function addToFirstNode(c: Cluster, name: string, cpu: string) {
  const spec = { nodeName: 'node-1', containers: createContainers(cpu) }
  c.apply({ apiVersion: 'v1', kind: 'Pod', metadata: { name }, spec })
}
function deploy(c: Cluster, cpu: string, annotations = {}, podSpec = {}) {
  const labels = { app: 'web' }
  const template = { metadata: { labels, annotations }, spec: { containers: createContainers(cpu), ...podSpec } }
  const spec = { selector: { matchLabels: labels }, template }
  c.apply({ apiVersion: 'apps/v1', kind: 'Deployment', metadata: { name: 'web' }, spec })
}

const countInstances = (c: Cluster) => c.cloud.instances.filter(({ pool }) => pool === 'main').length
const hasTaint = (c: Cluster, key: string) => c.nodes().some(({ taints }) => taints.some((taint) => taint.key === key))
const hasEvent = (c: Cluster, reason: string) => c.events({ fieldSelector: `reason=${reason}` }).length > 0
const countPending = (c: Cluster) => c.pods({ fieldSelector: 'status.phase=Pending' }).length
const runsOnNewNode = (c: Cluster) =>
  countInstances(c) === 2 && c.deployment('web').pods.some(({ ready, nodeName }) => ready && nodeName !== 'node-1')
const isNeeded = (c: Cluster) => runsOnNewNode(c) && countPending(c) === 0 && !hasTaint(c, SOFT_TAINT)

export const createModel = (clusterOptions: ClusterOptions = {}): ModelTest<typeof machine, Cluster> => ({
  machine,
  setup() {
    const nodePools = [{ name: 'main', size: 1, minSize: 1, maxSize: 2, launchTime: '5s' }]
    const c = createCluster({ cloud: 'gcp', zones: 1, nodePools, ...clusterOptions })
    addToFirstNode(c, 'anchor', '1')
    addToFirstNode(c, 'filler', '3')
    return c
  },
  events: {
    addPodOfHalfANode: (c) => deploy(c, '2'),
    addPodOverHalfANode: (c) => deploy(c, '2001m'),
    addPodNotSafeToEvict: (c) => deploy(c, '2', { 'cluster-autoscaler.kubernetes.io/safe-to-evict': 'false' }),
    addPodLargerThanANode(c) {
      deploy(c, '4001m')
      c.run('30s')
    },
    addPodOfLowPriority(c) {
      c.apply({ apiVersion: 'scheduling.k8s.io/v1', kind: 'PriorityClass', metadata: { name: 'low' }, value: -11 })
      deploy(c, '2', {}, { priorityClassName: 'low' })
      c.run('30s')
    },
    addPodWhileSoldOut(c) {
      const fault = c.faults.inject({ kind: 'fail-launch', pool: 'main', error: 'out of capacity' })
      deploy(c, '2')
      c.runUntil(() => hasEvent(c, 'ScaleUpFailed'), { within: '1m' })
      fault.stop()
    },
    scaleBeyondMaxSize: (c) => c.kubectl('scale deployment/web --replicas=3'),
    freeFirstNode: (c) => c.kubectl('delete pod filler'),
    fillFirstNode: (c) => addToFirstNode(c, 'filler', '3'),
    awaitRemoval: () => undefined,
  },
  states: {
    oneNode: (c) => countInstances(c) === 1 && countPending(c) === 0,
    podPending: (c) => countInstances(c) === 1 && countPending(c) === 1,
    backingOff: (c) => countInstances(c) === 1 && countPending(c) === 1 && hasEvent(c, 'ScaleUpFailed'),
    orderedAgain: (c) => countInstances(c) === 2,
    grown: isNeeded,
    atMaxSize: (c) => runsOnNewNode(c) && countPending(c) === 1 && hasEvent(c, 'NotTriggerScaleUp'),
    grownOverHalf: isNeeded,
    grownWithProtectedPod: isNeeded,
    unneeded: (c) => runsOnNewNode(c) && hasTaint(c, SOFT_TAINT) && !hasTaint(c, HARD_TAINT),
    draining: (c) => hasTaint(c, HARD_TAINT),
    neededAgain: isNeeded,
    nodeKept: (c) => isNeeded(c) && !c.exists('pods', 'filler'),
    shrunk: (c) => countInstances(c) === 1 && c.nodes().length === 1 && c.deployment('web').available,
  },
  within: '6m',
  stableFor: '12s',
  timerTolerance: '10s',
  lookAhead: 0,
})

export default createModel()
