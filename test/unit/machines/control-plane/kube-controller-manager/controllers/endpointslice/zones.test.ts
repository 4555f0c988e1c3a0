import { expect, test } from 'vitest'
import { SortedMap } from '#actor-model/base/sorted-map'
import {
  allocateEndpointsToZones,
  computeZoneCpuRatios,
} from '#machines/control-plane/kube-controller-manager/controllers/endpointslice/zones'
import type { Node } from '#protocol/objects'
import { makeNode } from '#test/support/fixtures/controllers'

const makeZonedNode = (name: string, zone: string, cpu = '4', labels = {}): Node =>
  makeNode(name, 'True', {
    metadata: { labels: { 'topology.kubernetes.io/zone': zone, ...labels } },
    status: { allocatable: { cpu } },
  })
const indexByName = (nodes: readonly Node[]) => SortedMap.of(nodes.map((item) => [item.metadata.name, item] as const))
const quarters = new Map([
  ['za', 0.25],
  ['zb', 0.75],
])

test('weights zones by the CPU of their ready worker nodes', () => {
  const master = makeZonedNode('m', 'zc', '4', { 'node-role.kubernetes.io/control-plane': '' })
  const nodes = [
    makeZonedNode('a', 'za'),
    makeZonedNode('b', 'zb', '8'),
    makeZonedNode('c', 'zb'),
    master,
    makeNode('d', 'False'),
  ]
  expect(computeZoneCpuRatios(indexByName(nodes))).toEqual(quarters)
})
test.each([
  ['a node has no zone', [makeZonedNode('a', 'za'), makeZonedNode('b', '')]],
  ['a node has no allocatable CPU', [makeZonedNode('a', 'za'), makeZonedNode('b', 'zb', '0')]],
  ['all nodes are in one zone', [makeZonedNode('a', 'za'), makeZonedNode('b', 'za')]],
])('the CPU ratios are undefined when %s', (_, nodes) => {
  expect(computeZoneCpuRatios(indexByName(nodes))).toBeUndefined()
})

test('allocates endpoints to zones by CPU ratio, as recorded from Kubernetes', () => {
  expect(allocateEndpointsToZones(8, quarters)).toEqual(
    new Map([
      ['za', { desired: 2, maximum: 3 }],
      ['zb', { desired: 6, maximum: 6 }],
    ]),
  )
  expect(allocateEndpointsToZones(1, quarters)).toBe('Insufficient number of endpoints (1 endpoints, 2 zones)')
  expect(allocateEndpointsToZones(5, quarters)).toMatch(
    /^Unable to allocate minimum required endpoints to each zone .*\(5 endpoints/,
  )
  expect(allocateEndpointsToZones(5, undefined)).toMatch(/^Insufficient Node information/)
})
