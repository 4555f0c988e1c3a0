/** NetworkPolicies as people write them for various platforms, each with a broken counterpart. */
import { describe, expect, test } from 'vitest'
import type { NetworkPolicyObject } from '#protocol/cni'
import type { networking } from '#protocol/objects'
import type { Cluster } from '#runtime/cluster/cluster'
import { createCluster } from '#runtime/cluster/create'
import type { RequestOptions } from '#runtime/cluster/traffic/traffic'
import { appPod, block, egressPolicy, ingressPolicy, namespaces, pods } from '#test/support/network-policies'

type Peer = networking.NetworkPolicyPeer
interface Case {
  readonly correct: NetworkPolicyObject
  readonly broken: NetworkPolicyObject
  readonly url: string
  readonly options: RequestOptions
}

const ROUTES = `
{ apiVersion: v1, kind: Service, metadata: { name: web }, spec: { selector: { app: web }, ports: [{ port: 80 }] } }
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: { name: web }
spec:
  rules:
    - host: shop.example.com
      http: { paths: [{ path: /, pathType: Prefix, backend: { service: { name: web, port: { number: 80 } } } }] }
`
const NAME = 'app.kubernetes.io/name'
const FROM_POD = { from: 'pod/client' } as const
const DNS = { ports: [{ port: 53, protocol: 'UDP' }, { port: 53 }] }
const OWN_NAMESPACE = { to: [{ podSelector: {} }] }
const KUBE_DNS = pods('kube-dns', 'k8s-app')
const INTERNET = block('0.0.0.0/0', '10.0.0.0/8', '172.16.0.0/12', '192.168.0.0/16')
const API = 'tcp://kubernetes.default:443'
const ports = (...numbers: number[]) => ({ ports: numbers.map((port) => ({ port })) })

const client = (from: Peer[], wrong: Peer): Case => ({
  correct: ingressPolicy({ from, ...ports(80) }),
  broken: ingressPolicy({ from: [wrong], ...ports(80) }),
  url: 'http://web',
  options: {},
})
const proxy = (peer: Peer, wrong?: Peer): Case => ({
  correct: ingressPolicy({ from: [peer], ...ports(80) }),
  broken: ingressPolicy(wrong ? { from: [wrong] } : { from: [peer], ...ports(8080) }),
  url: 'http://shop.example.com/',
  options: { from: 'outside' },
})
const dns = (to: Peer[], wrong?: Peer): Case => ({
  correct: egressPolicy({ to, ...DNS }, OWN_NAMESPACE),
  broken: egressPolicy(wrong ? { to: [wrong] } : { to, ...ports(53) }, OWN_NAMESPACE),
  url: 'http://web',
  options: FROM_POD,
})
const egress = (url: string, rule: object, wrong: object): Case => ({
  correct: egressPolicy(DNS, rule),
  broken: egressPolicy(DNS, wrong),
  url,
  options: FROM_POD,
})

const CASES: [name: string, Case, assumption?: string][] = [
  ['any client', client([], pods('client'))],
  ['a client of the same namespace', client([{ podSelector: {} }], pods('web')), 'policy-client'],
  [
    'a client of any namespace',
    client([{ namespaceSelector: {} }], { namespaceSelector: {}, ...pods('x') }),
    'policy-client',
  ],
  ['a client of a named namespace', client([namespaces('default')], namespaces('other')), 'policy-client'],
  ['a client at any address', client([block('0.0.0.0/0')], INTERNET), 'policy-client'],
  ['ingress-nginx by namespace', proxy(namespaces('ingress-nginx'), namespaces('default'))],
  [
    'ingress-nginx by name',
    proxy({ ...namespaces('ingress-nginx'), ...pods('ingress-nginx', NAME) }, pods('ingress-nginx', NAME)),
  ],
  [
    'ingress-nginx by component',
    proxy({
      ...namespaces('ingress-nginx'),
      podSelector: {
        matchLabels: { 'app.kubernetes.io/instance': 'ingress-nginx', 'app.kubernetes.io/component': 'controller' },
      },
    }),
  ],
  ["ingress-nginx by Helm's label", proxy(namespaces('ingress-nginx', 'name')), 'policy-peer'],
  ["ingress-nginx by its manifest's label", proxy(namespaces('ingress-nginx', NAME)), 'policy-peer'],
  ['Traefik', proxy(namespaces('traefik')), 'policy-peer'],
  ['Traefik on k3s', proxy({ ...namespaces('kube-system'), ...pods('traefik', NAME) }), 'policy-peer'],
  ['Envoy Gateway', proxy(namespaces('envoy-gateway-system')), 'policy-peer'],
  ['a load balancer in a VPC', proxy(block('10.0.0.0/16'), INTERNET), 'policy-peer'],
  ['DNS anywhere', dns([], INTERNET)],
  ['DNS in kube-system', dns([{ ...namespaces('kube-system'), ...KUBE_DNS }], KUBE_DNS)],
  ['DNS in any namespace', dns([{ namespaceSelector: {}, ...KUBE_DNS }], namespaces('ingress-nginx'))],
  ['DNS by a custom label', dns([namespaces('kube-system', 'name')]), 'policy-peer'],
  ['NodeLocal DNSCache', dns([block('169.254.20.10/32')]), 'policy-peer'],
  ['the API server on 443', egress(API, ports(443), ports(8443)), 'policy-peer'],
  ['the API server on both ports', egress(API, ports(443, 6443), { to: [namespaces('kube-system')] })],
  ['the API server by address', egress(API, { to: [block('172.16.0.0/28')] }, { to: [INTERNET] }), 'policy-peer'],
  ['the internet', egress('https://api.example.net/', { to: [INTERNET] }, { to: [{ namespaceSelector: {} }] })],
  [
    'a database in a VPC',
    egress(
      'tcp://db.abc.eu-west-1.rds.amazonaws.com:5432',
      { to: [block('10.20.0.0/16')], ...ports(5432) },
      { to: [block('10.20.0.0/16')], ...ports(3306) },
    ),
    'policy-peer',
  ],
]

const listPolicyAssumptions = ({ assumptions }: Cluster) =>
  assumptions.filter(({ object }) => object === 'NetworkPolicy/default/p').map(({ feature }) => feature)

describe.each([{}, { systemPods: true }, { cni: 'calico' }] as const)('with %j', (clusterOptions) => {
  const base = createCluster({ nodes: 2, ingress: true, ...clusterOptions })
  base.apply([appPod('web', 'default', { nodeName: 'node-1' }), appPod('client', 'default', { nodeName: 'node-2' })])
  base.apply(ROUTES)
  base.waitForReady({ stableFor: 0 })
  base.run('5s')
  const withPolicy = (policy: NetworkPolicyObject): Cluster => {
    const cluster = base.fork()
    cluster.apply(policy)
    cluster.run('1s')
    return cluster
  }

  test.each(CASES)(
    'a policy for %s allows it, unless it is broken',
    (_, { correct, broken, url, options }, assumption = undefined) => {
      const cluster = withPolicy(correct)
      expect(cluster.request(url, options).failure).toBeUndefined()
      expect(listPolicyAssumptions(cluster)).toEqual(assumption ? [assumption] : [])
      expect(withPolicy(broken).request(url, { ...options, timeout: '6s' }).failure?.reason).toContain(
        'NetworkPolicy default/p',
      )
    },
  )

  test('the default client is in the namespace of the request, and is free of egress policies', () => {
    const { failure } = withPolicy(ingressPolicy({ from: [{ podSelector: {} }] })).request('http://web.default', {
      namespace: 'kube-public',
    })
    expect(failure?.reason).toContain(
      'from an unlabelled client in kube-public to pod default/web (allowed: any port from pods in default)',
    )
    const cluster = withPolicy(egressPolicy())
    expect(cluster.request('http://web').failure).toBeUndefined()
    expect(listPolicyAssumptions(cluster)).toEqual(['policy-client'])
  })

  test.each([
    ['http://web', FROM_POD],
    ['http://shop.example.com/', { from: 'outside' }],
  ] as const)('the denial of %s names the Service that has led to an undeclared port', (url, options) => {
    expect(withPolicy(ingressPolicy(ports(8080))).request(url, options).failure?.reason).toContain(
      'targetPort of Service default/web lead to port 80 of that pod, which declares no ports',
    )
  })

  test('a selector stops meaning DNS while it matches a pod on another node', () => {
    const cluster = withPolicy(egressPolicy({ to: [namespaces('kube-public')] }, OWN_NAMESPACE))
    cluster.apply(appPod('db', 'kube-public', { nodeName: 'node-1' }))
    cluster.run('1s')
    expect(cluster.request('http://web', FROM_POD).failure?.hop).toBe('dns')
    cluster.kubectl('delete pod db -n kube-public')
    cluster.run('1s')
    expect(cluster.request('http://web', FROM_POD).failure).toBeUndefined()
  })

  test('nothing is denied while the namespace has a CiliumNetworkPolicy', () => {
    const cluster = withPolicy(ingressPolicy())
    cluster.apply(`
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: { name: ciliumnetworkpolicies.cilium.io }
spec:
  group: cilium.io
  scope: Namespaced
  names: { kind: CiliumNetworkPolicy, plural: ciliumnetworkpolicies }
  versions: [{ name: v2, served: true, storage: true, schema: { openAPIV3Schema: { type: object } } }]`)
    cluster.run('1s')
    cluster.apply('{ apiVersion: cilium.io/v2, kind: CiliumNetworkPolicy, metadata: { name: more } }')
    cluster.run('1s')
    expect(cluster.request('http://web', FROM_POD).failure).toBeUndefined()
    expect(listPolicyAssumptions(cluster)).toEqual(['vendor-policy'])
    cluster.kubectl('delete crd ciliumnetworkpolicies.cilium.io')
    cluster.run('1s')
    expect(cluster.request('http://web', FROM_POD).failure?.hop).toBe('network-policy')
  })
})
