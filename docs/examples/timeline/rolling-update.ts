/** A rolling update under load. Draw it with `orrery draw --timeline rolling-update.ts`. */
import { scenario } from 'kube-orrery'
import { web } from './web.ts'

export default scenario('a rolling update', { nodes: 3 }, ({ cluster, kubectl, apply, waitForReady, run }) => {
  apply(web)
  waitForReady()
  cluster.traffic('http://web')
  run('5s')
  kubectl.setImage('deployment/web', { web: 'nginx:1.28' })
  waitForReady()
})
