import { expect, test } from 'vitest'
import {
  createFieldSet,
  FIELD_SET_LEAF,
  formatPathElement,
  getChildPathElements,
  intersectFieldSets,
  isFieldSetMember,
  listFieldPaths,
  subtractFieldSets,
  unionFieldSets,
} from '#machines/control-plane/kube-apiserver/managed-fields/field-set'

const a = { 'f:spec': { 'f:replicas': {}, 'f:paused': {} } }
const b = { 'f:spec': { '.': {}, 'f:replicas': {} } }

test('computes union, intersection and difference', () => {
  expect(unionFieldSets(a, b)).toEqual({ 'f:spec': { '.': {}, 'f:paused': {}, 'f:replicas': {} } })
  expect(intersectFieldSets(a, b)).toEqual({ 'f:spec': { 'f:replicas': {} } })
  expect(subtractFieldSets(a, b)).toEqual({ 'f:spec': { 'f:paused': {} } })
  expect(subtractFieldSets(a, a)).toBeUndefined()
})
test('a node with children is a member only if it has a "." key', () => {
  expect([isFieldSetMember(FIELD_SET_LEAF), isFieldSetMember(a['f:spec']), isFieldSetMember(b['f:spec'])]).toEqual([
    true,
    false,
    true,
  ])
  expect(getChildPathElements(b['f:spec'])).toEqual(['f:replicas'])
  expect(createFieldSet(false, { 'f:a': undefined })).toBeUndefined()
})
test('formats members as readable paths', () => {
  const item = 'k:{"containerPort":80,"protocol":"TCP"}'
  expect(listFieldPaths({ 'f:ports': { [item]: { '.': {}, 'f:name': {} } } })).toEqual([
    '.ports[containerPort=80,protocol="TCP"]',
    '.ports[containerPort=80,protocol="TCP"].name',
  ])
  expect(formatPathElement('v:"a"')).toBe('[="a"]')
})
