import { scenario } from 'kube-orrery'
import { web } from './web.ts'

export default scenario('a lost node', { nodes: 3 }, ({ cluster, faults, apply, runUntil, run, assert }) => {
  apply(web)
  runUntil(() => cluster.deployment('web').rolledOut)
  const traffic = cluster.traffic('http://web', { perSecond: 3 })
  run('5s')
  const failedAtStartup = traffic.failed
  cluster.note('A lost node: node-2 runs one of three pods. At first, nothing changes in the API.')
  faults.powerOff('node-2')
  cluster.note('The control plane misses its heartbeats, and takes the pod out of the Service.', {
    change: 'Ready=Unknown',
  })
  run('1m')
  traffic.stop()
  const failed = traffic.failed - failedAtStartup
  cluster.note(`Until the rules changed, the Service still used the dead pod: ${failed} requests failed.`)
  cluster.note('Five minutes later the pod is evicted, and replaced on another node.', { change: 'DisruptionTarget' })
  runUntil(() => cluster.deployment('web').availableReplicas === 3, { within: '6m' })
  run('1s')
  cluster.note('The evicted pod stays Terminating, because the kubelet of node-2 cannot confirm that it has ended.')
  assert.ok(cluster.pods().some(({ statusText }) => statusText === 'Terminating'))
  assert.ok(failed > 0)
})
