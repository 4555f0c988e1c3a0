import { describe, expect, test } from 'vitest'
import {
  formatLabelSelector,
  formatSelectorAsGoStruct,
  matchesLabelRequirements,
  matchesLabelSelector,
  matchesLabelSet,
  matchesNodeSelectorTerm,
  matchesNodeSelectorTerms,
} from '#api/selectors/selector'

const labels = { app: 'web', tier: 'front', cpus: '8' }

test('a label set matches when all of its labels are present', () => {
  expect(matchesLabelSet({ app: 'web' }, labels)).toBe(true)
  expect(matchesLabelSet({ app: 'web', x: 'y' }, labels)).toBe(false)
  expect(matchesLabelSet({}, undefined)).toBe(true)
  expect(matchesLabelSet({ app: 'web' }, undefined)).toBe(false)
})
test('an absent selector matches nothing, an empty one everything', () => {
  expect(matchesLabelSelector(undefined, labels)).toBe(false)
  expect(matchesLabelSelector({}, labels)).toBe(true)
})
describe('a requirement', () => {
  test.each([
    ['In', ['web', 'api'], 'app', true],
    ['In', ['api'], 'app', false],
    ['In', ['api'], 'missing', false],
    ['NotIn', ['api'], 'app', true],
    ['NotIn', ['web'], 'missing', true],
    ['Exists', [], 'app', true],
    ['DoesNotExist', [], 'app', false],
    ['Gt', ['4'], 'cpus', true],
    ['Lt', ['4'], 'cpus', false],
    ['Gt', ['x'], 'cpus', false],
    ['Gt', ['4'], 'app', false],
    ['Like', ['web'], 'app', false],
  ])('%s %j of %s: %s', (operator, values, key, met) => {
    expect(matchesLabelSelector({ matchLabels: {}, matchExpressions: [{ key, operator, values }] }, labels)).toBe(met)
    expect(matchesLabelRequirements([{ key, operator: operator as 'In', values }], labels)).toBe(met)
  })
})
describe('a node selector term', () => {
  const node = { metadata: { name: 'node-1', labels: { zone: 'a' } } }
  test('matches nothing when empty', () => {
    expect(matchesNodeSelectorTerm({}, node)).toBe(false)
  })
  test('matches on node labels and the node name', () => {
    const zone = { key: 'zone', operator: 'In', values: ['a'] }
    const name = { key: 'metadata.name', operator: 'In', values: ['node-1'] }
    expect(matchesNodeSelectorTerms([{ matchExpressions: [zone], matchFields: [name] }], node)).toBe(true)
    expect(
      matchesNodeSelectorTerms(
        [{ matchFields: [{ ...name, values: ['node-2'] }] }, { matchExpressions: [zone] }],
        node,
      ),
    ).toBe(true)
    expect(matchesNodeSelectorTerms([{ matchFields: [{ ...name, operator: 'NotIn' }] }], node)).toBe(false)
  })
})
test('formats a selector as kubectl does', () => {
  const matchExpressions = [
    { key: 'q', operator: 'NotIn', values: ['z', 'y'] },
    { key: 'b', operator: 'Exists' },
    { key: 'c', operator: 'DoesNotExist' },
    { key: 'd', operator: 'In', values: ['x'] },
  ]
  expect(formatLabelSelector({ matchLabels: { a: 'b' }, matchExpressions })).toBe('a=b,b,!c,d in (x),q notin (y,z)')
  expect(formatLabelSelector(undefined)).toBe('')
})

test('formats a selector like Go', () => {
  expect(formatSelectorAsGoStruct(undefined)).toBe('nil')
  expect(formatSelectorAsGoStruct({ matchLabels: { tier: 'a', app: 'x' } })).toBe(
    '&LabelSelector{MatchLabels:map[string]string{app: x,tier: a,},MatchExpressions:[]LabelSelectorRequirement{},}',
  )
  const matchExpressions = [
    { key: 'app', operator: 'In', values: ['x', 'y'] },
    { key: 'old', operator: 'Exists' },
  ]
  expect(formatSelectorAsGoStruct({ matchExpressions })).toBe(
    '&LabelSelector{MatchLabels:map[string]string{},MatchExpressions:[]LabelSelectorRequirement{LabelSelectorRequirement{Key:app,Operator:In,Values:[x y],},LabelSelectorRequirement{Key:old,Operator:Exists,Values:[],},},}',
  )
})
