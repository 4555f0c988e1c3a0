import { scenario } from 'kube-orrery'
import { createDeployment } from './web.ts'

export default scenario('from apply to Ready', { nodes: 3 }, ({ cluster, apply, run, runUntil, assert }) => {
  run('3s')
  cluster.note('From apply to Ready: each component watches the API server, and does one step.')
  apply(createDeployment(3))
  cluster.note('The scheduler gives each pod a node.', { message: 'scheduler attempting' })
  cluster.note("That node's kubelet runs the pod.", { change: 'as ContainerCreating' })
  cluster.note('Readiness travels back up to the Deployment.', { change: 'readiness probe passed' })
  runUntil(() => cluster.deployment('web').rolledOut)
  assert.equal(cluster.deployment('web').availableReplicas, 3)
})
