import { expect, test } from 'vitest'
import {
  validateConfigMap,
  validateImmutableData,
  validateSecret,
  validateSecretUpdate,
} from '#api/validation/core/config-maps-and-secrets'
import { collectValidationErrors } from '../collect-errors.ts'

test('a ConfigMap needs valid, unique keys and at most 1 MiB of data', () => {
  const validate = (map: object) => collectValidationErrors((errors) => validateConfigMap(errors, map as never))
  expect(validate({ data: { 'a.b': 'c' } })).toEqual([])
  expect(validate({ data: { '..': '' } })).toEqual([`data[..]: Invalid value: "..": must not be '..'`])
  expect(validate({ data: { a: '' }, binaryData: { a: '', 'b c': '' } })).toHaveLength(2)
  expect(validate({ data: { a: 'x'.repeat(1_048_577) } })).toEqual(['[]: Too long: may not be more than 1048576 bytes'])
})
test.each([
  ['kubernetes.io/tls', { 'tls.crt': '' }, ['data[tls.key]: Required value']],
  ['kubernetes.io/basic-auth', {}, ['data[username]: Required value', 'data[password]: Required value']],
  ['kubernetes.io/basic-auth', { username: '' }, []],
  ['kubernetes.io/ssh-auth', {}, ['data[ssh-privatekey]: Required value']],
  ['kubernetes.io/dockercfg', {}, ['data[.dockercfg]: Required value']],
  [
    'kubernetes.io/dockerconfigjson',
    { '.dockerconfigjson': 'YWJj' },
    [
      'data[.dockerconfigjson]: Invalid value: "<secret contents redacted>": invalid character \'a\' looking for beginning of value',
    ],
  ],
  ['kubernetes.io/dockerconfigjson', { '.dockerconfigjson': 'W10=' }, 1],
  ['kubernetes.io/dockerconfigjson', { '.dockerconfigjson': 'e30=' }, []],
  [
    'kubernetes.io/service-account-token',
    {},
    ['metadata.annotations[kubernetes.io/service-account.name]: Required value'],
  ],
  ['Opaque', { 'a b': '' }, 1],
])('a Secret of type %s with %j', (type, data, expected) => {
  const errors = collectValidationErrors((errorList) =>
    validateSecret(errorList, { metadata: { name: 's' }, type, data } as never),
  )
  expect(typeof expected === 'number' ? errors.length : errors).toEqual(expected)
})
test('rejects changes to immutable data and to the type of a Secret', () => {
  const previous = { immutable: true, data: { a: 'b' }, binaryData: {} }
  expect(
    collectValidationErrors((errors) => validateImmutableData(errors, { data: {}, binaryData: { x: '' } }, previous)),
  ).toEqual([
    'immutable: Forbidden: field is immutable when `immutable` is set',
    'data: Forbidden: field is immutable when `immutable` is set',
    'binaryData: Forbidden: field is immutable when `immutable` is set',
  ])
  expect(collectValidationErrors((errors) => validateImmutableData(errors, {}, { data: { a: 'b' } }))).toEqual([])
  expect(
    collectValidationErrors((errors) =>
      validateSecretUpdate(errors, { type: 'a/b' } as never, { type: 'Opaque' } as never),
    ),
  ).toEqual(['type: Invalid value: "a/b": field is immutable'])
})
