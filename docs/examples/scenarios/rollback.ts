/**
 * A new version crashes at start-up. The rollout stalls at its first pod while the old pods keep serving, and is then
 * undone.
 */
import { type Cluster, scenario } from 'kube-orrery'
import { createWebDeployment } from './web.ts'

export const rollbackScenario = scenario(
  'a crashing version is rolled back during its rollout',
  {
    nodes: 2,
    controlPlanes: 1,
    images: [{ image: 'nginx:1.28', readyAfter: '5s', exitAfter: '1s', exitCode: 1 }],
  },
  ({ cluster, kubectl, apply, run, runUntil, always, eventually, sometimes }) => {
    apply(createWebDeployment({ replicas: 3, image: 'nginx:1.27' }))
    runUntil(() => cluster.deployment('web').rolledOut, { within: '5m' })
    always('pods of the old version remain', () => listPodsWithImage(cluster, 'nginx:1.27').length > 0)
    sometimes('the new version is in a crash loop', () =>
      listPodsWithImage(cluster, 'nginx:1.28').some(({ restarts }) => restarts > 1),
    )
    kubectl.setImage('deployment/web', { web: 'nginx:1.28' })
    run('40s')
    kubectl.rolloutUndo('deployment/web')
    eventually('only the old version is running', () => {
      const { rolledOut, image } = cluster.deployment('web')
      return rolledOut && image === 'nginx:1.27' && listPodsWithImage(cluster, 'nginx:1.28').length === 0
    })
  },
)

const listPodsWithImage = (cluster: Cluster, image: string) => cluster.pods().filter((pod) => pod.image === image)
