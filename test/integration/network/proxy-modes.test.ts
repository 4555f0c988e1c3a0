import { describe, expect, test } from 'vitest'
import type { Cluster } from '#runtime/cluster/cluster'
import { createCluster } from '#runtime/cluster/create'
import type { TrafficOptions } from '#runtime/cluster/traffic/traffic'
import { takeTurns } from '#test/support/soak'
import { applyInShop, deployShop, findShopPod, IN_SHOP } from './shop.ts'

function countByServer(cluster: Cluster, options: TrafficOptions = {}, url = 'http://api') {
  const traffic = cluster.traffic(url, { ...IN_SHOP, requests: 30, ...options })
  cluster.run('4s')
  expect(traffic.outages).toEqual([])
  return traffic.servers
}
const selectApp = (app: string, targetPort = 'http') => ({ selector: { app }, ports: [{ port: 80, targetPort }] })

describe.each([
  ['iptables', '--to-destination ', 'dropped'],
  ['ipvs', '  -> ', 'refused'],
  ['nftables', 'dnat to ', 'refused'],
] as const)('%s', (proxyMode, endpointPrefix, unknownPort) => {
  test.each(takeTurns(['flannel', 'calico'], Number(proxyMode === 'ipvs')))('runs the shop with %s', (cni) => {
    const cluster = deployShop({ proxyMode, cni })
    expect(Object.keys(countByServer(cluster, { from: 'deployment/web' }))).toHaveLength(3)
    expect(Object.keys(countByServer(cluster, { from: 'outside' }, 'http://node-2:30080'))).toHaveLength(3)
    expect(cluster.proxyRules('node-1')).toContain(`${endpointPrefix}${findShopPod(cluster, 'cart').ip}:6379`)
    const { failure } = cluster.request('http://api:81', { ...IN_SHOP, timeout: '5s' })
    expect(failure?.reason).toContain('Service shop/api has no port 81/TCP')
    expect(failure?.error === 'timeout' ? 'dropped' : failure?.error).toBe(unknownPort)
  })

  test('keeps an established connection on its endpoint when the selector changes', () => {
    const cluster = deployShop({ proxyMode, cni: 'flannel' })
    applyInShop(cluster, 'Service', 'live', selectApp('api'))
    const open = cluster.traffic('http://live', { ...IN_SHOP, keepAlive: true })
    cluster.run('1s')
    applyInShop(cluster, 'Service', 'live', selectApp('web'))
    expect(cluster.request('http://live', IN_SHOP).server).toMatch('shop/pod/web')
    expect(Object.keys(open.servers)).toEqual([expect.stringMatching('shop/pod/api')])
    expect(open.failed).toBe(0)
    if (proxyMode !== 'ipvs') return
    expect(cluster.proxyRules('node-1')).toMatch(/Masq +0 +1/)
    open.stop()
    cluster.run('2s')
    expect(cluster.proxyRules('node-1')).not.toMatch(/Masq +0/)
  })
})

describe('IPVS schedulers', () => {
  test('rr takes turns regardless of open connections', () => {
    const cluster = deployShop({ proxyMode: 'ipvs', cni: 'flannel' })
    countByServer(cluster, { keepAlive: true, requests: 1_000 })
    expect(Object.values(countByServer(cluster))).toEqual([10, 10, 10])
  })
  test('lc avoids the endpoint that has an open connection', () => {
    const cluster = deployShop({ proxyMode: 'ipvs', ipvsScheduler: 'lc' })
    const [busy] = Object.keys(countByServer(cluster, { keepAlive: true, requests: 1_000 }))
    const counts = countByServer(cluster)
    expect(Object.values(counts)).toEqual([15, 15])
    expect(Object.keys(counts)).not.toContain(busy)
  })
  test('sh keeps each source on one endpoint', () => {
    const cluster = deployShop({ proxyMode: 'ipvs', ipvsScheduler: 'sh' })
    const pods = cluster.get('pods', { namespace: 'shop' }).filter(({ status }) => status?.phase === 'Running')
    const servers = pods.flatMap(({ metadata }) =>
      Object.keys(countByServer(cluster, { from: `pod/${metadata.name}`, requests: 4 })),
    )
    expect(servers).toHaveLength(pods.length)
    expect(new Set(servers).size).toBeGreaterThan(1)
  })
})

test('a health check node port succeeds only on a node with an endpoint, while kube-proxy runs', () => {
  const cluster = deployShop({ proxyMode: 'iptables', cni: 'flannel' })
  applyInShop(cluster, 'Service', 'local', {
    ...selectApp('cart', 'redis'),
    type: 'LoadBalancer',
    externalTrafficPolicy: 'Local',
    healthCheckNodePort: 31_000,
  })
  const { node, otherNode } = findShopPod(cluster, 'cart')
  const check = (host: string, port = 31_000) =>
    cluster.request(`http://${host}:${port}/healthz`, { from: 'outside' }).status
  expect([check(node), check(otherNode), check(otherNode, 10_256)]).toEqual([200, 503, 200])
  cluster.faults.stop(`kube-proxy/${node}`)
  cluster.kubectl.delete('service/local', IN_SHOP)
  cluster.run('2s')
  expect([check(node), check(otherNode)]).toEqual([undefined, undefined])
})

test('trafficDistribution keeps requests in the zone of the client', () => {
  const cluster = deployShop({ zones: 3 })
  applyInShop(cluster, 'Service', 'near', { ...selectApp('api'), trafficDistribution: 'PreferClose' })
  const { node, name } = findShopPod(cluster, 'api')
  expect(countByServer(cluster, { from: `node/${node}` }, 'http://near')).toEqual({ [`shop/pod/${name}`]: 30 })
})

test.each([
  [{ cni: 'weave' }, 'Choose from kindnet, flannel, calico'],
  [{ proxyMode: 'userspace' }, 'Choose from iptables, ipvs, nftables'],
  [{ proxyMode: 'ipvs', ipvsScheduler: 'wrr' }, 'Choose from rr, lc, sh'],
  [{ ipvsScheduler: 'lc' }, 'set proxyMode to "ipvs"'],
  [{ proxySettings: { masquerade: true } }, 'Choose from masqueradeAll'],
  [{ proxySettings: { masqueradeBit: 32 } }, 'from 0 to 31'],
  [{ proxySettings: { nodePortAddresses: ['primary'] } }, 'an IPv4 CIDR'],
])('rejects the options %j', (options, message) => {
  expect(() => createCluster(options as never)).toThrow(message)
})
