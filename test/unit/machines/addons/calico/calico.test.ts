import { describe, expect, test } from 'vitest'
import { SortedMap } from '#actor-model/base/sorted-map'
import { indexPodByIp, POD_IP_ANNOTATION } from '#client/network-policy/workload-endpoints'
import { bgpSessionMachine } from '#machines/addons/calico/bgp-session'
import { birdMachine } from '#machines/addons/calico/bird'
import { buildUnclaimedBlock, IPAM_BLOCKS } from '#machines/addons/calico/blocks'
import { calicoNodeMachine } from '#machines/addons/calico/calico-node'
import { felixMachine } from '#machines/addons/calico/felix'
import type { ApiObject, Pod } from '#protocol/objects'
import { expectFullCoverage, startMachine } from '#test/support/machine-harness'

const named = (name: string, rest = {}) => ({ metadata: { name, uid: name }, ...rest }) as ApiObject
const block = (node: string, cidr: string) => named(cidr, { spec: { cidr, affinity: `host:${node}` } })
const pod = (name: string) => named(name, { spec: { nodeName: 'a' }, status: { podIP: '10.244.0.1' } }) as Pod
const byName = (items: readonly ApiObject[]) => SortedMap.of(items.map((item) => [item.metadata.name, item]))
const changed = (resource: string, ...items: ApiObject[]) => ({
  type: 'cache.changed',
  resource,
  cache: { objects: byName(items), indexes: { node: SortedMap.of([['a', byName(items)]]) } },
  deltas: items.map((current) => ({ current })),
})
const ownBlock = block('a', '10.244.0.0/26')
const update = { type: 'bgp.update', peer: 'b', prefixes: ['10.244.0.64/26'] }

describe('calico-node', () => {
  const start = (...blocks: ApiObject[]) =>
    startMachine(calicoNodeMachine, {
      node: 'a',
      apiserver: 'api/cp',
      runtime: 'containerd/a',
      clusterCIDR: '10.244.0.0/16',
    })
      .on(changed('nodes', named('a')))
      .on(changed(IPAM_BLOCKS, ...blocks))

  test('claims another block after losing one to another node', () => {
    const getClaim = (actor: ReturnType<typeof start>) =>
      (actor.effectsOfType('call')[0]?.event as unknown as { name: string }).name
    const first = start()
    const second = first
      .on({ type: 'api.response', code: 409 })
      .on(changed(IPAM_BLOCKS, named(getClaim(first))))
      .after('watch delay')
    expect(getClaim(second)).not.toBe(getClaim(first))
  })
  test('retries a failed, lost or unanswered request', () => {
    for (const failed of [
      start().on({ type: 'api.response', code: 500 }),
      start().on({ type: 'call.lost' }),
      start().after('request timeout'),
    ])
      expect(failed.after('retry period').state).toBe('writing.claimingBlock')
  })
  test('passes its blocks to the runtime', () => {
    expect(start(ownBlock).effectsOfType('send')).toMatchObject([{ event: { ipamBlocks: ['10.244.0.0/26'] } }])
  })
  test('annotates a pod with its assigned IP', () => {
    const actor = start(ownBlock)
      .on(changed('pods', pod('p')))
      .on({ type: 'cni.assigned', ipByPodUid: { p: '10.244.0.7' } })
    expect(actor.effectsOfType('call')).toMatchObject([
      { event: { body: { metadata: { annotations: { [POD_IP_ANNOTATION]: '10.244.0.7/32' } } } } },
    ])
  })
})

test('an exhausted pool has no block to claim', () => {
  expect(buildUnclaimedBlock('10.244.0.0/25', byName([]), named('a'))?.metadata.name).toBe('10-244-0-0-26')
  expect(buildUnclaimedBlock('10.244.0.0/25', byName([named('10-244-0-0-26')]), named('a'))).toBeUndefined()
})

test('a reused IP stays with its new pod when the old one is updated and deleted', () => {
  const [old, reusing] = [pod('old'), pod('new')]
  const deltas = [
    [undefined, old],
    [undefined, reusing],
    [old, old],
    [old, undefined],
  ].map(([previous, current]) => ({ key: '', previous, current }))
  expect(deltas.reduce(indexPodByIp, SortedMap.of<Pod>()).values()).toEqual([reusing])
})

test('Felix writes rules once all caches have synced, and after each change', () => {
  const waiting = startMachine(felixMachine, { node: 'a' }).on(changed('pods')).on(changed('namespaces'))
  expect(waiting.state).toBe('waitingForCaches')
  const synced = waiting.on(changed('networkpolicies.networking.k8s.io')).after('rule write time')
  for (const actor of [synced, synced.on(changed('pods', pod('p'))).after('rule write time')])
    expect(actor.effectsOfType('send')).toMatchObject([{ to: 'netfilter/a' }])
})

test('BIRD advertises its blocks to open sessions, and installs the routes of peers', () => {
  const opened = startMachine(birdMachine, { node: 'a' }).on({ type: 'bgp.open' }, { call: 7 })
  expect(opened.effectsOfType('push')).toEqual([])
  const blocks = changed(IPAM_BLOCKS, ownBlock, block('b', '10.244.0.64/26'), block('c', 'invalid'))
  expect(opened.on({ type: 'stream.closed', stream: 7 }).on(blocks).effectsOfType('push')).toEqual([])
  const synced = opened.on(blocks)
  expect(synced.effectsOfType('push')).toMatchObject([{ stream: 7, event: { prefixes: ['10.244.0.0/26'] } }])
  expect(synced.context.peers).toEqual(['b'])
  expect(synced.on(update).effectsOfType('send')).toMatchObject([{ event: { routes: [{ via: 'netfilter/b' }] } }])
})

test('a lost BGP session reconnects, and withdraws its routes only after the graceful restart time', () => {
  const lost = startMachine(bgpSessionMachine, { node: 'a', peer: 'b' }).on(update).on({ type: 'stream.ended' })
  expect(lost.effectsOfType('send')).toEqual([])
  expect(lost.on({ type: 'stream.ended' }).after('connect retry time').effectsOfType('stream')).toMatchObject([
    { to: 'bird/b' },
  ])
  expect(lost.after('graceful restart time').effectsOfType('send')).toMatchObject([{ event: { prefixes: [] } }])
})

expectFullCoverage(calicoNodeMachine)
expectFullCoverage(felixMachine)
expectFullCoverage(birdMachine)
expectFullCoverage(bgpSessionMachine)
