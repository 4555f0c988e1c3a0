import { expect, test } from 'vitest'
import { nodeUnschedulablePlugin } from '#machines/control-plane/kube-scheduler/plugins/node-unschedulable'
import { makeNode, makeSchedulerCache } from '#test/support/fixtures/scheduler'
import { runPluginFilter } from './helpers.ts'

test('a cordoned node accepts only pods that tolerate the unschedulable taint', () => {
  const cache = makeSchedulerCache([makeNode('a'), makeNode('b', { spec: { unschedulable: true } } as object)])
  const tolerations = [{ key: 'node.kubernetes.io/unschedulable', operator: 'Exists' }]
  expect(runPluginFilter(nodeUnschedulablePlugin, {}, cache, 'a')).toBe('')
  expect(runPluginFilter(nodeUnschedulablePlugin, {}, cache, 'b')).toBe('node(s) were unschedulable')
  expect(runPluginFilter(nodeUnschedulablePlugin, { tolerations }, cache, 'b')).toBe('')
})
