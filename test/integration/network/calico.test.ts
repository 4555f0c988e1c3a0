import { describe, expect, test } from 'vitest'
import type { Cluster } from '#runtime/cluster/cluster'
import { createCluster } from '#runtime/cluster/create'
import type { RequestOptions } from '#runtime/cluster/traffic/traffic'
import { namespaces, pods } from '#test/support/network-policies'
import { applyInShop, deployShop, findShopPod, IN_SHOP } from './shop.ts'

const findFailedHop = (cluster: Cluster, url = 'http://api', from: RequestOptions['from'] = 'deployment/web') =>
  cluster.request(url, { ...IN_SHOP, from }).failure?.hop
const deploy = () => deployShop({ cni: 'calico' })

describe.each(['kindnet', 'calico'] as const)('NetworkPolicy with %s', (cni) => {
  test.each([
    [{}, true],
    [{ from: [pods('web')] }, true],
    [{ from: [pods('cart')] }, false],
    [{ from: [namespaces('shop')] }, true],
    [{ from: [{ namespaceSelector: {} }] }, true],
    [{ from: [namespaces('default'), pods('web')] }, true],
    [{ from: [{ ...namespaces('default'), ...pods('web') }] }, false],
    [{ from: [{ ipBlock: { cidr: '10.0.0.0/8' } }] }, true],
    [{ from: [{ ipBlock: { cidr: '10.42.0.0/16' } }] }, true],
    [{ from: [{ ipBlock: { cidr: '11.0.0.0/8' } }] }, false],
    [{ from: [{ ipBlock: { cidr: '10.0.0.0/8', except: ['10.244.0.0/16'] } }] }, false],
    [{ ports: [{ port: 8080 }] }, true],
    [{ ports: [{ port: 80 }] }, false],
    [{ ports: [{ port: 'http' }] }, true],
    [{ ports: [{ port: 'redis' }] }, false],
    [{ ports: [{ protocol: 'TCP' }] }, true],
    [{ ports: [{ protocol: 'UDP', port: 8080 }] }, false],
    [{ ports: [{ port: 8000, endPort: 8080 }] }, true],
    [{ ports: [{ port: 8000, endPort: 8079 }] }, false],
    [{ from: [pods('cart')], ports: [{ port: 8080 }] }, false],
  ])('beside a default denial, the ingress rule %j lets web reach api: %s', (rule, isAllowed) => {
    const cluster = deployShop({ cni })
    applyInShop(cluster, 'NetworkPolicy', 'deny', { podSelector: {} })
    applyInShop(cluster, 'NetworkPolicy', 'api', { ...pods('api'), ingress: [rule] })
    expect(findFailedHop(cluster)).toBe(isAllowed ? undefined : 'network-policy')
  })

  test.each([{}, { systemPods: true }])('an egress policy must allow DNS (%j)', (options) => {
    const cluster = deployShop({ cni, ...options })
    const toApi = { to: [pods('api')] }
    applyInShop(cluster, 'NetworkPolicy', 'web', { ...pods('web'), egress: [toApi] })
    expect(cluster.request('http://api', { ...IN_SHOP, from: 'deployment/web' }).failure?.reason).toContain(
      'no egress rule of NetworkPolicy shop/web allows 53/UDP',
    )
    const dns = { ...namespaces('kube-system'), podSelector: { matchLabels: { 'k8s-app': 'kube-dns' } } }
    applyInShop(cluster, 'NetworkPolicy', 'web', {
      ...pods('web'),
      egress: [toApi, { to: [dns], ports: [{ port: 'dns', protocol: 'UDP' }] }],
    })
    expect(findFailedHop(cluster)).toBeUndefined()
    expect(findFailedHop(cluster, 'tcp://cart:6379')).toBe('network-policy')
  })

  test.each([
    ['shop', 'Succeeded'],
    ['default', 'Failed'],
  ])('the first request of a new pod in %s has %s', (namespace, phase) => {
    const cluster = deployShop({ cni })
    applyInShop(cluster, 'NetworkPolicy', 'api', { ...pods('api'), ingress: [{ from: [pods('once')] }] })
    const containers = [{ name: 'nc', image: 'busybox', command: ['nc', '-z', '-w1', 'api.shop', '80'] }]
    cluster.apply(
      JSON.stringify({
        apiVersion: 'v1',
        kind: 'Pod',
        metadata: { name: 'once', namespace, labels: { app: 'once' } },
        spec: { containers, restartPolicy: 'Never' },
      }),
    )
    cluster.run('20s')
    expect(cluster.pod('once', { namespace }).object?.status?.phase).toBe(phase)
  })

  test("a denial spares established connections and the pod's own node", () => {
    const cluster = deployShop({ cni })
    const open = cluster.traffic('http://api', { ...IN_SHOP, from: 'deployment/web', keepAlive: true })
    cluster.run('1s')
    applyInShop(cluster, 'NetworkPolicy', 'deny', { podSelector: {} })
    const { node, otherNode } = findShopPod(cluster, 'cart')
    expect(findFailedHop(cluster)).toBe('network-policy')
    expect(findFailedHop(cluster, 'tcp://cart:6379', `node/${otherNode}`)).toBe('network-policy')
    expect(findFailedHop(cluster, 'tcp://cart:6379', `node/${node}`)).toBeUndefined()
    expect(open.failed).toBe(0)
  })

  test('an ipBlock does not see the client behind a node port on another node', () => {
    const cluster = deployShop({ cni })
    applyInShop(cluster, 'Service', 'exposed', {
      type: 'NodePort',
      selector: { app: 'cart' },
      ports: [{ port: 6379, nodePort: 30_001 }],
    })
    applyInShop(cluster, 'NetworkPolicy', 'cart', {
      ...pods('cart'),
      ingress: [{ from: [{ ipBlock: { cidr: '198.51.100.0/24' } }] }],
    })
    const { node, otherNode } = findShopPod(cluster, 'cart')
    expect(findFailedHop(cluster, `tcp://${node}:30001`, 'outside')).toBeUndefined()
    expect(findFailedHop(cluster, `tcp://${otherNode}:30001`, 'outside')).toBe('network-policy')
  })
})

test.each([
  ['flannel', true],
  ['kindnet', false],
  ['calico', false],
] as const)('%s ignores policies and reports that: %s', (cni, isIgnored) => {
  const cluster = deployShop({ cni })
  applyInShop(cluster, 'NetworkPolicy', 'deny', { podSelector: {} })
  expect(findFailedHop(cluster) === undefined).toBe(isIgnored)
  expect(cluster.assumptions.some(({ feature }) => feature === 'network-policy')).toBe(isIgnored)
})

test('peers keep the routes of a stopped calico-node for two minutes, and learn them again', () => {
  const cluster = deploy()
  const { node, otherNode } = findShopPod(cluster, 'cart')
  const after = (ms: number) => {
    cluster.run(ms)
    return findFailedHop(cluster, 'tcp://cart:6379', `node/${otherNode}`)
  }
  cluster.faults.stop(`calico-node/${node}`)
  expect([after(115_000), after(10_000)]).toEqual([undefined, 'route'])
  cluster.faults.start(`calico-node/${node}`)
  expect(after(10_000)).toBeUndefined()
})

test('pods are reachable after their node reboots', () => {
  const cluster = deploy()
  const { node, otherNode } = findShopPod(cluster, 'cart')
  cluster.faults.powerOff(node)
  cluster.run('10s')
  cluster.faults.powerOn(node)
  cluster.run('90s')
  expect(findFailedHop(cluster, 'tcp://cart:6379', `node/${otherNode}`)).toBeUndefined()
})

test('a full node claims a second block, a new node learns both, and a removed node releases its own', () => {
  const cluster = createCluster({ cni: 'calico', nodes: 1 })
  cluster.apply(
    Array.from({ length: 66 }, (_, i) => ({
      apiVersion: 'v1',
      kind: 'Pod',
      metadata: { name: `web-${i}` },
      spec: { containers: [{ name: 'web', image: 'nginx:1.27' }] },
    })),
  )
  cluster.waitForReady({ stableFor: 0 })
  expect(cluster.get('ipamblocks')).toHaveLength(2)
  expect(JSON.stringify(cluster.get('events'))).not.toContain('FailedCreatePodSandBox')
  const added = cluster.addNode()
  cluster.run('20s')
  for (const { metadata, status } of cluster.get('pods'))
    expect(cluster.request(`http://${status?.podIP}`, { from: `node/${added}` }).server).toBe(
      `default/pod/${metadata.name}`,
    )
  cluster.removeNode(added)
  cluster.run('1m')
  expect(cluster.get('ipamblocks')).toHaveLength(2)
  expect(cluster.system.peek(`bgp-session/node-1/${added}`)).toBeUndefined()
})
