import { expect, test } from 'vitest'
import { nodeNamePlugin } from '#machines/control-plane/kube-scheduler/plugins/node-name'
import { makeNode, makeSchedulerCache } from '#test/support/fixtures/scheduler'
import { runPluginFilter } from './helpers.ts'

test('a pod with a nodeName fits only that node', () => {
  const cache = makeSchedulerCache([makeNode('a')])
  expect(runPluginFilter(nodeNamePlugin, { nodeName: 'b' }, cache, 'a')).toBe(
    "node(s) didn't match the requested node name",
  )
  expect([
    runPluginFilter(nodeNamePlugin, { nodeName: 'a' }, cache, 'a'),
    runPluginFilter(nodeNamePlugin, { nodeName: '' }, cache, 'a'),
  ]).toEqual(['', ''])
})
