/** Questions whose root cause is known, because the script creates it. */

import type { Pod } from '#protocol/objects'
import type { Cluster } from '#runtime/cluster/cluster'
import type { Fault } from '#runtime/faults/kinds'

export interface Question {
  /** Runs on a cluster with two nodes, and returns the target of the question. */
  readonly script: (cluster: Cluster) => string
  readonly question: RegExp
  /** Each must match a line, in this order. */
  readonly lines: readonly RegExp[]
  /** No line may match it. */
  readonly never?: RegExp
}

interface WebOptions {
  readonly name?: string
  readonly replicas?: number
  /** Fields of the pod's spec and of its container, in YAML flow style with a trailing comma. */
  readonly pod?: string
  readonly container?: string
  readonly behaviour?: string
}

export const web = ({ name = 'web', replicas = 1, pod = '', container = '', behaviour }: WebOptions = {}): string => `
apiVersion: apps/v1
kind: Deployment
metadata: { name: ${name} }
spec:
  replicas: ${replicas}
  selector: { matchLabels: { app: ${name} } }
  template:
    metadata: { labels: { app: ${name} }, annotations: { ${behaviour ? `orrery.dev/behaviour: '${behaviour}'` : ''} } }
    spec: { ${pod} containers: [{ ${container} name: web, image: 'nginx:1', ports: [{ name: http, containerPort: 80 }] }] }
---`

const object = (apiVersion: string, kind: string, metadata: string, rest = ''): string =>
  `\n{ apiVersion: ${apiVersion}, kind: ${kind}, metadata: { ${metadata} }, ${rest} }\n---`
const service = (app = 'web', targetPort = 'http'): string =>
  object(
    'v1',
    'Service',
    'name: web',
    `spec: { selector: { app: ${app} }, ports: [{ port: 80, targetPort: ${targetPort} }] }`,
  )
const claim = (className: string): string =>
  object(
    'v1',
    'PersistentVolumeClaim',
    'name: data',
    `spec: { storageClassName: '${className}', accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Gi } } }`,
  )
const VOLUME = object(
  'v1',
  'PersistentVolume',
  'name: disk',
  'spec: { capacity: { storage: 1Gi }, accessModes: [ReadWriteOnce], hostPath: { path: /data } }',
)
const USES_CLAIM = 'volumes: [{ name: data, persistentVolumeClaim: { claimName: data } }],'
const SHORT_TOLERATION = 'tolerations: [{ operator: Exists, effect: NoExecute, tolerationSeconds: 30 }],'
const BUDGET = object(
  'policy/v1',
  'PodDisruptionBudget',
  'name: web',
  'spec: { minAvailable: 1, selector: { matchLabels: { app: web } } }',
)
const AUTOSCALER = object(
  'autoscaling/v2',
  'HorizontalPodAutoscaler',
  'name: web',
  'spec: { minReplicas: 2, maxReplicas: 3, scaleTargetRef: { apiVersion: apps/v1, kind: Deployment, name: web } }',
)
/** A webhook that calls the Service `policy`, and so rejects every write unless `POLICY_SERVER` runs. */
const webhook = (resources: string): string =>
  object(
    'admissionregistration.k8s.io/v1',
    'ValidatingWebhookConfiguration',
    'name: policy',
    `webhooks: [{ name: policy.example.com, admissionReviewVersions: [v1], sideEffects: None,
    clientConfig: { service: { name: policy, namespace: default, port: 80 } },
    rules: [{ operations: ['*'], apiGroups: ['*'], apiVersions: [v1], resources: [${resources}] }] }]`,
  )
const POLICY_SERVER =
  web({ name: 'policy' }) +
  object('v1', 'Service', 'name: policy', 'spec: { selector: { app: policy }, ports: [{ port: 80 }] }')

const findPod = (cluster: Cluster) => cluster.get('pods', { namespace: 'default' })[0] as Pod
const podOf = (cluster: Cluster): string => `pod/${findPod(cluster).metadata.name}`
const nodeOf = (cluster: Cluster): string => findPod(cluster).spec.nodeName as string

function deploy(cluster: Cluster, manifests: string): Cluster {
  cluster.apply(manifests)
  cluster.run('20s')
  return cluster
}
const askAboutPod =
  (options: WebOptions, others = '') =>
  (cluster: Cluster) =>
    podOf(deploy(cluster, others + web(options)))
const askAbout = (target: string, manifests: string) => (cluster: Cluster) => deploy(cluster, manifests) && target

/** Deploys the manifests, acts, and lets some time pass. The action may return the target. */
const after =
  (manifests: string, act: (cluster: Cluster) => unknown, target?: string, duration: number = 20_000) =>
  (cluster: Cluster): string => {
    const pod = deploy(cluster, manifests).get('pods', { namespace: 'default' }).length > 0 ? podOf(cluster) : ''
    act(cluster)
    cluster.run(duration)
    return target ?? pod
  }
const remove = (reference: string) => (cluster: Cluster) => cluster.kubectl.delete(reference, { wait: false })

const askDuring = (fault: Fault) => (cluster: Cluster) => {
  cluster.faults.inject(fault)
  return askAbout('deployment/web', web())(cluster)
}
const drainLostNode =
  (waitMs: number, others = '') =>
  (cluster: Cluster) => {
    const node = nodeOf(deploy(cluster, web({ pod: SHORT_TOLERATION }) + others))
    cluster.faults.powerOff(node)
    cluster.run(waitMs)
    cluster.kubectl.attempt(`drain ${node} --ignore-daemonsets --timeout=6s`)
    return `node/${node}`
  }

const HOLD_PODS: Fault = { kind: 'hold-watch', resource: 'pods' }
const HOLD_CONTROLLERS: Fault = { ...HOLD_PODS, user: 'system:kube-controller-manager' }

type Action = (cluster: Cluster) => unknown
/** Leaves five seconds after each action. */
const inTurn =
  (...actions: Action[]): Action =>
  (cluster) => {
    for (const act of actions) {
      act(cluster)
      cluster.run('5s')
    }
  }
const patch =
  (reference: string, body: Parameters<Cluster['kubectl']['patch']>[1]): Action =>
  (cluster) =>
    cluster.kubectl.patch(reference, body)
const setImage =
  (image: string): Action =>
  (cluster) =>
    cluster.kubectl.setImage('deploy/web', { web: image })
const inject =
  (fault: Fault): Action =>
  (cluster) =>
    cluster.faults.inject(fault)
const apply =
  (manifests: string): Action =>
  (cluster) =>
    deploy(cluster, manifests)
const restart: Action = (cluster) => cluster.kubectl.rolloutRestart('deploy/web')
const scaleUp: Action = (cluster) => cluster.kubectl.scale('deploy/web', 2)
const labelDisk = (disk: string | null, node = 'node-1') => patch(`node/${node}`, { metadata: { labels: { disk } } })
const ON_SSD = web({ pod: 'nodeSelector: { disk: ssd },' })
const askAfter =
  (target: string, ...actions: Action[]) =>
  (cluster: Cluster): string => {
    inTurn(...actions)(cluster)
    return target
  }

export const QUESTIONS: Readonly<Record<string, Question>> = {
  'a Deployment that became ready beside another': {
    script: askAbout('deployment/web', web({ name: 'other', replicas: 3 }) + web({ replicas: 3 })),
    question: /^Why is Deployment default\/web 3\/3 ready\?$/,
    lines: [
      /^kubectl apply/,
      /created ReplicaSet default\/web-/,
      /created Pod/,
      /bound Pod/,
      /Ready=True/,
      /3\/3 ready$/,
    ],
    never: /default\/other/,
  },
  'a long rollout': {
    script: after(
      web({ replicas: 3 }),
      (c) => c.kubectl.setImage('deployment/web', { web: 'nginx:2' }),
      'deploy/web',
      40_000,
    ),
    question: /3\/3 ready/,
    lines: [/^kubectl set image/, /created ReplicaSet/, /more changes$/, /the Deployment as 3\/3 ready$/],
  },
  'a pod on a node that lost power': {
    script: after(web(), (c) => c.faults.powerOff(nodeOf(c)), undefined, 400_000),
    question: /^Why was Pod default\/web-\S+ deleted\?$/,
    lines: [
      /^node-\d lost power$/,
      /^node-lifecycle-controller set Node node-\d to Ready=Unknown: no heartbeat for 50s$/,
      /added the taint node.kubernetes.io\/unreachable:NoExecute/,
      /^taint-eviction-controller deleted the pod: its toleration of 300s expired$/,
      /still Terminating: the kubelet on node-\d cannot confirm/,
    ],
  },
  'a partitioned node, after an unrelated fault': {
    script: after(
      web(),
      (c) => [c.faults.partition('node-2', 'cp-1'), c.run('10s'), c.faults.crash('kubelet/node-1')],
      'node/node-2',
      60_000,
    ),
    question: /^Why is Node node-2 not ready\?$/,
    lines: [/^node-2 was partitioned from cp-1$/, /Ready=Unknown: no heartbeat/],
    never: /crash/,
  },
  'a pod that the garbage collector deleted': {
    script: after(web(), remove('deployment/web')),
    question: /deleted\?$/,
    lines: [
      /^kubectl delete/,
      /garbage-collector-controller deleted ReplicaSet/,
      /collector-controller deleted the pod$/,
    ],
  },
  'a pod that requests too much': {
    script: askAboutPod({ container: 'resources: { requests: { cpu: 64 } },' }),
    question: /Pending\?$/,
    lines: [/^kubectl apply/, /finds no node for the pod: .*2 Insufficient cpu/, /asks for cpu=64/],
  },
  'a pod on cordoned nodes': {
    script(c) {
      for (const node of ['node-1', 'node-2']) c.kubectl.cordon(node)
      return askAboutPod({})(c)
    },
    question: /Pending\?$/,
    lines: [/^kubectl cordon node-1/, /^kubectl cordon node-2/, /2 node\(s\) were unschedulable/],
  },
  'a pod without a toleration': {
    script(c) {
      const spec = { taints: [{ key: 'gpu', effect: 'NoSchedule' }] }
      for (const node of ['node-1', 'node-2']) c.kubectl.patch(`node/${node}`, { spec })
      return askAboutPod({})(c)
    },
    question: /Pending\?$/,
    lines: [/added the taint gpu:NoSchedule to Node node-1/, /does not tolerate gpu:NoSchedule/],
  },
  'a pod with a node selector': {
    script: askAboutPod({ pod: 'nodeSelector: { disk: ssd },' }),
    question: /Pending\?$/,
    lines: [/node affinity\/selector/, /asks for a node with disk=ssd/],
  },
  'a third replica with anti-affinity': {
    script: askAbout(
      'deployment/web',
      web({
        replicas: 3,
        pod: `affinity: { podAntiAffinity: { requiredDuringSchedulingIgnoredDuringExecution: [
          { topologyKey: kubernetes.io/hostname, labelSelector: { matchLabels: { app: web } } }] } },`,
      }),
    ),
    question: /not ready \(2\/3 available\)/,
    lines: [/^kubectl apply/, /anti-affinity rules/, /asks for pod anti-affinity by kubernetes.io\/hostname/],
  },
  'a pod with an unbound claim': {
    script: askAboutPod({ pod: USES_CLAIM }, claim('fast')),
    question: /Pending\?$/,
    lines: [/waits for a volume/, /there is no StorageClass fast/],
  },
  'a pod with a scheduling gate': {
    script: askAboutPod({ pod: 'schedulingGates: [{ name: example.com/approval }],' }),
    question: /SchedulingGated\?$/,
    lines: [/scheduling gate example.com\/approval/],
  },
  'an image that cannot be pulled': {
    script: after(web(), (c) => c.kubectl.setImage('deployment/web', { web: 'missing:1' }), 'deployment/web'),
    question: /rollout incomplete/,
    lines: [
      /^kubectl set image/,
      /could not pull an image .*missing:1/,
      /cannot start: (ErrImagePull|ImagePullBackOff)/,
    ],
  },
  'a missing Secret in the environment': {
    script: askAboutPod({ container: 'envFrom: [{ secretRef: { name: token } }],' }),
    question: /CreateContainerConfigError\?$/,
    lines: [/CreateContainerConfigError: secret "token" not found/],
  },
  'a mounted Secret that was deleted': {
    script: after(
      object('v1', 'Secret', 'name: token') +
        web({
          pod: 'volumes: [{ name: t, secret: { secretName: token } }],',
          container: 'volumeMounts: [{ name: t, mountPath: /t }],',
        }),
      (c) => [c.kubectl.delete('secret/token'), c.kubectl.rolloutRestart('deployment/web')],
      'deployment/web',
    ),
    question: /rollout incomplete/,
    lines: [
      /^kubectl deleted Secret default\/token/,
      /^kubectl rollout restart/,
      /FailedMount: .*secret "token" not found/,
    ],
  },
  'a crash loop': {
    script: after(web({ behaviour: 'exitAfter: 10ms; exitCode: 3' }), () => undefined, 'deployment/web', 60_000),
    question: /not ready/,
    lines: [/^kubectl apply/, /ended with exit 3 \(\d times\)/, /has restarted \d times/],
  },
  'a failing liveness probe': {
    script: after(
      web({
        behaviour: 'readyAfter: 10m',
        container:
          'livenessProbe: { httpGet: { port: 80 }, periodSeconds: 1 }, readinessProbe: { httpGet: { port: 80 } },',
      }),
      () => undefined,
    ),
    question: /(not ready|CrashLoopBackOff)\?$/,
    lines: [
      /^kubectl apply/,
      /liveness probe failed .*\(on \d separate occasions\).*connection refused/,
      /has restarted \d times.*has killed it \(.*failed liveness probe/,
    ],
  },
  'a readiness probe that never passes': {
    script: askAboutPod({ behaviour: 'serves: 80', container: 'readinessProbe: { httpGet: { port: 81 } },' }),
    question: /not ready\?$/,
    lines: [/started container web/, /runs but is not ready/, /Readiness probe failed: .*:81.*connection refused/],
  },
  'a rollout over quota': {
    script: after(
      object('v1', 'ResourceQuota', 'name: small', 'spec: { hard: { pods: 1 } }') + web(),
      (c) => c.kubectl.setImage('deployment/web', { web: 'nginx:2' }),
      'deployment/web',
    ),
    question: /rollout incomplete/,
    lines: [/^kubectl set image/, /^replicaset-controller could not create Pod .*exceeded quota: small/],
  },
  'a webhook that is down': {
    script: (c) => askAbout('deployment/web', web())(deploy(c, webhook('pods'))),
    question: /0\/1 available/,
    lines: [/^kubectl apply Deployment/, /could not create Pod .*failed calling webhook "policy.example.com"/],
  },
  'writes that a webhook has admitted': {
    script: after(POLICY_SERVER, (c) => deploy(c, webhook('deployments, pods')).apply(web()), 'deployment/web'),
    question: /1\/1 ready/,
    lines: [/^kubectl created the Deployment/, /^replicaset-controller created Pod/],
    never: /containerd/,
  },
  'a webhook that times out': {
    script: after(
      POLICY_SERVER,
      (c) => [c.faults.powerOff(nodeOf(c)), c.apply(webhook('pods') + web())],
      'deployment/web',
    ),
    question: /0\/1 available/,
    lines: [/^replicaset-controller could not create Pod .*deadline exceeded/],
  },
  'a webhook that blocks its own endpoints': {
    script: after(
      POLICY_SERVER,
      (c) => deploy(c, webhook('endpoints, endpointslices')).kubectl('delete pod -l app=policy'),
      'service/policy',
    ),
    question: /no ready endpoints/,
    lines: [/^endpointslice-controller could not update EndpointSlice .*webhook "policy.example.com"/],
  },
  'a rejected deletion of a pod': {
    script: after(
      web({ replicas: 2 }),
      (c) => deploy(c, webhook('pods')).kubectl.scale('deployment/web', 1),
      'deployment/web',
    ),
    question: /scale from 2 to 1/,
    lines: [/^replicaset-controller could not delete Pod .*webhook/],
  },
  'a rejected deletion of an object without an owner': {
    script: after(
      object('v1', 'Namespace', 'name: shop'),
      (c) => remove('namespace/shop')(deploy(c, webhook('configmaps'))),
      'namespace/shop',
    ),
    question: /deleted/,
    lines: [/^namespace-controller could not delete ConfigMap .*webhook/],
  },
  'a rollout whose rejected writes have since succeeded': {
    script: after(webhook('pods/status') + web(), remove('validatingwebhookconfiguration/policy'), 'deployment/web'),
    question: /1\/1 ready/,
    lines: [/Ready=True/],
    never: /could not/,
  },
  'a rollout beside the rejected writes of its Service': {
    script: askAbout('deployment/web', webhook('endpoints, endpointslices') + service() + web()),
    question: /1\/1 ready/,
    lines: [/Ready=True/],
    never: /could not/,
  },
  'restarts that leave a workload ready': {
    script: after(
      web({ behaviour: 'serves: 80', container: 'livenessProbe: { httpGet: { port: 81 } },' }),
      () => undefined,
      'deployment/web',
    ),
    question: /1\/1 ready/,
    lines: [/reported the Deployment as 1\/1 ready/, /liveness probe failed/, /started container/],
  },
  'a paused rollout': {
    script: after(
      web(),
      (c) => [
        c.kubectl.patch('deployment/web', { spec: { paused: true } }),
        c.kubectl.setImage('deployment/web', { web: 'nginx:2' }),
      ],
      'deployment/web',
    ),
    question: /not rolled out\?$/,
    lines: [/paused the Deployment/, /^kubectl set image/, /the Deployment is paused/],
  },
  'a drain against a budget': {
    script(c) {
      const node = nodeOf(deploy(c, web() + BUDGET))
      c.kubectl.attempt(`drain ${node} --ignore-daemonsets --timeout=20s`)
      return `node/${node}`
    },
    question: /not drained\?$/,
    lines: [/^kubectl drain/, /^kubectl could not evict Pod/, /PodDisruptionBudget default\/web allows 0 disruptions/],
  },
  'a drain of a lost node, whose pod was already deleted': {
    script: drainLostNode(100_000),
    question: /not drained\?$/,
    lines: [/lost power$/, /^taint-eviction-controller deleted Pod/, /^kubectl drain/, /cannot confirm/],
  },
  'a drain of a lost node against a budget': {
    script: drainLostNode(60_000, BUDGET),
    question: /not drained\?$/,
    lines: [/lost power$/, /Pod \S+ to Ready=False/, /could not evict/, /allows 0 disruptions/],
  },
  'bindings that a fault rejects': {
    script: askDuring({ kind: 'fail-request', resource: 'pods', subresource: 'binding' }),
    question: /not ready/,
    lines: [
      /^fault: fail pods\/binding/,
      /^a fault rejected the request of kube-scheduler to bind Pod/,
      /could not be scheduled/,
    ],
  },
  'a watch that a fault holds': {
    script: askDuring({ kind: 'hold-watch', resource: 'pods', user: 'system:kube-scheduler' }),
    question: /not ready/,
    lines: [/^fault: hold watch/, /^a fault delayed the watch event for Pod \S+ to kube-scheduler$/],
  },
  'a watch that a fault holds for every component': {
    script: askDuring(HOLD_PODS),
    question: /not ready/,
    lines: [/^fault: hold watch/, /watch event for Pod \S+ to kube-scheduler$/],
    never: /to kube-controller-manager/,
  },
  'a watch that a fault holds for the kubelet': {
    script(c) {
      c.faults.inject(HOLD_PODS)
      return askAboutPod({ pod: 'nodeName: node-1,' })(c)
    },
    question: /Pending\?$/,
    lines: [/^fault: hold watch/, /watch event for the pod to kubelet$/],
    never: /to kube-/,
  },
  'a watch that a fault holds for the controller manager': {
    script: askDuring(HOLD_CONTROLLERS),
    question: /not ready/,
    lines: [/^fault: hold watch/, /watch event for Pod \S+ to kube-controller-manager$/],
  },
  'a held watch that hides a new label from the scheduler': {
    script: askAfter('deploy/web', apply(ON_SSD), inject({ kind: 'hold-watch', resource: 'nodes' }), labelDisk('ssd')),
    question: /not ready/,
    lines: [/^fault: hold watch/, /watch event for Node node-1 to kube-scheduler$/],
  },
  'a held watch that hides a deletion from the kubelet': {
    script: after(
      web(),
      inTurn(inject(HOLD_PODS), (c) => remove(podOf(c))(c)),
      undefined,
      0,
    ),
    question: /deleted\?$/,
    lines: [/^fault: hold watch/, /watch event for the pod to kubelet$/],
    never: /to kube-/,
  },
  'a pod of another scheduler, beside a held watch': {
    script: askAfter('deploy/web', inject(HOLD_PODS), apply(web({ pod: 'schedulerName: volcano,' }))),
    question: /not ready/,
    lines: [/volcano has not tried/],
    never: /fault:|a fault/,
  },
  'a missing image, beside a held watch': {
    script: askAfter('deploy/web', inject(HOLD_CONTROLLERS), apply(web().replace('nginx', 'missing'))),
    question: /not ready/,
    lines: [/could not pull/],
    never: /fault:|a fault/,
  },
  'a missing image, before harmless changes of the template': {
    script: askAfter('deploy/web', apply(web()), setImage('missing:1'), setImage('missing:2'), restart, restart),
    question: /not ready/,
    lines: [/^kubectl set image.*missing:2/, /could not pull/],
    never: /missing:1|kubectl apply/,
  },
  'a missing image, after a change of the template that worked': {
    script: after(
      web(),
      inTurn(restart, (c) => c.run('15s'), setImage('missing:1')),
      'deploy/web',
      0,
    ),
    question: /not ready/,
    lines: [/^kubectl set image/, /could not pull/],
    never: /restart|kubectl apply/,
  },
  'a template over quota, after a restart': {
    script: askAfter(
      'deploy/web',
      apply(object('v1', 'ResourceQuota', 'name: small', 'spec: { hard: { cpu: 1 } }')),
      apply(web({ container: 'resources: { requests: { cpu: 2 } },' })),
      restart,
    ),
    question: /not ready/,
    lines: [/^kubectl apply Deployment/, /exceeded quota/],
  },
  'a label that was removed from a node, before harmless changes': {
    script: askAfter(
      'deploy/web',
      labelDisk('ssd'),
      apply(ON_SSD),
      labelDisk(null),
      labelDisk('hdd'),
      labelDisk('hdd', 'node-2'),
      scaleUp,
    ),
    question: /1\/2 available/,
    lines: [/removed the label disk=ssd from Node node-1/, /asks for a node with disk=ssd/],
    never: /hdd/,
  },
  'the deletion of the only node that suits a pod': {
    script: askAfter('deploy/web', labelDisk('ssd'), remove('node/node-2'), remove('node/node-1'), apply(ON_SSD)),
    question: /not ready/,
    lines: [/deleted Node node-1/, /disk=ssd/],
    never: /node-2/,
  },
  'a DaemonSet whose node lost its label': {
    script: askAfter(
      'ds/web',
      labelDisk('ssd'),
      apply(ON_SSD.replace('Deployment', 'DaemonSet').replace('replicas: 1', '')),
      labelDisk(null),
    ),
    question: /no pods\?$/,
    lines: [/removed the label disk=ssd/, /no node matches/],
  },
  'a key that was removed from a ConfigMap, before a harmless edit': {
    script: askAfter(
      'deploy/web',
      apply(object('v1', 'ConfigMap', 'name: env', 'data: { a: b, c: d }')),
      patch('cm/env', { data: { a: null } }),
      patch('cm/env', { data: { c: 'e' } }),
      apply(web({ container: 'env: [{ name: A, valueFrom: { configMapKeyRef: { name: env, key: a } } }],' })),
    ),
    question: /not ready/,
    lines: [/removed data\.a from ConfigMap/, /couldn't find key a/],
    never: /data\.c/,
  },
  'a misspelled port, before a harmless edit of the Service': {
    script: askAfter(
      'svc/web',
      apply(web() + service()),
      patch('svc/web', { spec: { ports: [{ port: 80, targetPort: 'htpp' }] } }),
      patch('svc/web', { spec: { sessionAffinity: 'ClientIP' } }),
    ),
    question: /not reach its pods\?$/,
    lines: [/set spec\.ports\[0\]\.targetPort=htpp/, /port named htpp/],
    never: /sessionAffinity/,
  },
  'a request that a fault delayed': {
    script: askDuring({ kind: 'delay-request', verb: 'create', resource: 'pods', times: 1, delay: '2s' }),
    question: /1\/1 ready/,
    lines: [
      /^fault: delay create/,
      /^a fault delayed the request of replicaset-controller/,
      /^replicaset-controller created Pod/,
    ],
  },
  'a pod that requests too much, after a fault that a retry overcame': {
    script(c) {
      c.faults.inject({ kind: 'fail-request', resource: 'deploy', subresource: 'status', times: 1 })
      return askAbout('deploy/web', web({ container: 'resources: { requests: { cpu: 64 } },' }))(c)
    },
    question: /not ready/,
    lines: [/Insufficient cpu/],
    never: /fault rejected/,
  },
  'a LoadBalancer without a cloud': {
    script: askAbout('service/web', web() + service().replace('spec: {', 'spec: { type: LoadBalancer,')),
    question: /no external address\?$/,
    lines: [/no controller provides a load balancer/],
  },
  'a missing image, after a scale-up and a crash of the kubelets': {
    script: after(
      web(),
      (c) => {
        c.kubectl.setImage('deployment/web', { web: 'missing:1' })
        c.run('5s')
        c.kubectl.scale('deployment/web', 5)
        c.run('5s')
        for (const node of ['node-1', 'node-2']) c.faults.crash(`kubelet/${node}`)
      },
      'deployment/web',
    ),
    question: /not ready/,
    lines: [/^kubectl set image/, /could not pull/],
    never: /crash/,
  },
  'a key that was removed from a ConfigMap': {
    script: after(
      object('v1', 'ConfigMap', 'name: env', 'data: { a: b }') +
        web({ container: 'env: [{ name: A, valueFrom: { configMapKeyRef: { name: env, key: a } } }],' }),
      (c) => [c.kubectl.patch('cm/env', { data: { a: null, c: 'd' } }), c.kubectl.scale('deployment/web', 2)],
      'deployment/web',
    ),
    question: /1\/2 available/,
    lines: [/^kubectl removed data\.a from ConfigMap default\/env, and added data\.c$/, /couldn't find key a/],
  },
  'a pod that fits nowhere, beside a cordon and a stopped scheduler': {
    script(c) {
      c.kubectl.cordon('node-2')
      return after(web({ pod: 'nodeSelector: { disk: ssd },' }), () => c.faults.stop('kube-scheduler/cp-1'))(c)
    },
    question: /Pending\?$/,
    lines: [/disk=ssd/],
    never: /cordon|stopped/,
  },
  'a missing image, beside a stopped controller manager': {
    script: after(
      web().replace('nginx', 'missing'),
      (c) => c.faults.stop('kube-controller-manager/cp-1'),
      'deploy/web',
    ),
    question: /not ready/,
    lines: [/could not pull/],
    never: /stopped/,
  },
  'a controller manager that is restarting': {
    script: after(
      web(),
      (c) => [c.faults.crash('kube-controller-manager/cp-1'), c.kubectl.scale('deploy/web', 2)],
      'deploy/web',
      5_000,
    ),
    question: /1\/2 available/,
    lines: [/^kube-controller-manager on cp-1 crashed$/, /cannot act on the Deployment/],
  },
  'a pod that its kubelet evicted': {
    script: after(web(), (c) => c.faults.inject({ kind: 'consume-memory', host: nodeOf(c), quantity: '500Gi' })),
    question: /Completed\?$/,
    lines: [/^fault: consume/, /it was evicted: The node was low on resource: memory/],
  },
  minReadySeconds: {
    script: askAbout('deploy/web', web().replace('replicas:', 'minReadySeconds: 500\n  replicas:')),
    question: /0\/1 available/,
    lines: [/minReadySeconds: 500$/],
  },
  'a StatefulSet that waits for a broken pod of its previous revision': {
    script: after(
      web().replace('Deployment', 'StatefulSet').replace('nginx', 'missing'),
      (c) => c.kubectl.setImage('sts/web', { web: 'nginx:2' }),
      'sts/web',
    ),
    question: /not ready/,
    lines: [/^kubectl set image/, /has an earlier template/],
  },
  'a StatefulSet that updates on deletion': {
    script: after(
      web()
        .replace('Deployment', 'StatefulSet')
        .replace('replicas:', 'updateStrategy: { type: OnDelete }\n  replicas:'),
      (c) => c.kubectl.setImage('sts/web', { web: 'nginx:2' }),
      'sts/web',
    ),
    question: /not rolled out\?$/,
    lines: [/^kubectl set image/, /OnDelete/],
  },
  'a DaemonSet that matches no node': {
    script: askAbout(
      'ds/web',
      web({ pod: 'nodeSelector: { gpu: a },' }).replace('Deployment', 'DaemonSet').replace('replicas: 1', ''),
    ),
    question: /no pods\?$/,
    lines: [/no node matches/],
  },
  'a CronJob that forbids concurrent runs': {
    script: after(
      object(
        'batch/v1',
        'CronJob',
        'name: slow',
        `spec: { schedule: '* * * * *', concurrencyPolicy: Forbid,
        jobTemplate: { spec: { template: { spec: { restartPolicy: Never, containers: [{ name: c, image: c, command: [sleep, '999'] }] } } } } }`,
      ),
      () => undefined,
      'cronjob/slow',
      120_000,
    ),
    question: /skip runs\?$/,
    lines: [/created Job/, /is still active/, /concurrency policy is Forbid/],
  },
  'a Service whose pods are over quota': {
    script: (c) =>
      askAbout(
        'svc/web',
        web() + service(),
      )(deploy(c, object('v1', 'ResourceQuota', 'name: none', 'spec: { hard: { pods: 0 } }'))),
    question: /no ready endpoints\?$/,
    lines: [/exceeded quota: none/],
    never: /selector/,
  },
  'a finalizer': {
    script: after(
      object('v1', 'ConfigMap', 'name: kept, finalizers: [example.com/backup]'),
      remove('cm/kept'),
      'cm/kept',
    ),
    question: /deleted\?$/,
    lines: [/^kubectl delete/, /still Terminating: it waits for the finalizer example.com\/backup/],
  },
  'a namespace that holds an object with a finalizer': {
    script: after(
      object('v1', 'Namespace', 'name: shop') +
        object('v1', 'ConfigMap', 'name: kept, namespace: shop, finalizers: [example.com/backup]'),
      remove('namespace/shop'),
      'namespace/shop',
    ),
    question: /deleted\?$/,
    lines: [/^kubectl delete/, /it contains ConfigMap shop\/kept/, /finalizer example.com\/backup/],
  },
  'a claim in use': {
    script: after(VOLUME + claim('') + web({ pod: USES_CLAIM }), remove('pvc/data'), 'pvc/data'),
    question: /deleted\?$/,
    lines: [/^kubectl delete/, /still Terminating: it is in use by Pod default\/web-/],
  },
  'a Service with a misspelled selector': {
    script: askAbout('service/web', web() + service('wbe')),
    question: /no ready endpoints\?$/,
    lines: [/^kubectl apply/, /selector app=wbe of the Service matches no pod; the nearest labels are app=web$/],
  },
  'a Service with a misspelled port': {
    script: askAbout('service/web', web() + service('web', 'htpp')),
    question: /not reach its pods\?$/,
    lines: [/port named htpp.*the nearest is http$/],
  },
  'a Service with unready pods': {
    script: askAbout('service/web', web({ pod: 'nodeSelector: { disk: ssd },' }) + service()),
    question: /no ready endpoints\?$/,
    lines: [/none of the pods that the Service selects is ready/, /disk=ssd/],
  },
  'a Service whose Deployment was scaled to zero': {
    script: after(web() + service(), (c) => c.kubectl.scale('deployment/web', 0), 'service/web'),
    question: /no ready endpoints\?$/,
    lines: [/^kubectl scale .*--replicas=0/, /deleted Pod/, /0 ready endpoints/],
  },
  'an autoscaler': {
    script: after(web(), (c) => c.apply(AUTOSCALER), 'deployment/web'),
    question: /2\/2 ready/,
    lines: [
      /^horizontal-pod-autoscaler.* scaled the Deployment from 1 to 2: Current number of replicas below Spec.MinReplicas$/,
    ],
  },
  'a stopped scheduler': {
    script(c) {
      c.faults.stop('kube-scheduler/cp-1')
      return askAbout('deployment/web', web())(c)
    },
    question: /not ready/,
    lines: [/^kube-scheduler on cp-1 was stopped$/, /has not tried to schedule it/],
  },
  'a paused controller manager': {
    script: after(
      web(),
      (c) => [c.faults.pause('kube-controller-manager/cp-1'), c.kubectl.scale('deploy/web', 2)],
      'deploy/web',
    ),
    question: /1\/2 available/,
    lines: [
      /^kube-controller-manager on cp-1 was paused$/,
      /scaled the Deployment from 1 to 2/,
      /cannot act on the Deployment/,
    ],
  },
  'a stopped kubelet': {
    script: after(web(), (c) => c.faults.stop('kubelet/node-1'), 'kubelet/node-1'),
    question: /^Why is kubelet\/node-1 not running\?$/,
    lines: [/^kubelet on node-1 was stopped$/],
  },
}
