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
  { nodes: 1, images: [{ image: 'nginx', termAfter: '2s' }] },
  ({ cluster, kubectl, apply, run, assert }) => {
    apply([createPod('web-1'), createPod('web-2'), service].join('---'))
    run('23s')
    const [first, second] = ['web-1', 'web-2'].map((name) => cluster.pod(name).object?.status?.podIP)
    cluster.note(`Graceful termination: a Service has the pods web-1 (${first}) and web-2 (${second}).`)
    cluster.note('The delete only marks the pod, which leaves the Service while its preStop hook runs.', {
      change: 'deleted Pod',
    })
    cluster.note('After the hook comes SIGTERM. SIGKILL would follow at the end of the grace period.', {
      message: 'container.stop',
    })
    cluster.note('The kubelet reports the end, and removes the Pod object.', { change: 'as Completed' })
    kubectl.delete('pod/web-1')
    run('10s')
    assert.equal(cluster.pod('web-1').object, undefined)
  },
)
