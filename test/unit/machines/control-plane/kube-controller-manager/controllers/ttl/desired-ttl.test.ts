import { expect, test } from 'vitest'
import {
  computeDesiredNodeTtl,
  NODE_TTL_ANNOTATION,
} from '#machines/control-plane/kube-controller-manager/controllers/ttl/desired-ttl'
import { makeNode } from '#test/support/fixtures/controllers'

const nodeWithTtl = (ttl: string) =>
  makeNode('a', 'True', { metadata: { annotations: { [NODE_TTL_ANNOTATION]: ttl } } })

test.each([
  ['a new node in a small cluster', makeNode('a'), 3, '0'],
  ['a new node in a larger cluster', makeNode('a'), 101, '15'],
  ['an up-to-date node', nodeWithTtl('0'), 3, undefined],
  ['a node in the overlap keeps the lower TTL', nodeWithTtl('0'), 100, undefined],
  ['a node in the overlap keeps the higher TTL', nodeWithTtl('15'), 95, undefined],
  ['a node below the overlap', nodeWithTtl('15'), 89, '0'],
  ['a node in a very large cluster', nodeWithTtl('60'), 2001, '300'],
])('%s', (_, testNode, count, expected) => {
  expect(computeDesiredNodeTtl(testNode, count)).toBe(expected)
})
