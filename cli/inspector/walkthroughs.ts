/** The playground's guided walkthroughs. The worker runs one to its end, and the page then visits its steps on the map. */
import type { Cluster } from '#cluster/cluster'
import { listChanges } from '#inspection/changes/changes'
import type { Change } from '#inspection/changes/types'
import type { ClusterTrace } from '#inspection/trace'
import type { Pod } from '#protocol/objects'
import { etcdPeerActor } from '#protocol/raft'
import type { InspectorSelection } from './protocol.ts'

/** Finds what a caption describes, at or after a step. Returns undefined if the run has no such moment. */
type Finder = (trace: ClusterTrace, first: number) => InspectorSelection | undefined

export interface Walkthrough {
  readonly title: string
  readonly options?: { readonly controlPlanes?: number; readonly cloud?: 'gcp' }
  readonly run: (cluster: Cluster) => void
  /** In the order in which they happen. */
  readonly steps: readonly (readonly [find: Finder, caption: string])[]
}

export const createSampleManifest = (replicas: number): string => `apiVersion: apps/v1
kind: Deployment
metadata:
  name: web
spec:
  replicas: ${replicas}
  selector:
    matchLabels: { app: web }
  template:
    metadata:
      labels: { app: web }
    spec:
      containers:
        - name: web
          image: nginx:1.27
`

const createService = (type: string): string => `apiVersion: v1
kind: Service
metadata: { name: web }
spec: { type: ${type}, selector: { app: web }, ports: [{ port: 80 }] }
`

const CLIENT_POD = `apiVersion: v1
kind: Pod
metadata: { name: client }
spec:
  nodeName: node-3
  containers: [{ name: client, image: curlimages/curl, command: [sleep, infinity] }]
`

const findChange =
  (resource: string, fields: Partial<Change>): Finder =>
  (trace, first) => {
    const matches = (change: Change) =>
      Object.entries(fields).every(([name, value]) => Reflect.get(change, name) === value)
    const found = listChanges(trace).find(
      (change) =>
        change.step >= first && !change.isBackground && change.key.split('/')[0] === resource && matches(change),
    )
    return found && { step: String(found.step), change: String(found.id), by: undefined }
  }

/** Finds the next delivery of an event type to a machine. */
const findMessage =
  (label: string, machine: string): Finder =>
  ({ steps, actors }, first) => {
    const found = steps.findIndex(
      (step, id) => id > first && step.label === label && actors[step.actor]?.machine === machine,
    )
    return found < 0 ? undefined : { step: String(found), by: 'message' }
  }

const findEtcdRole =
  (role: string): Finder =>
  ({ steps }, first) => {
    const found = steps.findIndex(({ states }, id) => id > first && states.some((path) => path.split('.')[2] === role))
    return found < 0 ? undefined : { step: String(found), by: 'message' }
  }

function deploy(cluster: Cluster, replicas: number): void {
  cluster.apply(createSampleManifest(replicas))
  cluster.waitForReady({ stableFor: 0 })
}

export const WALKTHROUGHS: readonly Walkthrough[] = [
  {
    title: 'A Deployment behind the scenes',
    run: (cluster) => deploy(cluster, 1),
    steps: [
      [
        findChange('deployments.apps', { topic: 'create' }),
        'kubectl sends a Deployment to the API server, which stores it in etcd. No pod exists yet.',
      ],
      [
        findChange('replicasets.apps', { topic: 'create' }),
        'The Deployment controller learns of it through its watch, and creates a ReplicaSet.',
      ],
      [
        findChange('pods', { topic: 'create' }),
        'The ReplicaSet controller wants one pod and finds none, so it creates one. The pod has no node yet.',
      ],
      [
        findChange('pods', { component: 'kube-scheduler' }),
        'The scheduler chooses a node and binds the pod to it. The kubelet of that node is watching.',
      ],
      [
        findChange('pods', { topic: 'pull' }),
        'The kubelet has the container runtime create a sandbox and pull the image.',
      ],
      [findChange('pods', { topic: 'start' }), 'Then it has the runtime start the container.'],
      [findChange('pods', { topic: 'readiness' }), 'The kubelet reports the pod as Ready.'],
      [
        findChange('deployments.apps', { topic: 'readiness' }),
        'The status travels up to the ReplicaSet and the Deployment. No controller called another: each one watches the API server.',
      ],
    ],
  },
  {
    title: 'A node fails',
    run(cluster) {
      deploy(cluster, 3)
      cluster.run('10s')
      cluster.faults.powerOff('node-2')
      cluster.run('65s')
      cluster.runUntil(() => cluster.deployment('web').object?.status?.availableReplicas === 3, { within: '10m' })
      cluster.faults.powerOn('node-2')
      cluster.runUntil(() => cluster.node('node-2').ready && cluster.get<Pod>('pods').length === 3)
    },
    steps: [
      [
        findMessage('update leases node-2', 'kube-apiserver'),
        'Each kubelet renews a Lease every 10 seconds, to show that its node is alive.',
      ],
      [
        findChange('', { kind: 'fault' }),
        'node-2 loses power. Nobody has noticed: the API still reports the node as Ready and its pod as Running.',
      ],
      [
        findChange('nodes', { topic: 'readiness' }),
        'After 50 seconds without a renewal, the node lifecycle controller sets the Ready condition to Unknown.',
      ],
      [
        findChange('nodes', { label: 'add taint node.kubernetes.io/unreachable:NoExecute' }),
        'It also taints the node as unreachable. By default, pods tolerate that taint for five minutes.',
      ],
      [
        findChange('pods', { topic: 'delete' }),
        'The toleration expires, and the pod is deleted. It stays Terminating, because no kubelet confirms that it has stopped.',
      ],
      [
        findChange('pods', { component: 'kube-scheduler' }),
        'The ReplicaSet controller has created a replacement, and the scheduler binds it to a healthy node.',
      ],
      [
        findChange('pods', { topic: 'removal' }),
        'node-2 returns, and its kubelet removes the old pod. Kubernetes does not move pods back, so the node stays empty.',
      ],
    ],
  },
  {
    title: 'etcd elects a leader',
    options: { controlPlanes: 3 },
    run(cluster) {
      const findLeader = () =>
        ['cp-1', 'cp-2', 'cp-3'].find((host) => cluster.state(etcdPeerActor.at(host))?.includes('role.leader'))
      cluster.apply({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'settings' } })
      cluster.run('100ms')
      cluster.faults.powerOff(findLeader() ?? 'cp-1')
      cluster.runUntil(() => findLeader() !== undefined)
    },
    steps: [
      [
        findMessage('MsgApp', 'etcd'),
        'Three etcd members keep one log with Raft. The leader sends each write to the followers, and commits it once a majority has it.',
      ],
      [
        findChange('', { kind: 'fault' }),
        'The host of the leader loses power. No write can be committed until there is a new leader.',
      ],
      [
        findEtcdRole('preCandidate'),
        'The randomized election timeout of a follower expires. As a pre-candidate, it asks whether it could win, without raising the term.',
      ],
      [
        findEtcdRole('candidate'),
        'The other member grants the pre-vote. The candidate raises the term, votes for itself and requests votes.',
      ],
      [
        findEtcdRole('leader'),
        'Two votes of three are a majority. The candidate becomes the leader, and writes can be committed again.',
      ],
    ],
  },
  {
    title: 'A request through a Service',
    run(cluster) {
      // The client has a node to itself, so that its request crosses to another.
      cluster.kubectl.cordon('node-3')
      deploy(cluster, 2)
      cluster.kubectl.uncordon('node-3')
      cluster.apply(CLIENT_POD)
      cluster.waitForReady({ stableFor: 0 })
      cluster.apply(createService('ClusterIP'))
      cluster.run('3s')
      cluster.exec('client', 'curl web')
    },
    steps: [
      [
        findChange('services', { topic: 'create' }),
        'A Service selects the two web pods. The API server gives it a cluster IP, on which no process listens.',
      ],
      [
        findChange('endpointslices.discovery.k8s.io', { topic: 'create' }),
        'The EndpointSlice controller lists the addresses of those pods, and whether they are ready.',
      ],
      [
        findMessage('rules.written', 'netfilter'),
        'On every node, kube-proxy watches both objects and turns them into netfilter rules.',
      ],
      [
        findMessage('packet', 'coredns'),
        'The client pod runs curl web. It first asks the cluster DNS, which answers with the cluster IP.',
      ],
      [
        findMessage('packet', 'netfilter'),
        'The client connects to the cluster IP. The rules on its own node see the packet first.',
      ],
      [
        findMessage('packet', 'netfilter'),
        'They choose a ready pod at random, and rewrite the destination to its IP (DNAT).',
      ],
      [
        findMessage('packet', 'container'),
        'The pod receives the request. Neither kube-proxy nor the control plane was on its path.',
      ],
    ],
  },
  {
    title: 'A LoadBalancer on a cloud',
    options: { cloud: 'gcp' },
    run(cluster) {
      deploy(cluster, 1)
      cluster.apply(createService('LoadBalancer'))
      cluster.run('1m')
      const send = (target: Cluster) => target.request('http://web', { from: 'outside' })
      // The walkthrough is about a request that arrives at a node without the pod.
      for (let i = 0; i < 10 && !send(cluster.fork()).hops.some(({ hop }) => hop === 'route'); i++) cluster.run('1s')
      send(cluster)
    },
    steps: [
      [
        findChange('services', { topic: 'create' }),
        'A Service of type LoadBalancer gets a cluster IP and a node port at once. Its external IP is pending.',
      ],
      [
        findMessage('cloud.request', 'cloud-api'),
        'The service controller, in the cloud-controller-manager, asks the cloud for a load balancer.',
      ],
      [
        findMessage('packet', 'kube-proxy'),
        'The load balancer targets nodes, not pods. It checks the health of each node, here by asking kube-proxy.',
      ],
      [
        findChange('services', { label: 'update status.loadBalancer' }),
        'When the cloud has finished, the controller writes the external IP into the status of the Service.',
      ],
      [findMessage('packet', 'cloud-load-balancer'), 'A client outside the cluster connects to that IP.'],
      [
        findMessage('packet', 'netfilter'),
        'The load balancer passes the connection to any healthy node, whether or not it has a pod.',
      ],
      [
        findMessage('packet', 'container'),
        "The node's rules send it on to a ready pod. With externalTrafficPolicy: Cluster, the pod does not see the client's IP.",
      ],
    ],
  },
]

/** Returns the selection for each step of a walkthrough, given the trace of its run. */
export function locateSteps({ steps }: Walkthrough, trace: ClusterTrace): (InspectorSelection | undefined)[] {
  let first = 0
  return steps.map(([find]) => {
    const selection = find(trace, first)
    first = Number(selection?.step ?? first)
    return selection
  })
}
