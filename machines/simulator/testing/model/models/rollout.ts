/** A model of a Deployment rollout. It uses only the API, so it also runs on a real cluster. */
import { createMachine } from 'xstate'
import type { Cluster } from '#cluster/cluster'
import { createCluster } from '#cluster/create'
import type { ClusterOptions } from '#cluster-core/options/options'
import type { Deployment, ReplicaSet } from '#protocol/objects'
import { buildTemplate, buildWorkload } from '../../graph/manifests.ts'
import type { ModelTest } from '../test-options.ts'

const machine = createMachine({
  id: 'rollout',
  initial: 'absent',
  states: {
    absent: { on: { create: 'original' } },
    original: { on: { update: 'updated', updateWhilePaused: 'paused', updateToMissingImage: 'stuck' } },
    paused: { description: 'The template has changed, but no pod has.', on: { resume: 'updated' } },
    stuck: {
      description: 'One surge pod cannot start; the old pods remain.',
      on: { rollBack: 'original', update: 'updated' },
    },
    updated: { on: { rollBack: 'original', delete: 'absent' } },
  },
})

const [ORIGINAL_IMAGE, UPDATED_IMAGE, MISSING_IMAGE] = ['nginx:1.26', 'nginx:1.27', 'registry.invalid/nginx:1.28']

const deploy =
  (image: string, paused = false) =>
  (cluster: Cluster) =>
    cluster.apply(
      buildWorkload('Deployment', 'web', { replicas: 2, paused, template: buildTemplate('web', { image }) }),
    )

const isGenerationObserved = ({ metadata, status }: Deployment): boolean =>
  status?.observedGeneration === metadata.generation

const describeReplicaSets = (cluster: Cluster): string[] =>
  cluster
    .get<ReplicaSet>('replicasets', 'default')
    .filter(({ spec, status }) => spec.replicas || status?.replicas)
    .map(
      ({ spec, status }) =>
        `${spec.template?.spec?.containers[0]?.image} ${status?.readyReplicas ?? 0}/${spec.replicas}`,
    )
    .sort()

/** Returns a condition: the controller has observed the Deployment, and only the given ReplicaSets have pods. */
const hasReplicaSets =
  (...expected: string[]) =>
  (cluster: Cluster): boolean =>
    cluster.get<Deployment>('deployments', 'default').every(isGenerationObserved) &&
    describeReplicaSets(cluster).join() === expected.join()

/** Returns a test for `testModel`: a Deployment is updated, paused, given a missing image, rolled back and deleted. */
export const createRolloutModel = (options: ClusterOptions = {}): ModelTest<typeof machine, Cluster> => ({
  machine,
  setup: () => createCluster({ nodes: 1, ...options }),
  events: {
    create: deploy(ORIGINAL_IMAGE),
    update: deploy(UPDATED_IMAGE),
    updateWhilePaused: deploy(UPDATED_IMAGE, true),
    updateToMissingImage: deploy(MISSING_IMAGE),
    resume: deploy(UPDATED_IMAGE),
    rollBack: deploy(ORIGINAL_IMAGE),
    delete: (cluster) => cluster.kubectl.delete('deployment/web', { wait: false }),
  },
  states: {
    absent: hasReplicaSets(),
    original: hasReplicaSets(`${ORIGINAL_IMAGE} 2/2`),
    paused: hasReplicaSets(`${ORIGINAL_IMAGE} 2/2`),
    stuck: hasReplicaSets(`${ORIGINAL_IMAGE} 2/2`, `${MISSING_IMAGE} 0/1`),
    updated: hasReplicaSets(`${UPDATED_IMAGE} 2/2`),
  },
  warnings: { 'unseen-step:updateWhilePaused': 'off' },
  within: '1m',
})
