import { describe, expect, test } from 'vitest'
import { EMPTY_BALANCER_STATE } from '#machines/node/kube-proxy/balancer'
import type { NetfilterConfig } from '#machines/node/kube-proxy/config'
import { routeConnection } from '#machines/node/kube-proxy/route'
import { EMPTY_PROXY_RULES, replaceServiceRules } from '#machines/node/kube-proxy/rules'
import type { Connection } from '#protocol/network'
import type { EndpointSlice, Service } from '#protocol/objects'
import type { MissingProxyRule, PacketFailure } from '#protocol/packet'

const netfilterConfig: NetfilterConfig = {
  mode: 'iptables',
  nodeIP: '10.213.5.2',
  clusterCIDR: '10.244.0.0/16',
  serviceCIDR: '10.96.0.0/12',
}
const topology = { node: 'proxy-node', zone: 'zone-a' }

type Endpoint = EndpointSlice['endpoints'][number]
const endpoint = (n: number, overrides: Partial<Endpoint> = {}): Endpoint => ({
  addresses: [`10.244.9.${n}`],
  conditions: { ready: true },
  ...overrides,
})
const service = (spec: Partial<Service['spec']> = {}, overrides: Partial<Service> = {}): Service => ({
  apiVersion: 'v1',
  kind: 'Service',
  metadata: { namespace: 'px', name: 'web' },
  spec: { clusterIP: '10.96.4.1', ports: [{ port: 80, protocol: 'TCP', targetPort: 8080 }], ...spec },
  ...overrides,
})
const slice = (...endpoints: Endpoint[]): EndpointSlice => ({
  apiVersion: 'discovery.k8s.io/v1',
  kind: 'EndpointSlice',
  metadata: { namespace: 'px', name: 'web-1' },
  addressType: 'IPv4',
  ports: [{ name: '', port: 8080, protocol: 'TCP' }],
  endpoints,
})
const connectionTo = (destinationIp: string, port = 80, sourceIp = netfilterConfig.nodeIP): Connection => ({
  protocol: 'TCP',
  sourceIp,
  destinationIp,
  port,
})

/** Routes a connection `times` times and counts each destination. */
function countDestinations(
  targetService: Service,
  slices: readonly EndpointSlice[],
  connection: Connection,
  times = 1,
  overrides: Partial<NetfilterConfig> = {},
) {
  const rules = replaceServiceRules(EMPTY_PROXY_RULES, 'px/web', targetService, slices, topology)
  const countByDestination: Record<string, number> = {}
  const tables = { ...netfilterConfig, ...overrides, ...EMPTY_BALANCER_STATE, rules }
  for (let ordinal = 0; ordinal < times; ordinal++) {
    const route = routeConnection(tables, connection, { at: ordinal, seed: 42, connectionId: `${ordinal}` }) ?? {
      kind: 'untranslated',
    }
    if ('change' in route) Object.assign(tables, route.change)
    const name = 'kind' in route ? route.kind : `${route.endpoint.ip}:${route.endpoint.port}`
    countByDestination[name] = (countByDestination[name] ?? 0) + 1
  }
  return countByDestination
}
const twoEndpoints = slice(endpoint(1), endpoint(2))
const externalClientIp = '203.0.113.7'

describe('matches recordings of the real kube-proxy', () => {
  test('connections spread evenly', () => {
    const countByDestination = countDestinations(service(), [twoEndpoints], connectionTo('10.96.4.1'), 1_500)
    expect(Object.keys(countByDestination)).toHaveLength(2)
    expect(Math.abs((countByDestination['10.244.9.1:8080'] ?? 0) - 750)).toBeLessThan(100)
  })
  test('a Service without ready endpoints refuses connections', () => {
    expect(countDestinations(service(), [slice()], connectionTo('10.96.4.1'))).toEqual({ refused: 1 })
    expect(
      countDestinations(service(), [slice(endpoint(1, { conditions: { ready: false } }))], connectionTo('10.96.4.1')),
    ).toEqual({
      refused: 1,
    })
  })
  test('a port that the service does not have is dropped by iptables and refused by nftables', () => {
    expect(countDestinations(service(), [twoEndpoints], connectionTo('10.96.4.1', 81))).toEqual({ dropped: 1 })
    expect(
      countDestinations(service(), [twoEndpoints], connectionTo('10.96.4.1', 81), 1, { mode: 'nftables' }),
    ).toEqual({ refused: 1 })
    expect(countDestinations(service(), [twoEndpoints], connectionTo('10.96.99.99'), 1, { mode: 'nftables' })).toEqual({
      dropped: 1,
    })
  })
  test('session affinity keeps a client on one endpoint until that endpoint is removed', () => {
    const sticky = service({
      sessionAffinity: 'ClientIP',
      sessionAffinityConfig: { clientIP: { timeoutSeconds: 600 } },
    })
    expect(Object.values(countDestinations(sticky, [twoEndpoints], connectionTo('10.96.4.1'), 60))).toEqual([60])
    const rules = replaceServiceRules(EMPTY_PROXY_RULES, 'px/web', sticky, [slice(endpoint(1))], topology)
    const tables = { ...netfilterConfig, ...EMPTY_BALANCER_STATE, rules }
    const connect = () => routeConnection(tables, connectionTo('10.96.4.1'), { at: 0, seed: 1, connectionId: '' })
    Object.assign(tables, (connect() as { change: object }).change)
    tables.rules = replaceServiceRules(rules, 'px/web', sticky, [slice(endpoint(2))], topology)
    expect(connect()).toMatchObject({ endpoint: { ip: '10.244.9.2' } })
    const defaultAffinity = service({ sessionAffinity: 'ClientIP' })
    expect(
      replaceServiceRules(EMPTY_PROXY_RULES, 'px/web', defaultAffinity, [twoEndpoints], topology).byService.get(
        'px/web',
      )?.[0]?.affinitySeconds,
    ).toBe(10_800)
  })
  test('a NodePort is served on the node IP, and on loopback in iptables mode', () => {
    const node = service({ type: 'NodePort', ports: [{ port: 80, nodePort: 30071, protocol: 'TCP' }] })
    expect(countDestinations(node, [slice(endpoint(1))], connectionTo('10.213.5.2', 30071))).toEqual({
      '10.244.9.1:8080': 1,
    })
    expect(countDestinations(node, [slice(endpoint(1))], connectionTo('127.0.0.1', 30071))).toEqual({
      '10.244.9.1:8080': 1,
    })
    expect(countDestinations(node, [slice(endpoint(1))], connectionTo('10.96.4.1'))).toEqual({ '10.244.9.1:8080': 1 })
  })
  test('externalTrafficPolicy Local restricts external traffic but not traffic from the node', () => {
    const local = service({ type: 'NodePort', externalTrafficPolicy: 'Local', ports: [{ port: 80, nodePort: 30072 }] })
    const both = [slice(endpoint(1, { nodeName: 'proxy-node' }), endpoint(2, { nodeName: 'other-node' }))]
    expect(Object.keys(countDestinations(local, both, connectionTo('10.213.5.2', 30072), 50))).toHaveLength(2)
    expect(countDestinations(local, both, connectionTo('10.213.5.2', 30072, externalClientIp), 50)).toEqual({
      '10.244.9.1:8080': 50,
    })
    const elsewhere = [slice(endpoint(2, { nodeName: 'other-node' }))]
    expect(countDestinations(local, elsewhere, connectionTo('10.213.5.2', 30072))).toEqual({ '10.244.9.2:8080': 1 })
    expect(countDestinations(local, elsewhere, connectionTo('10.213.5.2', 30072, externalClientIp))).toEqual({
      dropped: 1,
    })
  })
  test('internalTrafficPolicy Local drops connections when no endpoint is on the node', () => {
    const local = service({ internalTrafficPolicy: 'Local' })
    expect(
      countDestinations(local, [slice(endpoint(2, { nodeName: 'other-node' }))], connectionTo('10.96.4.1')),
    ).toEqual({ dropped: 1 })
    expect(countDestinations(local, [slice()], connectionTo('10.96.4.1'))).toEqual({ refused: 1 })
  })
  test('a load balancer IP accepts only loadBalancerSourceRanges', () => {
    const balanced = (range: string) =>
      service(
        { type: 'LoadBalancer', loadBalancerSourceRanges: [range], ports: [{ port: 80, nodePort: 30090 }] },
        { status: { loadBalancer: { ingress: [{ ip: '192.0.2.10' }, { hostname: 'a.example' }] } } },
      )
    const oneEndpoint = [slice(endpoint(1))]
    expect(countDestinations(balanced('203.0.113.0/24'), oneEndpoint, connectionTo('192.0.2.10'))).toEqual({
      dropped: 1,
    })
    expect(countDestinations(balanced('203.0.113.0/24'), oneEndpoint, connectionTo('10.213.5.2', 30090))).toEqual({
      '10.244.9.1:8080': 1,
    })
    expect(countDestinations(balanced('10.213.5.0/24'), oneEndpoint, connectionTo('192.0.2.10'))).toEqual({
      '10.244.9.1:8080': 1,
    })
  })
  test('routes connections to externalIPs', () => {
    expect(
      Object.keys(
        countDestinations(service({ externalIPs: ['192.0.2.50'] }), [twoEndpoints], connectionTo('192.0.2.50'), 50),
      ),
    ).toHaveLength(2)
  })
  test('uses terminating endpoints only when none is ready', () => {
    const terminating = { conditions: { ready: false, serving: true, terminating: true } }
    expect(
      countDestinations(service(), [slice(endpoint(1), endpoint(2, terminating))], connectionTo('10.96.4.1'), 60),
    ).toEqual({
      '10.244.9.1:8080': 60,
    })
    expect(
      Object.keys(
        countDestinations(
          service(),
          [slice(endpoint(1, terminating), endpoint(2, terminating))],
          connectionTo('10.96.4.1'),
          60,
        ),
      ),
    ).toHaveLength(2)
  })
  test('hints for the zone are followed, unless one is missing or none is for this zone', () => {
    const hint = (zone: string) => ({ hints: { forZones: [{ name: zone }] } })
    const near = [slice(endpoint(1, hint('zone-a')), endpoint(2, hint('zone-b')))]
    expect(countDestinations(service(), near, connectionTo('10.96.4.1'), 60)).toEqual({ '10.244.9.1:8080': 60 })
    const missing = [slice(endpoint(1, hint('zone-a')), endpoint(2))]
    expect(Object.keys(countDestinations(service(), missing, connectionTo('10.96.4.1'), 60))).toHaveLength(2)
    const far = [slice(endpoint(1, hint('zone-c')), endpoint(2, hint('zone-b')))]
    expect(Object.keys(countDestinations(service(), far, connectionTo('10.96.4.1'), 60))).toHaveLength(2)
  })
})

test('routes non-Service IPs directly', () => {
  expect(countDestinations(service(), [twoEndpoints], connectionTo('10.244.3.3', 9))).toEqual({ untranslated: 1 })
})

test('creates no rules for headless, ExternalName or differently proxied Services', () => {
  const countRules = (targetService: Service) =>
    replaceServiceRules(EMPTY_PROXY_RULES, 'px/web', targetService, [twoEndpoints], topology).byFrontend.size
  expect(countRules(service({ clusterIP: 'None' }))).toBe(0)
  expect(countRules(service({ type: 'ExternalName' }))).toBe(0)
  const labels = { 'service.kubernetes.io/service-proxy-name': 'other' }
  expect(countRules(service({}, { metadata: { namespace: 'px', name: 'web', labels } }))).toBe(0)
})

test('matches ports by name and protocol, and deduplicates endpoints across slices', () => {
  const ports = [
    { name: 'http', port: 80, protocol: 'TCP' },
    { name: 'dns', port: 53, protocol: 'UDP' },
  ]
  const named: EndpointSlice = { ...slice(endpoint(1)), ports: [{ name: 'dns', port: 5353, protocol: 'UDP' }] }
  const rules = replaceServiceRules(EMPTY_PROXY_RULES, 'px/web', service({ ports }), [named, named], topology)
  expect(rules.byService.get('px/web')).toMatchObject([
    { name: 'px/web:http', cluster: [] },
    { name: 'px/web:dns', cluster: [{ port: 5353 }] },
  ])
})

test('removes the rules of a deleted Service', () => {
  const rules = replaceServiceRules(EMPTY_PROXY_RULES, 'px/web', service(), [twoEndpoints], topology)
  expect(replaceServiceRules(rules, 'px/web', undefined, [], topology).byFrontend.size).toBe(0)
})

test('rules do not depend on the order of slices and endpoints', () => {
  const rules = (...slices: EndpointSlice[]) =>
    replaceServiceRules(EMPTY_PROXY_RULES, 'px/web', service(), slices, topology).byFrontend.toJSON()
  expect(rules(slice(endpoint(2)), slice(endpoint(1)))).toEqual(rules(slice(endpoint(1), endpoint(2))))
})

test.each<[string, Service, string, number, MissingProxyRule | undefined]>([
  ['no rule for the address', service(), '10.96.99.99', 80, { kind: 'service-ip', ip: '10.96.99.99' }],
  ['no ready endpoint', service(), '10.96.4.1', 80, { kind: 'endpoints' }],
  ['no such port', service(), '10.96.4.1', 81, undefined],
  [
    'no pod with the target port',
    service({ selector: { app: 'web' }, ports: [{ name: 'admin', port: 80, targetPort: 'admin' }] }),
    '10.96.4.1',
    80,
    undefined,
  ],
])(
  'the failure of a connection that finds %s tells whether a rule was missing',
  (_, definition, ip, port, expected) => {
    const slices = [slice(endpoint(1, { conditions: { ready: false } }))]
    const rules = replaceServiceRules(EMPTY_PROXY_RULES, 'px/web', definition, slices, topology)
    const tables = { ...netfilterConfig, ...EMPTY_BALANCER_STATE, rules }
    const failure = routeConnection(tables, connectionTo(ip, port), {
      at: 0,
      seed: 1,
      connectionId: '',
    }) as PacketFailure
    expect([failure.hop, failure.missingRule]).toEqual(['service', expected])
  },
)
