/** What the addresses of a node serve to which client: host ports and node ports. */
import { beforeAll, describe, expect, test } from 'vitest'
import { type Cluster, type ClusterOptions, createCluster } from '#runtime/public-api/index'

const createPod = (name: string, spec: string, ports = '') =>
  `{apiVersion: v1, kind: Pod, metadata: {name: ${name}, labels: {app: ${name}}}, spec: {${spec}, containers: [{name: main, image: nginx, ports: [${ports}]}]}}`
const createService = (name: string, spec: string) =>
  `{apiVersion: v1, kind: Service, metadata: {name: ${name}}, spec: {selector: {app: web}, ${spec}}}`
const getNodeIp = (cluster: Cluster, node: string) => cluster.get('nodes', node)?.status?.addresses?.[0]?.address

describe('a host port', () => {
  let base: Cluster
  beforeAll(() => {
    base = createCluster({ nodes: 2 })
    const nodeIp = getNodeIp(base, 'node-1')
    const mappings = {
      loopback: 'hostPort: 8080, hostIP: 127.0.0.1',
      'other-loopback': 'hostPort: 8080, hostIP: 127.0.0.2',
      datagrams: `hostPort: 8080, hostIP: ${nodeIp}, protocol: UDP`,
      primary: `hostPort: 8080, hostIP: ${nodeIp}`,
      private: 'hostPort: 8081, hostIP: 127.0.0.1',
      public: `hostPort: 8082, hostIP: ${nodeIp}`,
      wildcard: 'hostPort: 8083, hostIP: 0.0.0.0',
      foreign: `hostPort: 8084, hostIP: ${getNodeIp(base, 'node-2')}`,
      ipv6: 'hostPort: 8085, hostIP: "::"',
    }
    for (const [name, mapping] of Object.entries(mappings))
      base.apply(createPod(name, 'nodeName: node-1', `{containerPort: 80, ${mapping}}`))
    base.waitForReady()
  })

  test.each([
    ['127.0.0.1:8080', 'node/node-1', 'loopback'],
    ['127.0.0.2:8080', 'node/node-1', 'other-loopback'],
    ['NODE:8080', 'node/node-1', 'primary'],
    ['NODE:8080', 'outside', 'primary'],
    ['localhost:8081', 'node/node-1', 'private'],
    ['NODE:8081', 'node/node-1', 'refused'],
    ['NODE:8081', 'outside', 'refused'],
    ['127.0.0.1:8081', 'pod/public', 'refused'],
    ['127.0.0.1:8082', 'node/node-1', 'refused'],
    ['127.0.0.1:8083', 'node/node-1', 'wildcard'],
    ['NODE:8083', 'node/node-2', 'wildcard'],
    ['NODE:8084', 'outside', 'refused'],
    ['NODE:8085', 'outside', 'refused'],
  ] as const)('%s from %s: %s', (url, from, expected) => {
    const { pod, failure } = base.fork().request(url.replace('NODE', `${getNodeIp(base, 'node-1')}`), { from })
    expect(pod ?? failure?.error).toBe(expected)
  })
})

test.each<[ClusterOptions, servesLoopback: boolean]>([
  [{ proxyMode: 'iptables', cni: 'kindnet' }, true],
  [{ proxyMode: 'ipvs', cni: 'flannel' }, false],
  [{ proxyMode: 'nftables', cni: 'calico' }, false],
])('a pod is an external client of the Local node port of another node, with %j', (options, servesLoopback) => {
  const cluster = createCluster({ nodes: 2, ...options })
  const local = 'externalTrafficPolicy: Local, externalIPs: [192.0.2.50], ports: [{port: 80, nodePort: 30080}]'
  cluster.apply(createService('local', `type: NodePort, ${local}`))
  cluster.apply(createService('everywhere', 'type: NodePort, ports: [{port: 80, nodePort: 30081}]'))
  for (const [name, node] of Object.entries({ web: 'node-1', near: 'node-1', far: 'node-2' }))
    cluster.apply(createPod(name, `nodeName: ${node}`))
  cluster.waitForReady()
  cluster.run('5s')
  const [withEndpoint, without] = [getNodeIp(cluster, 'node-1'), getNodeIp(cluster, 'node-2')]
  const reaches = (url: string, from: `${'pod' | 'node'}/${string}`) => cluster.request(url, { from }).pod === 'web'

  expect(reaches(`${without}:30080`, 'pod/near')).toBe(false)
  expect(reaches(`${without}:30081`, 'pod/near')).toBe(true)
  expect(reaches(`${withEndpoint}:30080`, 'pod/far')).toBe(true)
  // The pod's own node translates these two addresses before it would masquerade the packet.
  expect(reaches(`${without}:30080`, 'pod/far')).toBe(true)
  expect(reaches('192.0.2.50:80', 'pod/far')).toBe(true)
  expect(reaches('127.0.0.1:30081', 'node/node-2')).toBe(servesLoopback)
})
