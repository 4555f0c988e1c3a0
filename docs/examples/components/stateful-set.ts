/** What the StatefulSet controller promises about the order of its pods, and about their claims. */
import { type Cluster, type ClusterOptions, createCluster, type PodView } from 'kube-orrery'
import type { ModelTest } from 'kube-orrery/testing'
import { createMachine } from 'xstate'

export const machine = createMachine({
  id: 'stateful-set',
  description:
    'An answer lists the pods that are added and removed, in their order. A partition counts from the first ordinal.',
  initial: 'absent',
  states: {
    absent: {
      on: {
        create: { target: 'threePodsFrom0', meta: { answer: 'add db-0, add db-1, add db-2' } },
        // As text, db-10 would sort before the other two.
        createFromOrdinal8: { target: 'threePods', meta: { answer: 'add db-8, add db-9, add db-10' } },
      },
    },
    threePodsFrom0: {},
    threePods: {
      on: {
        deletePod9: { target: 'threePods', meta: { answer: 'remove db-9, add db-9' } },
        updateWithPartition1: {
          target: 'pod8StillOld',
          meta: { answer: 'remove db-10, add db-10, remove db-9, add db-9' },
        },
        scaleTo1: { target: 'onePodThreeClaims', meta: { answer: 'remove db-10, remove db-9' } },
        scaleTo1DeletingClaims: { target: 'onePodOneClaim', meta: { answer: 'remove db-10, remove db-9' } },
        failPod8AndScaleTo1: 'scalingWaits',
      },
    },
    pod8StillOld: { on: { setPartition0: { target: 'allUpdated', meta: { answer: 'remove db-8, add db-8' } } } },
    allUpdated: { on: { delete: 'noPodsThreeClaims' } },
    scalingWaits: {
      on: { repairPod8: { target: 'onePodThreeClaims', meta: { answer: 'remove db-10, remove db-9' } } },
    },
    onePodThreeClaims: { on: { scaleTo3: { target: 'threePods', meta: { answer: 'add db-9, add db-10' } } } },
    onePodOneClaim: {},
    noPodsThreeClaims: {},
  },
})

/** A pod takes two seconds to become ready and to stop. It is not ready while the file /tmp/failed exists. */
const STATEFUL_SET = `
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: db }
spec:
  replicas: 3
  serviceName: db
  selector: { matchLabels: { app: db } }
  template:
    metadata: { labels: { app: db, version: old } }
    spec:
      terminationGracePeriodSeconds: 2
      containers:
        - name: db
          image: busybox:1.37
          command: [sleep, infinity]
          volumeMounts: [{ name: data, mountPath: /data }]
          readinessProbe: { exec: { command: [test, '!', -e, /tmp/failed] }, initialDelaySeconds: 2, periodSeconds: 2 }
  volumeClaimTemplates:
    - metadata: { name: data }
      spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Mi } } }`

const listPods = (c: Cluster) => c.pods({ namespace: 'default' })
const listClaims = (c: Cluster) => c.get('persistentvolumeclaims', { namespace: 'default' })
const isServing = (pod: PodView) => pod.ready && pod.statusText !== 'Terminating'
const isSettled = (c: Cluster) => c.statefulSet('db').rolledOut && listPods(c).every(isServing)
const patch = (spec: object) => (c: Cluster) => c.kubectl.patch('statefulset/db', { spec })
const withPartition = (partition: number) => ({ updateStrategy: { rollingUpdate: { partition } } })
const NEW_TEMPLATE = { template: { metadata: { labels: { version: 'new' } } } }
const DELETE_CLAIMS = { persistentVolumeClaimRetentionPolicy: { whenScaled: 'Delete' } }

/** Returns an action that makes a change, and answers with the pods that come and go until the set has settled. */
const recordOrder = (change: (c: Cluster) => unknown) => (c: Cluster) => {
  const order: string[] = []
  const watch = c.watch$('pods', { namespace: 'default' }).subscribe(({ type, object }) => {
    if (type === 'ADDED') order.push(`add ${object.metadata.name}`)
    if (type === 'DELETED') order.push(`remove ${object.metadata.name}`)
  })
  // A new watch begins with an ADDED for each pod that exists.
  order.length = 0
  change(c)
  c.runUntil(() => order.length > 0 && isSettled(c))
  watch.unsubscribe()
  return order.join(', ')
}

/** Whether a pod has the version, and the host name and the claim of its ordinal. */
function isReplica(c: Cluster, ordinal: number, version: string): boolean {
  const pod = c.get('pods', `db-${ordinal}`)
  const claim = pod?.spec.volumes?.find(({ name }) => name === 'data')?.persistentVolumeClaim?.claimName
  return (
    pod?.spec.hostname === `db-${ordinal}` && claim === `data-db-${ordinal}` && pod.metadata.labels?.version === version
  )
}

/** Returns a condition on the versions of the pods and the number of claims. A claim with an owner would go with it. */
const has =
  (versions: string[], claimCount: number, start = 8) =>
  (c: Cluster) =>
    listPods(c).length === versions.length &&
    versions.every((version, index) => isReplica(c, start + index, version)) &&
    listClaims(c).length === claimCount &&
    listClaims(c).every(({ metadata }) => !metadata.ownerReferences?.length)

export const createModel = (clusterOptions: ClusterOptions = {}): ModelTest<typeof machine, Cluster> => ({
  machine,
  setup: () => createCluster({ nodes: 1, ...clusterOptions }),
  events: {
    create: recordOrder((c) => c.apply(STATEFUL_SET)),
    createFromOrdinal8: recordOrder((c) => c.apply(`${STATEFUL_SET}\n  ordinals: { start: 8 }`)),
    deletePod9: recordOrder((c) => c.kubectl('delete pod db-9 --wait=false')),
    updateWithPartition1: recordOrder(patch({ ...withPartition(1), ...NEW_TEMPLATE })),
    setPartition0: recordOrder(patch(withPartition(0))),
    scaleTo1: recordOrder(patch({ replicas: 1 })),
    scaleTo3: recordOrder(patch({ replicas: 3 })),
    scaleTo1DeletingClaims: recordOrder(patch({ replicas: 1, ...DELETE_CLAIMS })),
    failPod8AndScaleTo1(c) {
      c.exec('db-8', 'touch /tmp/failed')
      c.runUntil(() => c.statefulSet('db').readyReplicas === 2)
      c.kubectl.scale('statefulset/db', 1)
    },
    repairPod8: recordOrder((c) => c.exec('db-8', 'rm /tmp/failed')),
    delete: (c) => c.kubectl('delete statefulset db'),
  },
  states: {
    absent: has([], 0),
    threePodsFrom0: has(['old', 'old', 'old'], 3, 0),
    threePods: has(['old', 'old', 'old'], 3),
    pod8StillOld: has(['old', 'new', 'new'], 3),
    allUpdated: has(['new', 'new', 'new'], 3),
    scalingWaits: (c) => has(['old', 'old', 'old'], 3)(c) && !c.pod('db-8').ready,
    onePodThreeClaims: has(['old'], 3),
    onePodOneClaim: has(['old'], 1),
    noPodsThreeClaims: has([], 3),
  },
  always: {
    'at most one pod is unready or terminating': (c) =>
      !c.exists('statefulsets', 'db') || listPods(c).filter((pod) => !isServing(pod)).length <= 1,
  },
  within: '1m',
  stableFor: '5s',
  lookAhead: '20s',
})

export default createModel()
