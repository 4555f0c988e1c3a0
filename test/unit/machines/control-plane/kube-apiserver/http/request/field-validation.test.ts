import { expect, test } from 'vitest'
import { findResourceByName, type ResourceInfo } from '#api/schema/schema'
import { applyFieldValidation } from '#machines/control-plane/kube-apiserver/http/request/field-validation'
import { profile } from '#test/support/profile'

const configMaps = findResourceByName(profile, 'configmaps') as ResourceInfo
const body = { kind: 'ConfigMap', apiVersion: 'v1', metadata: { name: 'a', unknown: 1 }, dat: {} }

test('unknown fields cause warnings, except in Ignore mode', () => {
  const warnings = ['unknown field "metadata.unknown"', 'unknown field "dat"']
  expect(applyFieldValidation('', configMaps, { method: 'POST', body })).toEqual(warnings)
  expect(applyFieldValidation('Warn', configMaps, { method: 'PUT', body })).toEqual(warnings)
  expect(applyFieldValidation('Ignore', configMaps, { method: 'POST', body })).toEqual([])
})
test('Strict mode rejects unknown fields', () => {
  expect(applyFieldValidation('Strict', configMaps, { method: 'POST', body })).toMatchObject({
    code: 400,
    message:
      'ConfigMap in version "v1" cannot be handled as a ConfigMap: strict decoding error: unknown field "metadata.unknown", unknown field "dat"',
  })
  expect(
    applyFieldValidation('Strict', configMaps, { method: 'PATCH', body: { foo: 1 }, patchType: 'strategic' }),
  ).toMatchObject({
    code: 422,
    message: ' "" is invalid: patch: Invalid value: "map[foo:1]": strict decoding error: unknown field "foo"',
  })
})
test('unknown fields in JSON Patch operations are reported', () => {
  const text = '[{"op":"remove","path":"/data/a","to":1}]'
  const input = { method: 'PATCH', patchType: 'json', body: JSON.parse(text) as unknown, text } as const
  expect(applyFieldValidation('', configMaps, input)).toEqual(['json patch unknown field "[0].to"'])
})
test('strategic merge patch directives are not unknown fields', () => {
  const patch = { metadata: { $retainKeys: ['a'] }, data: null }
  expect(applyFieldValidation('Strict', configMaps, { method: 'PATCH', body: patch, patchType: 'strategic' })).toEqual(
    [],
  )
})
