/**
 * What the Deployment controller promises about a rollout. With 4 replicas, a maxSurge of 30% is rounded up to 2 pods,
 * and a maxUnavailable of 30% is rounded down to 1.
 */
import { type Cluster, type ClusterOptions, createCluster, getObjectCondition } from 'kube-orrery'
import type { ModelTest } from 'kube-orrery/testing'
import { createMachine } from 'xstate'

export const machine = createMachine({
  id: 'deployment',
  description:
    'With 4 replicas, maxSurge 30% and maxUnavailable 30%, a rolling update has at most 6 pods, and at least 3 ready.',
  initial: 'absent',
  states: {
    absent: { on: { create: 'fourOldPods' } },
    fourOldPods: {
      on: {
        scaleUpAndDown: { target: 'fourOldPods', meta: { answer: 'newest pods removed' } },
        update: 'fourNewPods',
        updateWithRecreate: 'fourNewPods',
        updateWhilePaused: 'pausedWithFourOld',
        updateToMissingImage: 'stuckAtThreeOldThreeNew',
      },
    },
    pausedWithFourOld: { on: { resume: 'fourNewPods' } },
    fourNewPods: { on: { rollBack: 'fourOldAsRevision3' } },
    stuckAtThreeOldThreeNew: { after: { 60000: 'progressDeadlineExceeded' } },
    progressDeadlineExceeded: { on: { rollBack: 'fourOldAsRevision3' } },
    fourOldAsRevision3: {},
  },
})

const OLD_IMAGE = 'nginx:1.26'
const NEW_IMAGE = 'nginx:1.27'
const MISSING_IMAGE = 'registry.invalid/nginx:1.28'

/** Returns an action that applies the Deployment. Its pods take a few seconds to become ready and to stop. */
const deploy =
  (image: string, spec: object = {}) =>
  (c: Cluster) => {
    const labels = { app: 'web' }
    const readinessProbe = { exec: { command: ['true'] }, initialDelaySeconds: 2, periodSeconds: 2 }
    const containers = [{ name: 'web', image, readinessProbe, lifecycle: { preStop: { sleep: { seconds: 2 } } } }]
    c.apply({
      apiVersion: 'apps/v1',
      kind: 'Deployment',
      metadata: { name: 'web' },
      spec: {
        replicas: 4,
        strategy: { type: 'RollingUpdate', rollingUpdate: { maxSurge: '30%', maxUnavailable: '30%' } },
        progressDeadlineSeconds: 60,
        selector: { matchLabels: labels },
        template: { metadata: { labels }, spec: { containers } },
        ...spec,
      },
    })
  }

const readDeployment = (c: Cluster) => c.deployment('web').object
const listPods = (c: Cluster) => c.pods({ namespace: 'default' })
const listReplicaSets = (c: Cluster) => c.get('replicasets', { namespace: 'default' })
const usesRecreate = (c: Cluster) => readDeployment(c)?.spec.strategy?.type === 'Recreate'

/** Returns a condition on the reason of Progressing, and on each ReplicaSet's revision and ready and desired pods. */
const hasStatus = (reason: string, expected: string[]) => (c: Cluster) => {
  const actual = listReplicaSets(c).map(({ metadata, spec, status }) => {
    const revision = metadata.annotations?.['deployment.kubernetes.io/revision']
    return `${revision}: ${spec.template?.spec?.containers[0]?.image} ${status?.readyReplicas ?? 0}/${spec.replicas}`
  })
  const progressing = getObjectCondition(readDeployment(c), 'Progressing')
  return progressing?.reason === reason && actual.sort().join() === expected.join()
}

/** Adds two pods, scales back once they are ready, and answers with the pods that have had to go. */
function scaleUpAndDown(c: Cluster): string {
  const oldest = listPods(c).map(({ name }) => name)
  c.kubectl.scale('deployment/web', 6)
  c.runUntil(() => c.deployment('web').availableReplicas === 6)
  c.kubectl.scale('deployment/web', 4)
  c.runUntil(() => listPods(c).length === 4)
  return oldest.every((name) => c.exists('pods', name)) ? 'newest pods removed' : 'older pod removed'
}

const STUCK = [`1: ${OLD_IMAGE} 3/3`, `2: ${MISSING_IMAGE} 0/3`]

export const createModel = (clusterOptions: ClusterOptions = {}): ModelTest<typeof machine, Cluster> => ({
  machine,
  setup: () => createCluster({ nodes: 1, ...clusterOptions }),
  events: {
    create: deploy(OLD_IMAGE),
    scaleUpAndDown,
    update: deploy(NEW_IMAGE),
    updateWithRecreate: deploy(NEW_IMAGE, { strategy: { type: 'Recreate' } }),
    updateWhilePaused: deploy(NEW_IMAGE, { paused: true }),
    updateToMissingImage: deploy(MISSING_IMAGE),
    resume: (c) => c.kubectl('rollout resume deployment/web'),
    rollBack: (c) => c.kubectl('rollout undo deployment/web'),
  },
  states: {
    absent: (c) => listReplicaSets(c).length === 0,
    // The time in this state must not count towards the deadline of the next rollout.
    fourOldPods: { condition: hasStatus('NewReplicaSetAvailable', [`1: ${OLD_IMAGE} 4/4`]), stableFor: '20s' },
    pausedWithFourOld: hasStatus('DeploymentPaused', [`1: ${OLD_IMAGE} 4/4`]),
    fourNewPods: hasStatus('NewReplicaSetAvailable', [`1: ${OLD_IMAGE} 0/0`, `2: ${NEW_IMAGE} 4/4`]),
    stuckAtThreeOldThreeNew: hasStatus('ReplicaSetUpdated', STUCK),
    progressDeadlineExceeded: hasStatus('ProgressDeadlineExceeded', STUCK),
    fourOldAsRevision3: (c) =>
      hasStatus('NewReplicaSetAvailable', [`2: ${NEW_IMAGE} 0/0`, `3: ${OLD_IMAGE} 4/4`])(c) ||
      hasStatus('NewReplicaSetAvailable', [`2: ${MISSING_IMAGE} 0/0`, `3: ${OLD_IMAGE} 4/4`])(c),
  },
  always: {
    'the ReplicaSets ask for at most 6 pods': (c) =>
      listReplicaSets(c).reduce((sum, { spec }) => sum + (spec.replicas ?? 0), 0) <= 6,
    'a rolling update keeps 3 pods ready': (c) => {
      if (listReplicaSets(c).length < 2 || usesRecreate(c)) return true
      return listPods(c).filter((pod) => pod.ready && pod.statusText !== 'Terminating').length >= 3
    },
    'Recreate never runs two versions': (c) => {
      const unfinished = listPods(c).filter(({ phase }) => phase === 'Pending' || phase === 'Running')
      return !usesRecreate(c) || new Set(unfinished.map(({ image }) => image)).size <= 1
    },
  },
  within: '2m',
  stableFor: '5s',
  lookAhead: '20s',
})

export default createModel()
