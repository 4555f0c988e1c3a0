import { expect, test } from 'vitest'
import { createNodeAffinityPlugin } from '#machines/control-plane/kube-scheduler/plugins/node-affinity'
import { makeNode, makeSchedulerCache } from '#test/support/fixtures/scheduler'
import { runPluginFilter, runPluginPrePhase, runPluginScore } from './helpers.ts'

const nodeAffinity = createNodeAffinityPlugin({})
const cache = makeSchedulerCache([makeNode('a', { metadata: { labels: { disk: 'ssd' } } } as object), makeNode('b')])
const nameTerm = (...values: string[]) => ({ matchFields: [{ key: 'metadata.name', operator: 'In', values }] })
const ssd = { matchExpressions: [{ key: 'disk', operator: 'In', values: ['ssd'] }] }
const required = (...nodeSelectorTerms: object[]) => ({
  affinity: { nodeAffinity: { requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms } } },
})
const preferred = (weight: number, preference: object) => ({
  affinity: { nodeAffinity: { preferredDuringSchedulingIgnoredDuringExecution: [{ weight, preference }] } },
})

test('is skipped unless the pod has a node selector or required affinity', () => {
  const preFilter = (spec: object) => runPluginPrePhase(nodeAffinity, 'preFilter', spec, cache)
  expect([preFilter({}), preFilter({ nodeSelector: { a: 'b' } }), preFilter(required(ssd))]).toEqual([
    'skip',
    'on all',
    'on all',
  ])
})
test('PreFilter restricts the pod to the nodes named in its terms', () => {
  expect(runPluginPrePhase(nodeAffinity, 'preFilter', required(nameTerm('b'), nameTerm('a')), cache)).toBe('on a,b')
  expect(runPluginPrePhase(nodeAffinity, 'preFilter', required(nameTerm('b'), ssd), cache)).toBe('on all')
  const conflicting = { matchFields: [...nameTerm('a').matchFields, ...nameTerm('b').matchFields] }
  expect(runPluginPrePhase(nodeAffinity, 'preFilter', required(conflicting), cache)).toBe(
    'UnschedulableAndUnresolvable: pod affinity terms conflict',
  )
})
test('rejects nodes that do not match', () => {
  expect(runPluginFilter(nodeAffinity, required(ssd), cache, 'a')).toBe('')
  expect(runPluginFilter(nodeAffinity, required(ssd), cache, 'b')).toBe(
    "node(s) didn't match Pod's node affinity/selector",
  )
})
test('preferred terms add their weights', () => {
  expect(runPluginScore(nodeAffinity, preferred(7, ssd), cache)).toEqual({ raw: [7, 0], normalized: [100, 0] })
  expect(runPluginPrePhase(nodeAffinity, 'preScore', {}, cache)).toBe('skip')
  const invalidTerm = { matchExpressions: [{ key: 'gen', operator: 'Gt', values: ['-1'] }] }
  expect(runPluginPrePhase(nodeAffinity, 'preScore', preferred(1, invalidTerm), cache)).toMatch(/^Error: \[0\]/)
})
