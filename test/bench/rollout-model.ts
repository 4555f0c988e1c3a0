/** A model with cycles, for the rows with random paths. It imports only types, so it can run on the build too. */
import { createMachine } from 'xstate'
import type { Deployment, ReplicaSet } from '#protocol/objects'
import type { Cluster } from '#runtime/cluster/cluster'
import type { ModelTest } from '#runtime/public-api/testing'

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
  (cluster: Cluster) => {
    const labels = { app: 'web' }
    const template = { metadata: { labels }, spec: { containers: [{ name: 'app', image }] } }
    const spec = { selector: { matchLabels: labels }, template, replicas: 2, paused }
    cluster.apply({ apiVersion: 'apps/v1', kind: 'Deployment', metadata: { name: 'web' }, spec })
  }

const isGenerationObserved = ({ metadata, status }: Deployment): boolean =>
  status?.observedGeneration === metadata.generation

const describeReplicaSets = (cluster: Cluster): string[] =>
  cluster
    .get<ReplicaSet>('replicasets', { namespace: 'default' })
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
    cluster.get<Deployment>('deployments', { namespace: 'default' }).every(isGenerationObserved) &&
    describeReplicaSets(cluster).join() === expected.join()

export const rolloutModel: Omit<ModelTest<typeof machine, Cluster>, 'setup'> = {
  machine,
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
}
