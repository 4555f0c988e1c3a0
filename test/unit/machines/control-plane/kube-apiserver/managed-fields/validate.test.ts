import { expect, test } from 'vitest'
import { findResourceByName, type ResourceInfo } from '#api/schema/schema'
import { validateApplyConfiguration } from '#machines/control-plane/kube-apiserver/managed-fields/validate'
import { profile } from '#test/support/profile'

const { schema } = findResourceByName(profile, 'deployments.apps') as ResourceInfo
const validatePodSpec = (spec: object) => validateApplyConfiguration(schema, { spec: { template: { spec } } })
const POD_SPEC_PATH = '.spec.template.spec'

test('accepts a valid configuration, with quantities and ports as strings or numbers', () => {
  const resources = { requests: { cpu: 1, memory: '1Gi' } }
  const containers = [{ name: 'a', resources, livenessProbe: { httpGet: { port: 'web' } }, env: null }]
  expect(validatePodSpec({ containers })).toEqual([])
  expect(validateApplyConfiguration(schema, { metadata: { labels: { a: 'b' } }, spec: { replicas: 2 } })).toEqual([])
})
test.each([
  [{ nodeName: 5 }, `${POD_SPEC_PATH}.nodeName: expected string, got &value.valueUnstructured{Value:5}`],
  [
    { nodeName: { a: ['b'] } },
    `${POD_SPEC_PATH}.nodeName: expected string, got &value.valueUnstructured{Value:map[string]interface {}{"a":[]interface {}{"b"}}}`,
  ],
  [{ hostPID: 'yes' }, `${POD_SPEC_PATH}.hostPID: expected boolean, got &{yes}`],
  [{ priority: 'high' }, `${POD_SPEC_PATH}.priority: expected numeric (int or float), got string`],
  [{ containers: { name: 'a' } }, `${POD_SPEC_PATH}.containers: expected list, got &{map[name:a]}`],
  [{ securityContext: 'none' }, `${POD_SPEC_PATH}.securityContext: expected map, got &{none}`],
  [
    { containers: [{ name: 'a', port: 1 }] },
    `${POD_SPEC_PATH}.containers[name="a"].port: field not declared in schema`,
  ],
  [{ containers: [{ name: 'a' }, { name: 'a' }] }, `${POD_SPEC_PATH}.containers: duplicate entries for key [name="a"]`],
  [
    { containers: [{ name: 'a', args: ['x', 1] }] },
    `${POD_SPEC_PATH}.containers[name="a"].args[1]: expected string, got &value.valueUnstructured{Value:1}`,
  ],
])('reports %j with its path', (spec, message) => {
  expect(validatePodSpec(spec)).toEqual([message])
})
test('stops validating a list at an item with a missing key, unless the key has a default', () => {
  expect(validatePodSpec({ containers: [{ image: 'a' }] })).toEqual([])
  const items = { type: 'object', properties: { id: { type: 'string' } } } as const
  const keyed = { type: 'array', 'x-kubernetes-list-type': 'map', 'x-kubernetes-list-map-keys': ['id'], items } as const
  expect(validateApplyConfiguration({ type: 'object', properties: { a: keyed } }, { a: [{}, { id: 1 }] })).toEqual([
    '.a: element 0: associative list with keys has an element that omits key field "id" (and doesn\'t have default value)',
  ])
})
test('set items must be unique scalars', () => {
  expect(validateApplyConfiguration(schema, { metadata: { finalizers: ['a', 'a'] } })).toEqual([
    '.metadata.finalizers: duplicate entries for key [="a"]',
  ])
  expect(validateApplyConfiguration(schema, { metadata: { finalizers: [{}] } })).toEqual([
    ".metadata.finalizers: element 0: associative list without keys has an element that's a map type",
  ])
})
