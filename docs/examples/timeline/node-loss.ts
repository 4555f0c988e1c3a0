/** The loss of a node under load. Draw it with `orrery draw --timeline node-loss.ts`. */
import { scenario } from 'kube-orrery'
import { web } from './web.ts'

export default scenario('the loss of a node', { nodes: 3 }, ({ cluster, faults, apply, waitForReady, run }) => {
  apply(web)
  waitForReady()
  cluster.traffic('http://web')
  run('5s')
  faults.powerOff('node-2')
  waitForReady()
})
