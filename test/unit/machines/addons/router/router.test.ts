import { describe, expect, test } from 'vitest'
import { routerMachine } from '#machines/addons/router/router'
import { APPLICATION_LOAD_BALANCER_ADDRESS, APPLICATION_LOAD_BALANCER_IP } from '#protocol/router'
import { expectFullCoverage, startMachine } from '#test/support/machine-harness'
import { createTestPacket, getPacketOutcome } from '#test/support/packets'

const announce = (via: string, cidr: string) => ({ type: 'routes.written', owner: via, routes: [{ cidr, via }] })
const start = () =>
  startMachine(routerMachine, { internalCIDRs: ['10.244.0.0/16'], externalHosts: [], staticRoutes: [] })
    .on(announce('netfilter/node-1', '10.244.0.0/23'))
    .on(announce('netfilter/node-2', '10.244.1.0/24'))

test('sends each node one batch with all routes', () => {
  expect(start().after('route propagation time').effectsOfType('send')).toMatchObject([
    { to: 'netfilter/node-1', event: { routes: [{}, {}] } },
    { to: 'netfilter/node-2' },
  ])
})
test.each([
  ['10.244.0.255', 'netfilter/node-1'],
  ['10.244.1.0', 'netfilter/node-2'],
])('the longest prefix sends %s to %s', (ip, to) => {
  expect(start().on(createTestPacket(ip)).effectsOfType('send').at(-1)?.to).toBe(to)
})
test.each([
  ['10.244.2.0', 'dropped'],
  ['1.1.1.1', 'response'],
])('without a route, the outcome for %s is %s', (ip, kind) => {
  expect(getPacketOutcome(start().on(createTestPacket(ip)))?.kind).toBe(kind)
})
test('a range that is assigned again leads to its new node', () => {
  const router = start().on(announce('netfilter/node-10', '10.244.1.0/24'))
  expect(router.on(createTestPacket('10.244.1.2')).effectsOfType('send').at(-1)?.to).toBe('netfilter/node-10')
})
test('starts the policy agent once, and tells it of the nodes', () => {
  const stored = { type: 'policy.stored', apiserver: 'api/cp' }
  const nodes = ['node-1', 'node-2']
  const router = start().on(stored)
  expect(router.effectsOfType('spawn')).toMatchObject([{ input: { apiserver: 'api/cp', nodes } }])
  expect(router.on(stored).effects).toEqual([])
  expect(router.after('route propagation time').effectsOfType('send').at(-1)?.event).toEqual({
    type: 'nodes.announced',
    nodes,
  })
})
describe("the cloud's load balancer for routes", () => {
  const loadBalancer = { address: APPLICATION_LOAD_BALANCER_ADDRESS, machine: 'ingress-controller', input: {} }
  const router = () =>
    startMachine(routerMachine, { internalCIDRs: [], externalHosts: [], staticRoutes: [], loadBalancer })

  test.each([{ type: 'loadBalancer.needed' }, createTestPacket(APPLICATION_LOAD_BALANCER_IP, 443)])(
    'is started by $type',
    (event) => {
      expect(router().effects).toEqual([])
      expect(router().on(event).effectsOfType('spawn')).toMatchObject([{ ...loadBalancer, unlessRunning: true }])
    },
  )
  test.each([
    [80, 'pending'],
    [8080, 'dropped'],
  ])('a packet for its port %i is %s', (port, kind) => {
    expect(getPacketOutcome(router().on(createTestPacket(APPLICATION_LOAD_BALANCER_IP, port)))?.kind).toBe(kind)
  })
})
expectFullCoverage(routerMachine)
