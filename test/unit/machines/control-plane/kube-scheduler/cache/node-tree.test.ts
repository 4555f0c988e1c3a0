import { expect, test } from 'vitest'
import {
  addNodeToZoneTree,
  EMPTY_NODE_TREE,
  getZoneKey,
  listNodeNamesRoundRobin,
  removeNodeFromZoneTree,
} from '#machines/control-plane/kube-scheduler/cache/node-tree'

const zone = (name: string) => ({ 'topology.kubernetes.io/zone': name })
const order = [
  ['a1', 'a'],
  ['a2', 'a'],
  ['b1', 'b'],
  ['a3', 'a'],
  ['c1', 'c'],
].reduce((tree, [name, zoneName]) => addNodeToZoneTree(tree, name as string, zone(zoneName as string)), EMPTY_NODE_TREE)

test('lists nodes round-robin across zones, in insertion order', () => {
  expect(listNodeNamesRoundRobin(order)).toEqual(['a1', 'b1', 'c1', 'a2', 'a3'])
  expect(listNodeNamesRoundRobin(order)).toBe(listNodeNamesRoundRobin(order))
})
test('a node that changes its zone goes to the end of the new one', () => {
  expect(listNodeNamesRoundRobin(addNodeToZoneTree(order, 'a1', zone('b')))).toEqual(['a2', 'b1', 'c1', 'a3', 'a1'])
  expect(addNodeToZoneTree(order, 'a1', zone('a'))).toBe(order)
})
test('a zone that was emptied and added again comes last', () => {
  expect(listNodeNamesRoundRobin(addNodeToZoneTree(removeNodeFromZoneTree(order, 'b1'), 'b2', zone('b')))).toEqual([
    'a1',
    'c1',
    'b2',
    'a2',
    'a3',
  ])
  expect(removeNodeFromZoneTree(order, 'x')).toBe(order)
})
test('the zone key combines region and zone and prefers the legacy label', () => {
  expect(getZoneKey({})).toBe('')
  expect(getZoneKey({ 'topology.kubernetes.io/region': 'r', ...zone('z') })).toBe('r:\0:z')
  expect(getZoneKey({ 'failure-domain.beta.kubernetes.io/zone': 'z' })).toBe(getZoneKey(zone('z')))
  expect(getZoneKey({ 'failure-domain.beta.kubernetes.io/zone': 'old', ...zone('z') })).toBe(getZoneKey(zone('old')))
})
