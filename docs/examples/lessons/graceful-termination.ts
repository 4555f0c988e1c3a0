import { scenario } from 'kube-orrery'
import { service } from './web.ts'

const createPod = (name: string) => `
apiVersion: v1
kind: Pod
metadata: { name: ${name}, labels: { app: web } }
spec: { containers: [{ name: web, image: nginx, lifecycle: { preStop: { sleep: { seconds: 5 } } } }] }
`

export default scenario(
  'graceful termination',
  { nodes: 1, images: [{ image: 'nginx', onTerm: { afterMs: 2_000, code: 0 } }] },
  ({ cluster, kubectl, apply, run, assert }) => {
    apply([createPod('web-1'), createPod('web-2'), service].join('---'))
    run('23s')
    cluster.note('Graceful termination: the Service stops using the pod while its preStop hook runs.')
    cluster.note('After the hook comes SIGTERM. SIGKILL would follow at the end of the grace period.', {
      message: 'container.stop',
    })
    cluster.note('The kubelet reports the end, and removes the Pod object.', { change: 'as Succeeded' })
    kubectl.delete('pod/web-1')
    run('10s')
    assert.equal(cluster.pod('web-1').object, undefined)
  },
)
