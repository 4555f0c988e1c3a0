/** Two ordinary scenarios in which a systematic search finds bugs of Kubernetes 1.32. Neither mentions a fault. */
import { scenario } from 'kube-orrery'

const STATEFUL_SET = `
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: web}
spec:
  serviceName: web
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec:
      containers: [{name: web, image: 'nginx:1.27'}]
`

/** Exposes kubernetes/kubernetes#59848. */
export const movePod = scenario(
  'a StatefulSet pod moves to another node',
  { kubernetesVersion: '1.32', controlPlanes: 3, nodes: 2 },
  ({ apply, cluster, kubectl, runUntil }) => {
    const getNode = () => cluster.pod('web-0').object?.spec.nodeName ?? ''
    apply(STATEFUL_SET)
    runUntil((c) => c.pod('web-0').ready)
    const oldNode = getNode()
    kubectl.drain(oldNode)
    runUntil((c) => c.pod('web-0').ready && getNode() !== oldNode)
  },
)

const JOB = `
apiVersion: batch/v1
kind: Job
metadata: {name: migrate}
spec:
  template:
    spec:
      restartPolicy: Never
      containers: [{name: migrate, image: busybox, command: [sleep, '2']}]
`

/** Exposes kubernetes/kubernetes#130103. */
export const runJob = scenario(
  'a Job runs once',
  { kubernetesVersion: '1.32', nodes: 1 },
  ({ apply, always, eventually }) => {
    always('the Job has at most one pod', (c) => c.pods({ namespace: 'default' }).length <= 1)
    apply(JOB)
    eventually('the pod succeeds', (c) => c.pods({ namespace: 'default' })[0]?.phase === 'Succeeded')
  },
)
