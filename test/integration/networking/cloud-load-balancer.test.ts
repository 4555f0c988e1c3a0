import { describe, expect, test } from 'vitest'
import { APPLICATION_LOAD_BALANCER_ADDRESS, APPLICATION_LOAD_BALANCER_IP } from '#protocol/router'
import type { ClusterOptions } from '#runtime/cluster-state/options/options'
import { drawSequence, recordTrace } from '#runtime/public-api/diagrams'
import { type Cluster, createCluster } from '#runtime/public-api/index'
import { block, ingressPolicy, namespaces } from '#test/support/network-policies'
import { sampleRows, takeTurns } from '#test/support/soak'

const URL = 'http://shop.example.com/'
const OTHER_NODES = ['node-2', 'node-3']
const PROXY = 'deployment/ingress-nginx-controller -n ingress-nginx'

/** The application runs only on node-1. */
const APPLICATION = `
apiVersion: v1
kind: Pod
metadata: { name: web, labels: { app: web } }
spec: { nodeName: node-1, containers: [{ name: web, image: nginx }] }
---
apiVersion: v1
kind: Service
metadata: { name: web }
spec: { type: NodePort, selector: { app: web }, ports: [{ port: 80 }] }
`
const ingress = (annotations: Record<string, string>) => ({
  apiVersion: 'networking.k8s.io/v1',
  kind: 'Ingress',
  metadata: { name: 'shop', annotations },
  spec: {
    rules: [
      {
        host: 'shop.example.com',
        http: {
          paths: [{ path: '/', pathType: 'Exact', backend: { service: { name: 'web', port: { number: 80 } } } }],
        },
      },
    ],
  },
})
const ALB = [ingress({ 'kubernetes.io/ingress.class': 'alb', 'alb.ingress.kubernetes.io/target-type': 'ip' })]
const NGINX = [ingress({ 'kubernetes.io/ingress.class': 'nginx' })]
const GKE_GATEWAY = [
  {
    apiVersion: 'gateway.networking.k8s.io/v1',
    kind: 'Gateway',
    metadata: { name: 'edge' },
    spec: { gatewayClassName: 'gke-l7-gxlb', listeners: [{ name: 'http', port: 80, protocol: 'HTTP' }] },
  },
  {
    apiVersion: 'gateway.networking.k8s.io/v1',
    kind: 'HTTPRoute',
    metadata: { name: 'shop' },
    spec: {
      parentRefs: [{ name: 'edge' }],
      hostnames: ['shop.example.com'],
      rules: [{ backendRefs: [{ name: 'web', port: 80 }] }],
    },
  },
]

function deploy(routes: object[], options: ClusterOptions = {}): Cluster {
  const cluster = createCluster({ nodes: 3, ingress: true, ...options })
  cluster.apply(APPLICATION)
  cluster.apply(routes)
  cluster.run('45s')
  return cluster
}
function deployOnce(routes: object[], options?: ClusterOptions): (seed?: number) => Cluster {
  const deployed: Cluster[] = []
  return (seed = 1) => (deployed[seed] ??= deploy(routes, { ...options, seed })).fork()
}
const forkAlb = deployOnce(ALB)
const forkGke = deployOnce(GKE_GATEWAY, { cloud: 'gcp' })
const forkNginx = deployOnce(NGINX)

/** Returns the reasons for which requests have failed. The short timeout also fails a request that needs a retry. */
function sendDuring(cluster: Cluster, disturb: () => unknown) {
  const traffic = cluster.traffic(URL, { perSecond: 4, timeout: '1s' })
  cluster.run('1s')
  disturb()
  cluster.run('15s')
  traffic.stop()
  cluster.run('2s')
  expect(traffic.sent).toBeGreaterThan(50)
  return traffic.outages.map(({ reason }) => reason)
}

const LOSSES: [string, (cluster: Cluster, node: string) => unknown][] = [
  ['loses power', (c, node) => c.faults.powerOff(node)],
  ['is cut off', (c, node) => c.faults.partition(node, '*')],
  ['is drained', (c, node) => c.kubectl(`drain ${node} --ignore-daemonsets`)],
]

describe.each([
  ['an ALB', 0, forkAlb],
  ['an ALB on AWS, with Calico', 1, deployOnce(ALB, { cloud: 'aws', cni: 'calico' })],
  ['a GKE Gateway on GCP', 2, forkGke],
])('behind %s', (_, turn, fork) => {
  test.each(takeTurns(LOSSES, turn))('no request fails when a node without the application %s', (_, lose) => {
    for (const seed of sampleRows([1, 2, 3, 4, 5], 2))
      for (const node of OTHER_NODES) {
        const cluster = fork(seed)
        expect(
          sendDuring(cluster, () => lose(cluster, node)),
          `${node}, seed ${seed}`,
        ).toEqual([])
      }
  })
  test('no request fails without the pods of ingress-nginx', () => {
    const cluster = fork()
    expect(sendDuring(cluster, () => cluster.kubectl(`scale ${PROXY} --replicas=0`))).toEqual([])
  })
})

test("the loss of the application's own node fails requests, and is named", () => {
  const cluster = forkAlb()
  cluster.faults.powerOff('node-1')
  expect(cluster.request(URL, { timeout: '20s' })).toMatchObject({
    status: 504,
    failure: { object: 'Node/node-1', reason: expect.stringContaining('node-1 is unreachable from the load balancer') },
  })
})

test.each(OTHER_NODES)('behind an ALB with instance targets, the loss of %s fails requests', (node) => {
  const cluster = forkAlb()
  cluster.kubectl('annotate ingress shop alb.ingress.kubernetes.io/target-type=instance --overwrite')
  cluster.run('1s')
  expect(sendDuring(cluster, () => undefined)).toEqual([])
  expect(sendDuring(cluster, () => cluster.faults.powerOff(node))).toContainEqual(expect.stringContaining(node))
})

test('traffic that is older than its route reaches the load balancer through a pod of ingress-nginx', () => {
  const cluster = forkNginx()
  const traffic = cluster.traffic(URL)
  cluster.apply([...ALB, ingressPolicy({ from: [namespaces('ingress-nginx')] })])
  cluster.run('3s')
  expect(traffic.outages.at(-1)?.reason).toContain("from the cloud's load balancer")
})

test.each([false, true])('such traffic then no longer depends on those pods, with keepAlive: %s', (keepAlive) => {
  const cluster = forkNginx()
  const traffic = cluster.traffic(URL, { keepAlive })
  cluster.run('1s')
  cluster.apply(ALB)
  cluster.run('3s')
  for (const node of OTHER_NODES) cluster.faults.powerOff(node)
  cluster.kubectl(`scale ${PROXY} --replicas=0`)
  cluster.run('20s')
  expect(traffic.outages).toEqual([])
  expect(traffic.succeeded).toBeGreaterThan(200)
})

test('a route that is applied while no pod of ingress-nginx runs is served', () => {
  const cluster = forkNginx()
  cluster.kubectl(`scale ${PROXY} --replicas=0`)
  cluster.run('20s')
  cluster.apply(GKE_GATEWAY)
  cluster.kubectl('delete ingress shop')
  expect(cluster.request(URL).status).toBe(200)
})

test('a route of ingress-nginx starts no load balancer, and depends on the pods', () => {
  const cluster = forkNginx()
  expect(sendDuring(cluster, () => cluster.kubectl(`scale ${PROXY} --replicas=0`))).not.toEqual([])
  expect(cluster.system.peek(APPLICATION_LOAD_BALANCER_ADDRESS)).toBeUndefined()
})

test('the load balancer has the address in the status, and answers for every path of its hosts', () => {
  const cluster = forkAlb()
  const ip = APPLICATION_LOAD_BALANCER_IP
  expect(cluster.get('ingress', 'shop')?.status?.loadBalancer?.ingress).toEqual([{ ip }])
  for (const node of OTHER_NODES) cluster.faults.powerOff(node)
  for (const from of ['outside', 'pod/web'])
    expect(cluster.request(`http://${ip}/`, { from, host: 'shop.example.com' }).server).toBe('default/pod/web')
  expect(cluster.request(`${URL}missing`)).toMatchObject({ status: 404, ip })
})

test.each([
  ["the VPC's subnets", block('10.0.0.0/20'), 200],
  ["Google's front ends", block('35.191.0.0/16'), 200],
  ['the namespace of ingress-nginx', namespaces('ingress-nginx'), 504],
  ["the namespace of the load balancer's controller", namespaces('kube-system'), 504],
  ['every namespace', { namespaceSelector: {} }, 504],
])('behind a NetworkPolicy that admits %s, a request gets the status $2', (_, peer, status) => {
  const cluster = forkAlb()
  cluster.apply([ingressPolicy({ from: [peer] })])
  cluster.run('2s')
  const result = cluster.request(URL, { timeout: '20s' })
  expect(result.status).toBe(status)
  if (status === 504) expect(result.failure?.reason).toContain("from the cloud's load balancer")
})

test.each([
  ['an ALB', 504, forkAlb],
  ['GKE', 200, forkGke],
])('a policy that admits only public addresses gives a request through %s the status %i', (_, status, fork) => {
  const cluster = fork()
  cluster.apply([ingressPolicy({ from: [block('0.0.0.0/0', '10.0.0.0/8', '172.16.0.0/12', '192.168.0.0/16')] })])
  cluster.run('2s')
  expect(cluster.request(URL, { timeout: '40s' }).status).toBe(status)
})

test('hops and sequences show the load balancer', { tags: 'update' }, () => {
  const cluster = forkAlb()
  let hops: string[] = []
  const trace = recordTrace(cluster, () => {
    hops = cluster.request(URL).hops.map(({ hop, detail }) => `${hop}: ${detail}`)
  })
  expect(hops).toMatchInlineSnapshot(`
    [
      "load-balancer: 198.18.0.2:80, outside the cluster",
      "ingress: Ingress default/shop → Service web:80",
      "route: load balancer → node-1",
      "container: default/web (web)",
    ]
  `)
  const sequence = drawSequence(trace, { format: 'mermaid' })
  expect(sequence).toContain('application-load-balancer')
  expect(sequence).not.toContain('ingress-nginx')
})
