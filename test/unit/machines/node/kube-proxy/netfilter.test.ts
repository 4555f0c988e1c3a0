import { expect, test } from 'vitest'
import { SortedMap } from '#actor-model/base/sorted-map'
import { netfilterMachine } from '#machines/node/kube-proxy/netfilter'
import { EMPTY_PROXY_RULES, replaceServiceRules } from '#machines/node/kube-proxy/rules'
import type { EndpointSlice, Service } from '#protocol/objects'
import { createPacket } from '#protocol/packet'
import { expectFullCoverage, startMachine } from '#test/support/machine-harness'

const [client, server, self] = ['traffic/network/1', 'container/node-1/web', 'netfilter/node-1']
const service = { metadata: {}, spec: { clusterIP: '10.96.0.9', ports: [{ port: 80, nodePort: 30_080 }] } } as Service
const slice = {
  addressType: 'IPv4',
  ports: [{ port: 80 }],
  endpoints: [{ addresses: ['10.244.1.2'] }],
} as EndpointSlice
const rulesWritten = (...slices: EndpointSlice[]) => ({
  type: 'rules.written',
  rules: replaceServiceRules(EMPTY_PROXY_RULES, 'a/web', service, slices, { node: 'node-1', zone: undefined }),
})
const startNetfilter = () =>
  startMachine(
    netfilterMachine,
    { mode: 'iptables', nodeIP: '10.0.0.1', clusterCIDR: '10.244.0.0/16', serviceCIDR: '10.96.0.0/12' },
    self,
  )
    .on({ type: 'routes.written', owner: 'router', routes: [{ cidr: '10.244.1.0/24', via: self }] })
    .on({ type: 'socket.bound', ip: '10.244.1.2', ports: [80], anyPort: false }, { from: server })
const packetTo = (destinationIp: string, port = 80) => ({
  ...createPacket(client, 1, { protocol: 'TCP', sourceIp: '10.244.2.9', destinationIp, port }, { kind: 'connect' }),
  keepAlive: true,
})
/** Returns the kind of failure, or the actor that receives the packet. */
function deliver(actor: ReturnType<typeof startNetfilter>, ip: string, port = 80): string | undefined {
  const [sent] = actor.on(packetTo(ip, port)).effectsOfType('send')
  return (sent?.event as { outcome?: { kind: string } }).outcome?.kind ?? sent?.to
}

test('without rules, pod IPs are reachable and Service IPs are not', () => {
  expect(deliver(startNetfilter(), '10.244.1.2')).toBe(server)
  expect(deliver(startNetfilter(), '10.96.0.9')).toBe('dropped')
  expect(deliver(startNetfilter().on({ type: 'peer.lost', address: server }), '10.244.1.2')).toBe('unreachable')
})

test('serves node ports on the pod bridge', () => {
  expect(deliver(startNetfilter().on(rulesWritten(slice)), '10.244.1.1', 30_080)).toBe(server)
})

test('a connection outlives its rule until it closes or its client terminates', () => {
  const actor = startNetfilter().on(rulesWritten(slice)).on(packetTo('10.96.0.9')).on(rulesWritten())
  const close = (connection: number) => actor.on({ type: 'connection.closed', connection }, { from: client })
  expect(deliver(close(10), '10.96.0.9')).toBe(server)
  expect(deliver(close(1), '10.96.0.9')).toBe('refused')
  expect(deliver(actor.on({ type: 'peer.lost', address: client }), '10.96.0.9')).toBe('refused')
})

test('drops and does not track connections to a pod whose policy rules are not written', () => {
  const policy = { policies: SortedMap.of(), namespaces: SortedMap.of(), podsByIp: SortedMap.of() }
  const actor = startNetfilter().on({ type: 'policy.written', policy }).on(packetTo('10.244.1.2'))
  expect(deliver(actor, '10.244.1.2')).toBe('dropped')
})

expectFullCoverage(netfilterMachine)
