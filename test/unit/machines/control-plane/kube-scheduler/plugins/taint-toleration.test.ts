import { expect, test } from 'vitest'
import { taintTolerationPlugin } from '#machines/control-plane/kube-scheduler/plugins/taint-toleration'
import { makeNode, makeSchedulerCache } from '#test/support/fixtures/scheduler'
import { runPluginFilter, runPluginScore } from './helpers.ts'

const tainted = (name: string, effect: string, ...keys: string[]) =>
  makeNode(name, { spec: { taints: keys.map((key) => ({ key, effect })) } } as object)
const cache = makeSchedulerCache([
  makeNode('a'),
  tainted('b', 'PreferNoSchedule', 'x', 'y'),
  tainted('c', 'NoExecute', 'x'),
])

test('rejects a node with an untolerated taint', () => {
  expect(runPluginFilter(taintTolerationPlugin, {}, cache, 'c')).toBe('node(s) had untolerated taint {x: }')
  expect(runPluginFilter(taintTolerationPlugin, { tolerations: [{ operator: 'Exists' }] }, cache, 'c')).toBe('')
  expect(runPluginFilter(taintTolerationPlugin, {}, cache, 'b')).toBe('')
})
test('prefers nodes with fewer untolerated PreferNoSchedule taints', () => {
  expect(runPluginScore(taintTolerationPlugin, {}, cache)).toEqual({ raw: [0, 2, 0], normalized: [100, 0, 100] })
  const tolerations = [
    { key: 'x', operator: 'Exists', effect: 'PreferNoSchedule' },
    { key: 'y', operator: 'Exists', effect: 'NoSchedule' },
  ]
  expect(runPluginScore(taintTolerationPlugin, { tolerations }, cache).raw).toEqual([0, 1, 0])
})
