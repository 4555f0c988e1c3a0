import { expect, test } from 'vitest'
import { formatUnmarshalError, getJsonKind } from '#api/schema/unmarshal-error'

test('classifies JSON values', () => {
  expect([{}, [], 'x', 1, true, null].map(getJsonKind)).toEqual(['object', 'array', 'string', 'number', 'bool', 'null'])
})
test('names the expected Go type', () => {
  const location = { path: 'spec.ports[0].port', struct: 'io.k8s.api.core.v1.ServicePort', field: 'port' }
  expect(formatUnmarshalError({ type: 'integer', format: 'int32' }, 'x', location)).toBe(
    'json: cannot unmarshal string into Go struct field ServicePort.spec.ports.port of type int32',
  )
  expect(
    formatUnmarshalError({ type: 'object', additionalProperties: { type: 'string' } }, [], { ...location, struct: '' }),
  ).toBe('json: cannot unmarshal array into Go value of type map[string]string')
})
test('includes the value of an out-of-range number', () => {
  const location = { path: 'spec.maxSurge', struct: 'io.k8s.api.apps.v1.RollingUpdateDeployment', field: 'maxSurge' }
  expect(formatUnmarshalError({ 'x-kubernetes-int-or-string': true }, 2 ** 31, location)).toMatch(
    /cannot unmarshal number 2147483648 into .* of type int32$/,
  )
})
test('reports the offset of the first invalid base64 byte', () => {
  const location = { path: 'data', struct: 'io.k8s.api.core.v1.Secret', field: 'data' }
  expect(formatUnmarshalError({ type: 'string', format: 'byte' }, 'hunter2!', location)).toBe(
    'illegal base64 data at input byte 7',
  )
})
