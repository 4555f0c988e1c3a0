import { expect, test } from 'vitest'
import {
  validateEnv,
  validateEnvFrom,
  validateObjectFieldSelector,
  validateResourceFieldSelector,
} from '#api/validation/core/pod/environment'
import { collectValidationErrors } from '#test/unit/machines/shared/api/validation/collect-errors'

const validate = (variable: object) =>
  collectValidationErrors((errors) => validateEnv(errors, 'e', [variable as never]))
test.each([
  [{ name: 'A', value: 'b' }, []],
  [{ name: '' }, ['e[0].name: Required value']],
  [
    { name: 'A', valueFrom: {} },
    [
      'e[0].valueFrom: Invalid value: "": must specify one of: `fieldRef`, `resourceFieldRef`, `configMapKeyRef` or `secretKeyRef`',
    ],
  ],
  [
    { name: 'A', value: 'x', valueFrom: { secretKeyRef: { name: 's', key: 'k' } } },
    ['e[0].valueFrom: Invalid value: "": may not be specified when `value` is not empty'],
  ],
  [
    { name: 'A', valueFrom: { secretKeyRef: { name: 's', key: 'k' }, configMapKeyRef: { name: 's', key: '' } } },
    [
      'e[0].valueFrom.configMapKeyRef.key: Required value',
      'e[0].valueFrom: Invalid value: "": may not have more than one field specified at a time',
    ],
  ],
  [
    { name: 'A', valueFrom: { fieldRef: { apiVersion: 'v1', fieldPath: 'spec.foo' } } },
    [
      'e[0].valueFrom.fieldRef.fieldPath: Invalid value: "spec.foo": error converting fieldPath: field label not supported: spec.foo',
    ],
  ],
  [{ name: 'A', valueFrom: { resourceFieldRef: { resource: 'limits.cpu', divisor: '1m' } } }, []],
])('%j', (variable, expected) => {
  expect(validate(variable)).toEqual(expected)
})
test.each([
  [{ apiVersion: '', fieldPath: 'x' }, 'f.apiVersion: Required value'],
  [{ apiVersion: 'v1', fieldPath: '' }, 'f.fieldPath: Required value'],
  [
    { apiVersion: 'v1', fieldPath: 'status.phase' },
    'f.fieldPath: Unsupported value: "status.phase": supported values: "metadata.name"',
  ],
  [
    { apiVersion: 'v1', fieldPath: "spec.x['a']" },
    'f.fieldPath: Invalid value: "spec.x[\'a\']": error converting fieldPath: field label does not support subscript: spec.x',
  ],
])('field %j', (reference, expected) => {
  expect(
    collectValidationErrors((errors) => validateObjectFieldSelector(errors, 'f', reference, ['metadata.name'])),
  ).toEqual([expected])
})
test('a fieldPath may select a label or annotation by key', () => {
  const validate = (fieldPath: string) =>
    collectValidationErrors((errors) => validateObjectFieldSelector(errors, 'f', { apiVersion: 'v1', fieldPath }, []))
  expect(validate("metadata.labels['a.b/c']")).toEqual([])
  expect(validate("metadata.annotations['A']")).toEqual([])
  expect(validate("metadata.labels['a b']")).toHaveLength(1)
})
test.each([
  [{ resource: '' }, 1],
  [{ resource: 'limits.foo' }, 1],
  [{ resource: 'limits.hugepages-2Mi' }, 0],
  [{ resource: 'limits.cpu', divisor: '1Mi' }, 1],
])('resource %j', (reference, count) => {
  expect(
    collectValidationErrors((errors) => validateResourceFieldSelector(errors, 'f', reference as never, false)),
  ).toHaveLength(count)
})
test('a resourceFieldRef in a volume requires containerName', () => {
  expect(
    collectValidationErrors((errors) => validateResourceFieldSelector(errors, 'f', { resource: 'limits.cpu' }, true)),
  ).toEqual(['f.containerName: Required value'])
})
test('envFrom requires exactly one valid ConfigMap or Secret reference', () => {
  const validate = (source: object) => collectValidationErrors((errors) => validateEnvFrom(errors, 'e', [source]))
  expect(validate({ configMapRef: { name: 'c' }, prefix: 'P_' })).toEqual([])
  expect(validate({})).toEqual(['e: Invalid value: "": must specify one of: `configMapRef` or `secretRef`'])
  expect(validate({ configMapRef: { name: '' }, secretRef: { name: 'A' } })).toHaveLength(3)
})
