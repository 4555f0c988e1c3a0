import { describe, expect, test } from 'vitest'
import { SortedMap } from '#actor-model/base/sorted-map'
import { flanneldMachine } from '#machines/addons/flannel/flanneld'
import { expectFullCoverage, startMachine } from '#test/support/machine-harness'

const startFlanneld = () =>
  startMachine(
    flanneldMachine,
    { node: 'node-1', apiserver: 'load-balancer/lb', runtime: 'containerd/node-1' },
    'flanneld/node-1',
  )
const node = (podCIDR?: string) => ({ apiVersion: 'v1', kind: 'Node', metadata: { name: 'node-1' }, spec: { podCIDR } })
const nodeChangedEvent = (podCIDR?: string) => ({
  type: 'cache.changed',
  resource: 'nodes',
  cache: { view: 'nodes@1', resourceVersion: '1', objects: SortedMap.of([['node-1', node(podCIDR)]]), indexes: {} },
  deltas: [],
  isInitialList: true,
})

describe('flanneld', () => {
  test('watches its Node and waits for a pod CIDR', () => {
    const actor = startFlanneld()
    expect(actor.effectsOfType('spawn')[0]).toMatchObject({
      machine: 'reflector',
      input: { fieldSelector: 'metadata.name=node-1' },
    })
    expect(actor.on(nodeChangedEvent()).state).toBe('waitingForPodCidr')
  })

  test('sends the pod CIDR to the runtime once', () => {
    const actor = startFlanneld().on(nodeChangedEvent('10.244.3.0/24'))
    expect(actor.effectsOfType('send')).toMatchObject([
      { do: 'send', to: 'containerd/node-1', event: { type: 'cni.configured', podCIDR: '10.244.3.0/24' } },
      { to: 'router/network', event: { routes: [{ cidr: '10.244.3.0/24', via: 'netfilter/node-1' }] } },
    ])
    expect(actor.on(nodeChangedEvent('10.244.3.0/24')).effects).toEqual([])
  })
})

expectFullCoverage(flanneldMachine)
