/** What the DaemonSet controller promises as nodes come, change and go. Two nodes stay, and events act on a third. */
import { type Cluster, type ClusterOptions, createCluster } from 'kube-orrery'
import type { ModelTest } from 'kube-orrery/testing'
import { createMachine } from 'xstate'

export const machine = createMachine({
  id: 'daemon-set',
  description: 'Events act on a third node. Updates (maxUnavailable) and surges (maxSurge) roll out a bad image.',
  initial: 'twoPods',
  states: {
    twoPods: { on: { addNode: 'threePods' } },
    threePods: {
      on: {
        deletePod: { target: 'threePods', meta: { answer: 'replaced' } },
        cordonAndDeletePod: { target: 'threePods', meta: { answer: 'replaced' } },
        removeNode: 'podGoneWithNode',
        unlabelNode: 'podDeleted',
        taintNoSchedule: 'taintedKeepsPod',
        updateByOne: 'stuckAtTwoOldOneNew',
        updateByTwo: 'stuckAtOneOldTwoNew',
        surgeByOne: 'stuckAtThreeOldOneNew',
        surgeByTwo: 'stuckAtThreeOldTwoNew',
      },
    },
    podGoneWithNode: {},
    podDeleted: { on: { labelNode: 'threePods' } },
    taintedKeepsPod: { on: { deletePod: { target: 'taintedWithoutPod', meta: { answer: 'not replaced' } } } },
    taintedWithoutPod: { on: { untaint: 'threePods' } },
    stuckAtTwoOldOneNew: { on: { fixImage: 'threeNewPods' } },
    stuckAtThreeOldOneNew: { on: { fixImage: 'threeNewPods' } },
    stuckAtOneOldTwoNew: { on: { fixImage: 'threeNewPods' } },
    stuckAtThreeOldTwoNew: { on: { fixImage: 'threeNewPods' } },
    threeNewPods: {},
  },
})

const NODE = 'node-3'
const OLD_IMAGE = 'nginx:1.26'
const NEW_IMAGE = 'nginx:1.27'
const MISSING_IMAGE = 'registry.invalid/nginx:1.28'
/** This image starts, but does not listen on the port of the readiness probe. */
const UNREADY_IMAGE = 'redis:7'

const DAEMON_SET = `
apiVersion: apps/v1
kind: DaemonSet
metadata: { name: agent }
spec:
  selector: { matchLabels: { app: agent } }
  template:
    metadata: { labels: { app: agent } }
    spec:
      nodeSelector: { agent: enabled }
      tolerations: [{ key: spot, operator: Exists }]
      containers:
        - { name: agent, image: '${OLD_IMAGE}', readinessProbe: { tcpSocket: { port: 80 }, initialDelaySeconds: 2 } }`

const listPods = (c: Cluster) =>
  c.pods({ namespace: 'default' }).filter(({ object }) => !object.metadata.deletionTimestamp)
const listReadyPods = (c: Cluster) => listPods(c).filter(({ ready }) => ready)
const countServedNodes = (c: Cluster) => new Set(listReadyPods(c).map(({ nodeName }) => nodeName)).size
const findPod = (c: Cluster) => listPods(c).find(({ nodeName }) => nodeName === NODE)
const setImage = (image: string) => (c: Cluster) => c.kubectl(`set image daemonset/agent agent=${image}`)
const readLimits = (c: Cluster) => c.daemonSet('agent').object?.spec.updateStrategy?.rollingUpdate

const update = (image: string, maxUnavailable: number, maxSurge: number) => (c: Cluster) => {
  c.kubectl.patch('daemonset/agent', { spec: { updateStrategy: { rollingUpdate: { maxUnavailable, maxSurge } } } })
  setImage(image)(c)
  c.run('20s')
  // Any change makes the controller look at the stuck pods again.
  c.kubectl.patch('daemonset/agent', { spec: { revisionHistoryLimit: 5 } })
}

function deletePod(c: Cluster): string {
  c.kubectl(`delete pod ${findPod(c)?.name}`)
  c.run('5s')
  return findPod(c) === undefined ? 'not replaced' : 'replaced'
}

/** Returns a condition on the images of all pods. Those that work are ready, each on a node of its own. */
const has = (images: string[]) => (c: Cluster) => {
  const actual = listPods(c).map(({ image }) => image)
  const working = images.filter((image) => image === OLD_IMAGE || image === NEW_IMAGE)
  return actual.sort().join() === images.join() && countServedNodes(c) === working.length
}
const isTainted = (c: Cluster) => c.node(NODE).object?.spec?.taints?.some(({ key }) => key === 'reserved')
const skipsThirdNode = (c: Cluster) => has([OLD_IMAGE, OLD_IMAGE])(c) && findPod(c) === undefined

export const createModel = (clusterOptions: ClusterOptions = {}): ModelTest<typeof machine, Cluster> => ({
  machine,
  setup() {
    const nodePools = [{ name: 'workers', size: 2, labels: { agent: 'enabled' } }]
    const cluster = createCluster({ nodePools, ...clusterOptions })
    cluster.apply(DAEMON_SET)
    return cluster
  },
  events: {
    addNode: (c) => c.addNode({ pool: 'workers' }),
    removeNode: (c) => c.removeNode(NODE),
    deletePod,
    cordonAndDeletePod(c) {
      c.kubectl(`cordon ${NODE}`)
      return deletePod(c)
    },
    unlabelNode: (c) => c.kubectl(`label node ${NODE} agent-`),
    labelNode: (c) => c.kubectl(`label node ${NODE} agent=enabled`),
    // Only the taint in the middle is not tolerated.
    taintNoSchedule: (c) => c.kubectl(`taint node ${NODE} spot:NoSchedule reserved:NoSchedule spot:NoExecute`),
    untaint: (c) => c.kubectl(`taint node ${NODE} reserved-`),
    updateByOne: update(MISSING_IMAGE, 1, 0),
    updateByTwo: update(UNREADY_IMAGE, 2, 0),
    surgeByOne: update(UNREADY_IMAGE, 0, 1),
    surgeByTwo: update(MISSING_IMAGE, 0, 2),
    fixImage: setImage(NEW_IMAGE),
  },
  states: {
    twoPods: skipsThirdNode,
    threePods: has([OLD_IMAGE, OLD_IMAGE, OLD_IMAGE]),
    podGoneWithNode: skipsThirdNode,
    podDeleted: skipsThirdNode,
    taintedKeepsPod: (c) => isTainted(c) && has([OLD_IMAGE, OLD_IMAGE, OLD_IMAGE])(c),
    taintedWithoutPod: skipsThirdNode,
    stuckAtTwoOldOneNew: has([OLD_IMAGE, OLD_IMAGE, MISSING_IMAGE]),
    stuckAtThreeOldOneNew: has([OLD_IMAGE, OLD_IMAGE, OLD_IMAGE, UNREADY_IMAGE]),
    stuckAtOneOldTwoNew: has([OLD_IMAGE, UNREADY_IMAGE, UNREADY_IMAGE]),
    stuckAtThreeOldTwoNew: has([OLD_IMAGE, OLD_IMAGE, OLD_IMAGE, MISSING_IMAGE, MISSING_IMAGE]),
    threeNewPods: has([NEW_IMAGE, NEW_IMAGE, NEW_IMAGE]),
  },
  always: {
    'there are no more pods than nodes, plus maxSurge': (c) =>
      listPods(c).length <= 3 + Number(readLimits(c)?.maxSurge),
    'an update leaves at most maxUnavailable nodes without a ready pod': (c) =>
      c.daemonSet('agent').image === OLD_IMAGE || countServedNodes(c) >= 3 - Number(readLimits(c)?.maxUnavailable),
  },
  within: '2m',
  stableFor: '5s',
  lookAhead: '20s',
})

export default createModel()
