import { scenario } from 'kube-orrery'
import { web } from './web.ts'

export default scenario('a rolling update', { nodes: 3 }, ({ cluster, kubectl, apply, runUntil, run, assert }) => {
  apply(web)
  runUntil(() => cluster.deployment('web').rolledOut)
  run('1s')
  const traffic = cluster.traffic('http://web')
  run('5s')
  cluster.note('A rolling update: an old pod is deleted only when a new one is Ready, so no request fails.')
  kubectl.setImage('deployment/web', { web: 'nginx:1.28' })
  run('30s')
  traffic.stop()
  assert.ok(cluster.deployment('web').rolledOut)
  assert.equal(traffic.failed, 0)
})
