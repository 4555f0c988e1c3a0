import { scenario } from 'kube-orrery'

const createPod = (name: string, cpu: number) => `
apiVersion: v1
kind: Pod
metadata: { name: ${name} }
spec: { containers: [{ name: app, image: nginx, resources: { requests: { cpu: ${cpu} } } }] }
`

export default scenario('scheduling', { nodes: 2 }, ({ cluster, kubectl, apply, run, assert }) => {
  const getNode = (pod: string) => cluster.pod(pod).object?.spec.nodeName
  cluster.note('Scheduling on two nodes of 4 CPUs. A pod of 2 CPUs fits on both, and a tie is broken at random.')
  apply(createPod('medium', 2))
  run('5s')
  cluster.note('A pod of 1 CPU fits on both too, and the emptier node scores higher.')
  apply(createPod('small', 1))
  run('5s')
  assert.notEqual(getNode('small'), getNode('medium'))
  cluster.note('A pod of 3.5 CPUs fits on neither, and stays Pending.')
  apply(createPod('large', 3.5))
  run('5s')
  assert.equal(getNode('large'), undefined)
  cluster.note('A deleted pod keeps its CPU until the kubelet reports that it has ended.')
  cluster.note('The phase Succeeded frees the CPU, and the scheduler tries again.', { change: 'as Completed' })
  kubectl.delete('pod/small')
  run('5s')
  assert.notEqual(getNode('large'), undefined)
})
