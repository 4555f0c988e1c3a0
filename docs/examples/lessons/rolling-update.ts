import { scenario } from 'kube-orrery'
import { createDeployment, service } from './web.ts'

export default scenario('a rolling update', { nodes: 3 }, ({ cluster, kubectl, apply, runUntil, run, assert }) => {
  apply(`${createDeployment(3, 4)}---${service}`)
  runUntil(() => cluster.deployment('web').rolledOut)
  run('1s')
  const traffic = cluster.traffic('http://web')
  cluster.note('Three pods of template A serve the requests.')
  run('5s')
  cluster.note(
    'A rolling update with maxSurge=1 and maxUnavailable=0: a pod of A is deleted only when one of B is Ready.',
  )
  cluster.note(
    'No request fails, because a preStop delay of 3s also keeps each deleted pod serving until it has left the Service.',
  )
  kubectl.setImage('deployment/web', { web: 'nginx:1.28' })
  run('35s')
  traffic.stop()
  assert.ok(cluster.deployment('web').rolledOut)
  assert.equal(traffic.failed, 0)
})
