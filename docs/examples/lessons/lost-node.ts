import { scenario } from 'kube-orrery'
import { web } from './web.ts'

export default scenario('a lost node', { nodes: 3 }, ({ cluster, faults, apply, runUntil, run, assert }) => {
  apply(web)
  runUntil(() => cluster.deployment('web').rolledOut)
  const traffic = cluster.traffic('http://web', { perSecond: 3 })
  run('5s')
  cluster.note('A lost node: its heartbeats stop, but the Service keeps sending requests to its pod.')
  faults.powerOff('node-2')
  cluster.note('The control plane notices, and takes the pod out of the Service.', { change: 'Ready=Unknown' })
  cluster.note('Five minutes later the pod is evicted, and replaced on another node.', {
    change: 'DisruptionTarget',
  })
  run('1m')
  traffic.stop()
  runUntil(() => cluster.deployment('web').availableReplicas === 3, { within: '6m' })
  assert.ok(traffic.failed > 0)
})
