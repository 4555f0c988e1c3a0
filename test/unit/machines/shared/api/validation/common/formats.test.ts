import { describe, expect, test } from 'vitest'
import * as formats from '#api/validation/common/formats'

describe.each([
  ['validateDns1123Label', ['a', 'my-name', '1'], ['', 'A', '-a', 'a-', 'a.b', 'x'.repeat(64)]],
  ['validateDns1123Subdomain', ['a.b', 'example.com'], ['', 'a..b', 'A.b', 'x'.repeat(254)]],
  ['validateDns1035Label', ['a1'], ['1a', 'A', 'x'.repeat(64)]],
  ['validateWildcardDns1123Subdomain', ['*.a.b'], ['*', 'a.b']],
  ['validateQualifiedName', ['a', 'a.b/c', 'A_b.c'], ['', '/a', 'a/', 'a/b/c', 'a b', 'x'.repeat(64)]],
  ['validateLabelValue', ['', 'a', 'A_1.b'], ['-', 'a-', 'a b', 'x'.repeat(64)]],
  ['validateConfigMapKey', ['a.B_c-d', '.a'], ['', '.', '..', '..a', 'a b', 'x'.repeat(254)]],
  ['validateCIdentifier', ['_a1'], ['1a', 'a-b']],
  ['validateRelaxedEnvVarName', ['A_B', 'a b', 'x.y'], ['', 'a=b', 'é']],
  ['validatePortName', ['http', 'a-1'], ['', '80', 'A', 'a--b', '-a', 'x'.repeat(16)]],
  ['validatePathSegmentName', ['a:b', 'A'], ['.', '..', 'a/b', 'a%b']],
] as const)('%s', (name, good, bad) => {
  const rule = formats[name]
  test.each(good)('accepts "%s"', (text) => {
    expect(rule(text)).toEqual([])
  })
  test.each(bad)('rejects "%s"', (text) => {
    expect(rule(text).length).toBeGreaterThan(0)
  })
})
test('error messages match upstream', () => {
  expect(formats.validateDns1123Label('a.b')).toEqual(['must not contain dots'])
  expect(formats.validateDns1123Label('A')[0]).toBe(
    "a lowercase RFC 1123 label must consist of lower case alphanumeric characters or '-', and must start and end with an alphanumeric character (e.g. 'my-name',  or '123-abc', regex used for validation is '[a-z0-9]([-a-z0-9]*[a-z0-9])?')",
  )
  expect(formats.validatePortNumber(0)).toEqual(['must be between 1 and 65535, inclusive'])
  expect(formats.validatePortNumber(80)).toEqual([])
})
