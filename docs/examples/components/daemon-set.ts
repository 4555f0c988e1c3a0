/**
 * What the DaemonSet controller promises as nodes come, change and go. Two nodes stay as they are, and the
 * events act on a third.
 */
import { type Cluster, type ClusterOptions, createCluster, isReady } from 'kube-orrery'
import type { ModelTest } from 'kube-orrery/testing'
import { createMachine } from 'xstate'

export const machine = createMachine({
  id: 'daemon-set',
  description: 'Events act on a third node. An update has maxUnavailable 1, and a surge has maxSurge 1.',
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
        updateToMissingImage: 'stuckAtTwoOldOneNew',
        surgeToMissingImage: 'stuckAtThreeOldOneNew',
      },
    },
    podGoneWithNode: {},
    podDeleted: { on: { labelNode: 'threePods' } },
    taintedKeepsPod: { on: { deletePod: { target: 'taintedWithoutPod', meta: { answer: 'not replaced' } } } },
    taintedWithoutPod: { on: { untaint: 'threePods' } },
    stuckAtTwoOldOneNew: { on: { fixImage: 'threeNewPods' } },
    stuckAtThreeOldOneNew: { on: { fixImage: 'threeNewPods' } },
    threeNewPods: {},
  },
})

const NODE = 'node-3'
const OLD_IMAGE = 'nginx:1.26'
const NEW_IMAGE = 'nginx:1.27'
const MISSING_IMAGE = 'registry.invalid/nginx:1.28'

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
      containers:
        - { name: agent, image: '${OLD_IMAGE}', readinessProbe: { tcpSocket: { port: 80 }, initialDelaySeconds: 2 } }`

const listPods = (c: Cluster) => c.get('pods', 'default').filter(({ metadata }) => !metadata.deletionTimestamp)
const listReadyPods = (c: Cluster) => listPods(c).filter(isReady)
const countServedNodes = (c: Cluster) => new Set(listReadyPods(c).map(({ spec }) => spec.nodeName)).size
const findPod = (c: Cluster) => listPods(c).find(({ spec }) => spec.nodeName === NODE)
const setImage = (image: string) => (c: Cluster) => c.kubectl(`set image daemonset/agent agent=${image}`)
const readMaxSurge = (c: Cluster) => Number(c.daemonSet('agent').object?.spec.updateStrategy?.rollingUpdate?.maxSurge)

function deletePod(c: Cluster): string {
  c.kubectl(`delete pod ${findPod(c)?.metadata.name}`)
  c.run('5s')
  return findPod(c) === undefined ? 'not replaced' : 'replaced'
}

/** Returns a condition on the images of all pods. Those that can start are ready, each on a node of its own. */
const has = (images: string[]) => (c: Cluster) => {
  const actual = listPods(c).map(({ spec }) => spec.containers[0]?.image)
  return (
    actual.sort().join() === images.join() &&
    countServedNodes(c) === images.filter((image) => image !== MISSING_IMAGE).length
  )
}
const isTainted = (c: Cluster) => c.node(NODE).object?.spec?.taints?.some(({ key }) => key === 'reserved')
const skipsThirdNode = (c: Cluster) => has([OLD_IMAGE, OLD_IMAGE])(c) && findPod(c) === undefined

export const createModel = (clusterOptions: ClusterOptions = {}): ModelTest<typeof machine, Cluster> => ({
  machine,
  setup() {
    const cluster = createCluster({
      nodePools: [{ name: 'workers', size: 2, labels: { agent: 'enabled' } }],
      ...clusterOptions,
    })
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
    taintNoSchedule: (c) => c.kubectl(`taint node ${NODE} reserved:NoSchedule`),
    untaint: (c) => c.kubectl(`taint node ${NODE} reserved-`),
    updateToMissingImage: setImage(MISSING_IMAGE),
    surgeToMissingImage(c) {
      const rollingUpdate = { maxSurge: 1, maxUnavailable: 0 }
      c.kubectl.patch('daemonset/agent', { spec: { updateStrategy: { rollingUpdate } } })
      setImage(MISSING_IMAGE)(c)
    },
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
    stuckAtThreeOldOneNew: has([OLD_IMAGE, OLD_IMAGE, OLD_IMAGE, MISSING_IMAGE]),
    threeNewPods: has([NEW_IMAGE, NEW_IMAGE, NEW_IMAGE]),
  },
  always: {
    'there are no more pods than nodes, plus maxSurge': (c) => listPods(c).length <= 3 + readMaxSurge(c),
    'an update leaves 2 nodes with a ready pod, or all 3 with maxSurge': (c) =>
      c.daemonSet('agent').image === OLD_IMAGE || countServedNodes(c) >= 2 + readMaxSurge(c),
  },
  within: '2m',
  stableFor: '5s',
  lookAhead: '20s',
})

export default createModel()
