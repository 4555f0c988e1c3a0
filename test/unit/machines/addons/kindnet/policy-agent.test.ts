import { expect, test } from 'vitest'
import { CRD_RESOURCE } from '#api/crd/crd'
import { policyAgentMachine } from '#machines/addons/kindnet/policy-agent'
import { listStaleNodes } from '#machines/addons/kindnet/stale-nodes'
import { NETWORK_POLICIES } from '#protocol/cni'
import type { Pod } from '#protocol/objects'
import { expectFullCoverage, startMachine } from '#test/support/machine-harness'
import { appPod, buildPolicyTable, byKey, ingressPolicy, namespaces } from '#test/support/network-policies'

const NODES = ['a', 'b']
const changed = (resource: string, ...deltas: object[]) => ({
  type: 'cache.changed',
  resource,
  cache: { objects: byKey([]) },
  deltas,
})
const start = () => startMachine(policyAgentMachine, { apiserver: 'api/cp', nodes: NODES })
const listWrites = (agent: ReturnType<typeof start>) => agent.effectsOfType('send').map(({ to }) => to)

test('the agent writes to all nodes once it has synced, and then to those that need it', () => {
  const waiting = start().on(changed('pods')).on(changed('namespaces'))
  expect(waiting.state).toBe('waitingForCaches')
  const synced = waiting.on(changed(NETWORK_POLICIES))
  expect(listWrites(synced)).toEqual(['netfilter/a', 'netfilter/b'])
  expect(listWrites(synced.on(changed('pods')))).toEqual([])
  expect(listWrites(synced.on(changed('namespaces')))).toHaveLength(2)
  expect(listWrites(synced.on({ type: 'message.lost' }, { from: 'netfilter/b' }))).toEqual(['netfilter/b'])
  expect(listWrites(synced.on({ type: 'nodes.announced', nodes: ['c'] }))).toEqual(['netfilter/c'])
})

const established = { status: { conditions: [{ type: 'Established', status: 'True' }] } }
test.each([
  [{ current: {} }, []],
  [{ previous: {}, current: established }, ['spawn']],
  [{ previous: established, current: established }, []],
  [{ previous: established }, ['stop']],
  [{ current: established, key: 'ciliumnodes.cilium.io' }, []],
])('the change %j of a CRD has the effects %j', (delta, effects) => {
  const agent = start().on(changed(CRD_RESOURCE, { key: 'ciliumnetworkpolicies.cilium.io', ...delta }))
  expect(agent.effects.map((effect) => effect.do)).toEqual(effects)
})

const web = appPod('web', 'default', { nodeName: 'a' })
const peer = appPod('peer', 'other', { nodeName: 'a' })
test.each<[string, Pod | undefined, Pod | undefined, string[], Pod[]]>([
  ['an unscheduled pod', undefined, appPod('web'), [], []],
  ['a binding', appPod('web'), web, ['a'], []],
  ['a pod on a fake node', undefined, appPod('web', 'default', { nodeName: 'fake' }), [], []],
  ['a deleted pod', web, undefined, [], []],
  ['a status', web, { ...web, status: { phase: 'Running' } }, [], []],
  ['a label', web, { ...web, metadata: { ...web.metadata, labels: {} } }, ['a'], []],
  ['a replaced pod', web, { ...web, metadata: { ...web.metadata, uid: '2' } }, ['a'], []],
  ['the first pod of a selector', undefined, peer, NODES, []],
  ['the second pod of a selector', undefined, peer, ['a'], [appPod('first', 'other')]],
  ['the last pod of a selector', peer, undefined, NODES, []],
  ['a proxy', undefined, appPod('proxy', 'default', { containers: [{ name: 'c', image: 'traefik' }] }), NODES, []],
])('the nodes that need to know of %s', (_, previous, current, expected, others) => {
  const toTable = (pod?: Pod) =>
    buildPolicyTable(ingressPolicy({ from: [namespaces('other')] }), ...others, ...(pod ? [pod] : []))
  const event = { resource: 'pods', deltas: [{ key: '', previous, current }] }
  expect(listStaleNodes(NODES, toTable(previous), toTable(current), event)).toEqual(expected)
})

expectFullCoverage(policyAgentMachine)
