import { scenario } from 'kube-orrery'
import { service } from './web.ts'

const createPod = (app: string, node: string) => `
apiVersion: v1
kind: Pod
metadata: { name: ${app}-1, labels: { app: ${app} } }
spec: { nodeName: ${node}, containers: [{ name: app, image: nginx }] }
`

export default scenario('a Service request', { nodes: 2, systemPods: true }, ({ cluster, apply, run, assert }) => {
  apply([createPod('frontend', 'node-1'), createPod('web', 'node-2')].join('---'))
  // The boot of the system pods can take a second more or less, so the story begins at a fixed time.
  run(40_000 - cluster.now)
  cluster.note("A Service is a set of rules: kube-proxy writes them into each node's netfilter.")
  apply(service)
  run('2s')
  cluster.note('A client pod on node-1 requests http://web. It first asks CoreDNS, which is itself behind a Service.')
  cluster.note('Real replies return through netfilter, which reverses the DNAT. The simulator sends them directly.', {
    message: 'packet coredns',
  })
  cluster.note("The client connects to the cluster IP, which its own node rewrites to a pod's IP.", {
    message: 'packet netfilter',
  })
  const { hops } = cluster.request('http://web', { from: 'pod/frontend-1' })
  assert.deepEqual(
    hops.map(({ hop }) => hop),
    ['dns', 'service', 'route', 'container'],
  )
})
