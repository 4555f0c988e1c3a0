import { scenarioTest } from 'kube-orrery/vitest'
import { expect } from 'vitest'

const manifests = `${import.meta.dirname}/k8s/web.yaml`

scenarioTest('the application starts', { nodes: 3, manifests }, ({ waitForReady, deployment }) => {
  waitForReady()
  expect(deployment('web').availableReplicas).toBe(3)
})

scenarioTest(
  'a rollout keeps two replicas available',
  { nodes: 3, manifests },
  ({ waitForReady, kubectl, always, eventually }) => {
    waitForReady()
    always('two replicas are available', (c) => c.deployment('web').availableReplicas >= 2)
    kubectl.setImage('deployment/web', { web: 'nginx:1.27' })
    eventually('the rollout completes', (c) => c.deployment('web').rolledOut)
  },
)
