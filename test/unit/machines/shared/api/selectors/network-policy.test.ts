import { expect, test } from 'vitest'
import { evaluatePolicies } from '#api/selectors/network-policy'
import { matchesIpBlock, type PolicyFlow } from '#api/selectors/network-policy-rules'
import { EXTERNAL_HOST_IP } from '#protocol/external-hosts'
import { getHostIp } from '#runtime/cluster-state/topology/addresses'
import {
  appPod,
  block,
  buildPolicyTable,
  byKey,
  egressPolicy,
  ingressPolicy,
  namespaces,
  pods,
} from '#test/support/network-policies'

const FLOW: PolicyFlow = {
  protocol: 'TCP',
  sourceIp: '10.244.0.2',
  destinationIp: '10.244.1.2',
  port: 80,
  source: appPod('client'),
  destination: appPod('web'),
  standIn: undefined,
  clusterCIDR: '10.244.0.0/16',
}
const coredns = {
  ...appPod('coredns'),
  metadata: { namespace: 'kube-system', name: 'coredns', labels: { 'k8s-app': 'kube-dns' } },
}
const TARGETS = {
  pod: {},
  dns: { destination: coredns, destinationIp: '10.96.0.10', port: 53 },
  'system pod': { destination: appPod('metrics', 'kube-system') },
  api: { destination: undefined, destinationIp: getHostIp('cp-3'), port: 6443 },
  kubelet: { destination: undefined, destinationIp: getHostIp('cp-1'), port: 10_250 },
  'literal address': { destination: undefined, destinationIp: '203.0.113.1', port: 6443 },
  external: { destination: undefined, destinationIp: EXTERNAL_HOST_IP },
}
function summarize(...args: Parameters<typeof evaluatePolicies>): string {
  const { denial, assumptions: [first] = [] } = evaluatePolicies(...args)
  return denial ? 'denied' : (first?.detail ?? first?.feature ?? 'allowed')
}

test.each<[keyof typeof TARGETS, object, string]>([
  ['pod', { to: [block('172.16.0.0/18'), block('11.0.0.0/8'), namespaces('other')] }, 'denied'],
  ['pod', { to: [block('172.16.0.0/17')] }, 'pod'],
  ['pod', { to: [block('10.96.0.0/12'), block('10.244.128.0/17'), block('10.240.0.0/12', '10.244.0.0/16')] }, 'denied'],
  ['pod', { to: [block('10.42.0.0/16')], ports: [{ port: 81 }] }, 'denied'],
  ['pod', { to: [pods('db'), pods('web')], ports: [{ port: 1 }, { port: 79, endPort: 80 }] }, 'allowed'],
  ['pod', { ports: [{ port: 79 }, { port: 81 }, { port: 'http' }, { protocol: 'UDP' }] }, 'denied'],
  ['system pod', { to: [namespaces('other')] }, 'denied'],
  ['dns', { to: [pods('db'), namespaces('other')] }, 'cluster DNS'],
  ['dns', { to: [pods('db')] }, 'denied'],
  ['dns', { to: [block('0.0.0.0/0', '10.0.0.0/8'), block('::/0')] }, 'denied'],
  ['dns', { to: [block('203.0.113.0/24')] }, 'denied'],
  ['dns', { to: [block('34.118.224.10/32')], ports: [{ port: 53 }] }, 'cluster DNS'],
  ['dns', { to: [block('169.254.20.10/32')] }, 'cluster DNS'],
  ['dns', { to: [block('172.20.0.0/16')] }, 'cluster DNS'],
  ['dns', { to: [block('172.20.0.0/16')], ports: [{ port: 5432 }] }, 'denied'],
  ['dns', { to: [namespaces('openshift-dns')], ports: [{ port: 5353 }] }, 'cluster DNS'],
  ['dns', { to: [namespaces('openshift-dns')], ports: [{ port: 5354 }] }, 'denied'],
  ['api', { ports: [{ port: 6443 }] }, 'allowed'],
  ['api', { ports: [{ port: 443 }] }, 'API server'],
  ['api', { ports: [{ port: 444 }] }, 'denied'],
  ['api', { to: [block('10.0.0.0/8')] }, 'API server'],
  ['api', { to: [block('10.244.0.0/16')] }, 'denied'],
  ['api', { to: [block('10.245.0.0/16')], ports: [{ port: 6443 }] }, 'API server'],
  ['api', { to: [namespaces('other')] }, 'denied'],
  ['kubelet', { to: [block('172.16.0.0/16')] }, 'node'],
  ['kubelet', { to: [block('10.244.0.0/15')] }, 'node'],
  ['literal address', { to: [block('172.16.0.0/16')] }, 'denied'],
  ['external', { ports: [{ port: 443 }] }, 'denied'],
  ['external', { to: [block('10.0.0.0/8')] }, 'external host'],
  ['external', { to: [block('10.0.0.0/8')], ports: [{ port: 80 }] }, 'external host'],
  ['external', { to: [block('10.0.0.0/8', '10.244.0.0/16')] }, 'external host'],
])('egress to %s under %j: %s', (target, rule, expected) => {
  expect(summarize(buildPolicyTable(egressPolicy(rule)), { ...FLOW, ...TARGETS[target] }, 'egress')).toBe(expected)
})

const SOURCES = {
  proxy: { standIn: 'proxy' as const },
  pod: {},
  node: { source: undefined, sourceIp: getHostIp('node-300') },
  outside: { source: undefined, sourceIp: '198.51.100.1' },
}
test.each<[keyof typeof SOURCES, string, string]>([
  ['pod', '10.42.0.0/16', 'pod'],
  ['pod', '100.64.0.0/10', 'pod'],
  ['pod', '10.0.1.0/24', 'denied'],
  ['proxy', '130.211.0.0/22', 'ingress proxy'],
  ['node', '10.0.1.0/24', 'node'],
  ['node', '10.244.0.0/16', 'denied'],
  ['node', '203.0.113.0/24', 'denied'],
  ['outside', '203.0.113.0/24', 'outside client'],
  ['outside', '10.0.0.0/8', 'denied'],
])('ingress from %s under the block %s: %s', (source, cidr, expected) => {
  const table = buildPolicyTable(ingressPolicy({ from: [block(cidr)] }))
  expect(summarize(table, { ...FLOW, ...SOURCES[source] }, 'ingress')).toBe(expected)
})

const withImage = (image: string, namespace = 'other') => appPod('a', namespace, { containers: [{ name: 'a', image }] })
test.each([
  [namespaces('other'), [appPod('a')], 'ingress proxy'],
  [namespaces('other'), [appPod('a', 'other')], 'denied'],
  [{ ...namespaces('other'), ...pods('b') }, [appPod('a', 'other')], 'ingress proxy'],
  [{ ...namespaces('other'), ...pods('b') }, ['a', 'b', 'c'].map((app) => appPod(app, 'other')), 'denied'],
  [namespaces('kube-system'), [coredns, appPod('kube-proxy', 'kube-system', { hostNetwork: true })], 'ingress proxy'],
  [namespaces('kube-system'), [appPod('a', 'kube-system')], 'ingress proxy'],
  [{ ...namespaces('kube-system'), podSelector: {} }, [appPod('a', 'kube-system')], 'ingress proxy'],
  [{ ...namespaces('kube-system'), ...pods('a') }, [appPod('a', 'kube-system')], 'denied'],
  [{ ...namespaces('kube-system'), ...pods('kube-dns', 'k8s-app') }, [coredns], 'ingress proxy'],
  [namespaces('other'), [appPod('a', 'other', { hostNetwork: true })], 'ingress proxy'],
  [namespaces('other'), [withImage('docker.io/traefik:v3'), appPod('b', 'other')], 'ingress proxy'],
  [namespaces('other'), [withImage('traefik/whoami')], 'denied'],
  [namespaces('other'), [withImage('hongkong')], 'denied'],
  [pods('a'), [withImage('traefik', 'default')], 'ingress proxy'],
  [pods('a'), [withImage('traefik')], 'denied'],
])('the proxy under %j, case %#', (peer, knownPods, expected) => {
  const table = buildPolicyTable(ingressPolicy({ from: [peer] }), ...knownPods)
  expect(summarize(table, { ...FLOW, standIn: 'proxy' }, 'ingress')).toBe(expected)
  expect(summarize(table, FLOW, 'ingress')).toBe('denied')
})

const VPC = { to: [block('10.0.0.0/16')] }
const NODE_LOCAL_DNS = { to: [block('169.254.20.10/32')], ports: [{ port: 53 }] }
test.each<[string, Partial<PolicyFlow>, object[], guessed: number[], isDoubtful: boolean]>([
  ['a pod', {}, [NODE_LOCAL_DNS, VPC], [1], true],
  ['a pod, on its port', {}, [{ ...VPC, ports: [{ port: 80 }] }], [0], true],
  ['a pod that a selector admits', {}, [VPC, { to: [pods('web')] }], [], false],
  ['a system pod', TARGETS['system pod'], [VPC], [0], false],
  ['a proxy', { destination: withImage('traefik') }, [VPC], [0], false],
  ['DNS without ports', TARGETS.dns, [VPC, { to: [namespaces('other')] }], [0, 1], true],
  ['DNS with a port', TARGETS.dns, [NODE_LOCAL_DNS], [0], false],
  ['DNS with and without ports', TARGETS.dns, [VPC, NODE_LOCAL_DNS], [0, 1], false],
  ['DNS from the default client', { ...TARGETS.dns, standIn: 'default-client' }, [VPC], [], false],
  ['an external host', TARGETS.external, [VPC], [0], false],
])('the guesses for egress to %s', (_, target, rules, guessed, isDoubtful) => {
  const verdict = evaluatePolicies(buildPolicyTable(egressPolicy(...rules)), { ...FLOW, ...target }, 'egress')
  const guesses = (verdict.assumptions ?? []).filter(({ feature }) => feature === 'policy-peer')
  expect(guesses.map(({ field }) => field)).toEqual(guessed.map((index) => `spec.egress[${index}]`))
  expect(verdict.doubtfulGuesses).toEqual(isDoubtful ? guesses : undefined)
})

test.each<[string, Partial<PolicyFlow>, boolean]>([
  ['a pod', {}, true],
  ['a system pod', { source: appPod('a', 'kube-system') }, false],
  ['the proxy', SOURCES.proxy, false],
])('a guess for ingress from %s', (_, source, isDoubtful) => {
  const policy = ingressPolicy({ from: [block('10.42.0.0/16')] })
  const flow = { ...FLOW, ...source }
  const { assumptions, doubtfulGuesses } = evaluatePolicies(buildPolicyTable(policy), flow, 'ingress')
  expect(assumptions).toMatchObject([{ feature: 'policy-peer' }])
  expect(doubtfulGuesses).toEqual(isDoubtful ? assumptions : undefined)
})

test('an assumption names its rule, and is made only if no other rule suffices', () => {
  const flow = { ...FLOW, standIn: 'default-client' } as const
  const rules = [{ from: [pods('db')] }, { from: [{ podSelector: {} }] }]
  expect(evaluatePolicies(buildPolicyTable(ingressPolicy(...rules)), flow, 'ingress').assumptions).toEqual([
    { feature: 'policy-client', object: 'NetworkPolicy/default/p', field: 'spec.ingress[1]' },
  ])
  expect(summarize(buildPolicyTable(ingressPolicy(...rules, {})), flow, 'ingress')).toBe('allowed')
  expect(summarize(buildPolicyTable(ingressPolicy()), flow, 'ingress')).toBe('denied')
  expect(summarize(buildPolicyTable(ingressPolicy()), flow, 'egress')).toBe('allowed')
  expect(summarize(buildPolicyTable(egressPolicy()), flow, 'egress')).toBe('egress')
})

test.each([
  ['CiliumNetworkPolicy', 'default', 'CiliumNetworkPolicy/default/v'],
  ['CiliumNetworkPolicy', 'other', 'denied'],
  ['CiliumClusterwideNetworkPolicy', '', 'CiliumClusterwideNetworkPolicy/v'],
  ['GlobalNetworkPolicy', '', 'GlobalNetworkPolicy/v'],
])('beside a %s in "%s": %s', (kind, namespace, expected) => {
  const vendorPolicies = { any: byKey([{ apiVersion: 'v1', kind, metadata: { namespace, name: 'v' } }]) }
  expect(summarize({ ...buildPolicyTable(ingressPolicy()), vendorPolicies }, FLOW, 'ingress')).toBe(expected)
})

test.each([
  [true, 'allowed'],
  [false, 'denied'],
])('an unknown pod with isNodeLocal=%s is %s', (isNodeLocal, expected) => {
  const table = { ...buildPolicyTable(ingressPolicy()), isNodeLocal }
  expect(summarize(table, { ...FLOW, destination: undefined }, 'ingress')).toBe(expected)
})

test.each([
  [[], 'nothing'],
  [[{ ports: [{ port: 1, endPort: 2 }, { protocol: 'UDP' }] }], '1-2/TCP or any UDP port to anywhere'],
  [
    [{ to: [pods('a'), namespaces('b', 'team')] }],
    'any port to pods with app=a in default or pods in namespaces with team=b',
  ],
  [
    [{ to: [{ namespaceSelector: {} }], ports: [{ port: 1 }] }, { to: [block('1.0.0.0/8')] }],
    '1/TCP to pods in any namespace; any port to 1.0.0.0/8',
  ],
  [[{ to: [block('0.0.0.0/0', '10.0.0.0/8')] }], 'any port to 0.0.0.0/0 except 10.0.0.0/8'],
])('a denial says what %j allows', (rules, allowed) => {
  expect(evaluatePolicies(buildPolicyTable(egressPolicy(...rules)), FLOW, 'egress').denial).toEqual({
    reason: `no egress rule of NetworkPolicy default/p allows 80/TCP from pod default/client to pod default/web (allowed: ${allowed})`,
    policies: ['default/p'],
    object: 'Pod/default/client',
  })
})

test.each([
  [{ cidr: '10.0.0.0/8' }, true],
  [{ cidr: '10.244.0.0/16' }, true],
  [{ cidr: '240.0.0.0/24' }, true],
  [{ cidr: '10.244.0.0/17' }, false],
  [{ cidr: '172.16.0.0/12' }, false],
  [{ cidr: '::/0' }, false],
  [{ cidr: '0.0.0.0/0', except: ['10.0.0.0/8'] }, false],
])('the block %j covers a pod of the second range: %s', (ipBlock, isCovered) => {
  expect(matchesIpBlock(ipBlock, '240.0.0.2')).toBe(isCovered)
})

const podsWith = (key: string, operator: string, ...values: string[]) => ({
  podSelector: { matchExpressions: [{ key, operator, values }] },
})
const GATEWAY_NAME = 'gateway.networking.k8s.io/gateway-name'
test.each([
  ['default/g', pods('g', GATEWAY_NAME), 'ingress proxy'],
  ['default/g', podsWith(GATEWAY_NAME, 'Exists'), 'ingress proxy'],
  ['default/g', podsWith('istio.io/gateway-name', 'In', 'f', 'g'), 'ingress proxy'],
  ['default/g', podsWith(GATEWAY_NAME, 'NotIn', 'g'), 'denied'],
  ['default/g', pods('h', GATEWAY_NAME), 'denied'],
  ['default/g', pods('g'), 'denied'],
  ['default/g', { podSelector: {} }, 'ingress proxy'],
  [undefined, { podSelector: {} }, 'denied'],
  ['other/g', pods('g', GATEWAY_NAME), 'denied'],
  ['other/g', namespaces('other'), 'ingress proxy'],
])('the proxy of the Gateway %s under %j: %s', (gateway, peer, expected) => {
  const table = buildPolicyTable(ingressPolicy({ from: [peer] }), appPod('a', 'other'))
  expect(
    summarize(table, { ...FLOW, source: appPod('proxy', 'ingress-nginx'), standIn: 'proxy', gateway }, 'ingress'),
  ).toBe(expected)
})

test.each([
  [pods('coredns'), 'denied'],
  [pods('kubedns', 'k8s-app'), 'denied'],
  [pods('coredns', 'k8s-app'), 'cluster DNS'],
  [pods('coredns', 'app.kubernetes.io/name'), 'cluster DNS'],
  [podsWith('k8s-app', 'In', 'other', 'node-local-dns'), 'cluster DNS'],
])('DNS in kube-system or any namespace under %j: %s', (peer, expected) => {
  for (const scope of [namespaces('kube-system'), { namespaceSelector: {} }]) {
    const table = buildPolicyTable(egressPolicy({ to: [{ ...scope, ...peer }] }))
    expect(summarize(table, { ...FLOW, ...TARGETS.dns }, 'egress')).toBe(expected)
  }
})

test.each([
  ['53/TCP (DNS) from', TARGETS.dns],
  ['9153/TCP from', { ...TARGETS.dns, port: 9153 }],
  ['from the proxy of Gateway infra/edge to', { gateway: 'infra/edge' }],
  ['53/TCP from', { port: 53 }],
])('a denial says "%s"', (text, target) => {
  const { denial } = evaluatePolicies(buildPolicyTable(egressPolicy()), { ...FLOW, ...target }, 'egress')
  expect(denial?.reason).toContain(text)
})

test.each([
  [pods('prometheus'), 'denied'],
  [pods('vmagent', 'app.kubernetes.io/name'), 'denied'],
  [pods('edge'), 'ingress proxy'],
  [pods('prometheus', 'release'), 'ingress proxy'],
  [podsWith('app', 'In', 'prometheus', 'traefik'), 'ingress proxy'],
])('the proxy in any namespace under %j: %s', (peer, expected) => {
  const table = buildPolicyTable(ingressPolicy({ from: [{ namespaceSelector: {}, ...peer }] }))
  expect(summarize(table, { ...FLOW, standIn: 'proxy' }, 'ingress')).toBe(expected)
})
