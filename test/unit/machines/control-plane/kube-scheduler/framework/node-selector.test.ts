import { describe, expect, test } from 'vitest'
import {
  findNodeSelectorError,
  matchesNodeSelectorTerm,
  matchesRequiredNodeAffinity,
} from '#machines/control-plane/kube-scheduler/framework/node-selector'
import { makeNode, makePodWithRequests } from '#test/support/fixtures/scheduler'

const n = makeNode('n', { metadata: { labels: { disk: 'ssd', gen: '5' } } } as object)
const expression = (key: string, operator: string, ...values: string[]) => ({
  matchExpressions: [{ key, operator, values }],
})
const field = (operator: string, ...values: string[]) => ({ matchFields: [{ key: 'metadata.name', operator, values }] })

describe('a node selector term', () => {
  test.each([
    [expression('disk', 'In', 'ssd', 'hdd'), true],
    [expression('disk', 'NotIn', 'ssd'), false],
    [expression('disk', 'Exists'), true],
    [expression('pool', 'DoesNotExist'), true],
    [expression('gen', 'Gt', '4'), true],
    [expression('gen', 'Lt', '5'), false],
    [expression('gen', 'Gt', '-1'), false],
    [field('In', 'n'), true],
    [field('NotIn', 'n'), false],
    [field('In', 'n', 'm'), false],
    [{}, false],
  ])('%j matches: %s', (term, expected) => {
    expect(matchesNodeSelectorTerm(term, n)).toBe(expected)
  })
  test('ignores name requirements in label-only checks, as used for volumes', () => {
    const labels = makeNode('', { metadata: { labels: { disk: 'ssd' } } } as object)
    expect([
      matchesNodeSelectorTerm(field('In', 'n'), labels),
      matchesNodeSelectorTerm(field('In', 'n', 'm'), labels),
    ]).toEqual([true, false])
  })
  test('reports the upstream error messages when invalid', () => {
    expect(findNodeSelectorError([expression('disk', 'In', 'ssd')])).toBeUndefined()
    expect(findNodeSelectorError([{}, expression('gen', 'Gt', '-1')])).toMatch(
      /^\[1\]\.matchExpressions\[0\]\.values\[0\]\[gen\]: Invalid value: "-1": a valid label/,
    )
    expect(findNodeSelectorError([expression('gen', 'Gt', 'x')])).toMatch(/the value must be an integer$/)
    expect(findNodeSelectorError([expression('gen', 'Gt', ' 5')])).toMatch(
      /^\[\[0\].*must be an integer, \[0\].*a valid label/,
    )
    expect(findNodeSelectorError([expression('a', 'In', '-'), expression('b', 'In', '-')])).toMatch(/^\[\[0\].*, \[1\]/)
  })
})
test('a node must match the nodeSelector and one of the required terms', () => {
  const affinity = (...nodeSelectorTerms: object[]) => ({
    nodeAffinity: { requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms } },
  })
  const matchesSpec = (spec: object) => matchesRequiredNodeAffinity(makePodWithRequests('web', { spec } as object), n)
  expect(matchesSpec({})).toBe(true)
  expect(matchesSpec({ nodeSelector: { disk: 'hdd' } })).toBe(false)
  expect(matchesSpec({ affinity: affinity({}, expression('disk', 'Exists')) })).toBe(true)
  expect(matchesSpec({ nodeSelector: { disk: 'ssd' }, affinity: affinity({}) })).toBe(false)
})
