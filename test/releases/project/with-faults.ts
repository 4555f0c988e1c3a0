import { scenario } from 'kube-orrery'

export default scenario('with faults', { nodes: 1 }, ({ kubectl, always, waitForReady, faults, run }) => {
  kubectl('create deployment web --image=nginx')
  waitForReady()
  always('the node is ready', (c) => c.node('node-1').ready)
  faults.crash('kube-scheduler/cp-1')
  faults.powerOff('node-1')
  run('2m')
})
