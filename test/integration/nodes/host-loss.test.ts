/** What survives the loss of any one host on a kubeadm cluster also survives it here. */
import { beforeAll, describe, expect, test } from 'vitest'
import { type Cluster, type ClusterOptions, createCluster } from '#runtime/public-api/index'
import { IS_SOAK, sampleRows } from '#test/support/soak'

const API_SERVICE = 'tcp://10.96.0.1:443'
const API_SERVERS = { 'cp-1': '192.168.0.10', 'cp-2': '192.168.0.11', 'cp-3': '192.168.0.12' }
const APPLICATION = `
apiVersion: apps/v1
kind: Deployment
metadata: {name: web}
spec:
  replicas: 2
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec: {containers: [{name: web, image: nginx, ports: [{containerPort: 80}]}]}
---
apiVersion: v1
kind: Service
metadata: {name: web}
spec: {selector: {app: web}, ports: [{port: 80}]}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: web}
spec:
  rules:
    - host: web.example.com
      http: {paths: [{path: /, pathType: Prefix, backend: {service: {name: web, port: {number: 80}}}}]}`
const CLIENT = `
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: client}
roleRef: {kind: ClusterRole, name: view}
subjects: [{kind: ServiceAccount, name: default, namespace: default}]
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: data}
spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
---
apiVersion: v1
kind: Pod
metadata: {name: client}
spec:
  volumes: [{name: data, persistentVolumeClaim: {claimName: data}}]
  containers:
    - name: client
      image: bitnami/kubectl
      volumeMounts: [{name: data, mountPath: /data}]
      command: [sh, -ec]
      args:
        - |
          token=$(cat /var/run/secrets/kubernetes.io/serviceaccount/token)
          while sleep 2; do
            curl -fsk -o /dev/null -H "Authorization: Bearer $token" https://kubernetes.default.svc/api/v1/namespaces/default/pods
            kubectl get pod client -o name
          done`
const DENY_ALL = `
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: deny}
spec: {podSelector: {matchLabels: {app: web}}}`

function expectEndpointsWithout(cluster: Cluster, lost?: string): void {
  const ips = Object.entries(API_SERVERS).flatMap(([host, ip]) => (host === lost ? [] : ip))
  expect(cluster.get('endpoints', 'kubernetes')).toMatchObject({
    subsets: [{ addresses: ips.map((ip) => ({ ip })) }],
  })
  expect(cluster.get('endpointslices', 'kubernetes')).toMatchObject({
    endpoints: ips.map((ip) => ({ addresses: [ip] })),
  })
}

function expectAllToWork(cluster: Cluster): void {
  cluster.apply(CLIENT)
  const traffic = [
    cluster.traffic(API_SERVICE, { perSecond: 1 }),
    cluster.traffic('http://web', { perSecond: 1 }),
    cluster.traffic('http://web.example.com', { from: 'outside', perSecond: 1 }),
  ]
  cluster.run('25s')
  expect(traffic.map(({ failed }) => failed)).toEqual([0, 0, 0])
  expect(cluster.logs('client')).toContain('pod/client')
  expect(cluster.searchLogs({ pod: 'client' })).not.toEqual([])
  expect(cluster.kubectl.attempt('top pods').stdout).toContain('web-')
  cluster.apply(DENY_ALL)
  cluster.run('2s')
  expect(cluster.request('http://web', { from: 'pod/client' }).failure?.hop).toBe('network-policy')
}

const ADDONS = { controlPlanes: 3, nodes: 3, ingress: true, metricsServer: true, logging: true }
const LAYOUTS: ClusterOptions[] = [{ systemPods: true, cloud: 'aws', cni: 'calico' }, {}, { systemPods: true }]

describe.each(IS_SOAK ? LAYOUTS : LAYOUTS.slice(0, 1))('with every add-on and %j', (layout) => {
  let original: Cluster
  beforeAll(() => {
    original = createCluster({ ...ADDONS, ...layout })
    original.apply(APPLICATION)
    original.waitForReady()
  })

  test.each(sampleRows([...Object.keys(API_SERVERS), 'node-1', 'node-2', 'node-3'], 3))(
    'all works without %s',
    (host) => {
      const cluster = original.fork()
      cluster.faults.powerOff(host)
      cluster.run('2m')
      expectEndpointsWithout(cluster, host)
      expectAllToWork(cluster)
    },
  )

  test('all works after the removal of cp-1', () => {
    const cluster = original.fork()
    cluster.removeNode('cp-1')
    expectEndpointsWithout(cluster, 'cp-1')
    cluster.run('1m')
    expectAllToWork(cluster)
  })
})

describe('the kubernetes Service', () => {
  test.each([false, true])('fails with its only server (systemPods: %s)', (systemPods) => {
    const connectAfter = (inject: (cluster: Cluster) => unknown) => {
      const cluster = createCluster({ nodes: 1, systemPods })
      cluster.kubectl('run client --image=nginx')
      cluster.waitForReady()
      inject(cluster)
      cluster.run('1s')
      return cluster.request(API_SERVICE, { from: 'pod/client' }).failure?.error
    }
    expect(connectAfter(() => undefined)).toBeUndefined()
    expect(connectAfter(({ faults }) => faults.stop('kube-apiserver/cp-1'))).toBe('refused')
    expect(connectAfter(({ faults }) => faults.powerOff('cp-1'))).toBe('timeout')
    expect(connectAfter(({ faults }) => faults.partition('node-1', 'cp-1'))).toBe('timeout')
  })

  test('loses a stopped server after idle time, and regains it', () => {
    const cluster = createCluster({ nodes: 1, controlPlanes: 3 })
    expectEndpointsWithout(cluster)
    cluster.run('1h')
    cluster.faults.inject({ kind: 'stop', process: 'kube-apiserver/cp-2', duration: '40s' })
    cluster.run('9s')
    expectEndpointsWithout(cluster)
    cluster.run('22s')
    expectEndpointsWithout(cluster, 'cp-2')
    cluster.run('12s')
    expectEndpointsWithout(cluster)
  })

  test.each(Object.keys(API_SERVERS))('withdraws %s at its removal', (host) => {
    const cluster = createCluster({ nodes: 1, controlPlanes: 3 })
    cluster.removeNode(host)
    expectEndpointsWithout(cluster, host)
  })

  test("serves a script without the control plane's load balancer", () => {
    const cluster = createCluster({ nodes: 1, controlPlanes: 3, logging: true })
    cluster.apply(CLIENT)
    cluster.waitForReady()
    cluster.faults.powerOff('lb')
    cluster.run('20s')
    expect(cluster.searchLogs({ pod: 'client', contains: 'pod/client', since: '10s' })).not.toEqual([])
  })
})

test.each([
  ['ingress', 'kubernetes.io/hostname', { ingress: true }],
  ['ingress', 'topology.kubernetes.io/zone', { ingress: true, nodes: 6, zones: 2 }],
  ['coredns', 'kubernetes.io/hostname', { ingress: true, systemPods: true }],
])('the pods of %s differ in %s', (name, label, options) => {
  const cluster = createCluster(options)
  const pods = ['ingress-nginx', 'kube-system'].flatMap((namespace) => cluster.get('pods', { namespace }))
  const nodes = pods.filter(({ metadata }) => metadata.name.startsWith(name)).map(({ spec }) => spec.nodeName ?? '')
  expect(new Set(nodes.map((node) => cluster.node(node).object?.metadata.labels?.[label])).size).toBe(2)
})
