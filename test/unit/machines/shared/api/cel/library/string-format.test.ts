import { expect, test } from 'vitest'
import { formatCelString } from '#api/cel/library/string-format'

test.each<[string, readonly unknown[], string]>([
  ['%s is %d', ['a', 3n], 'a is 3'],
  ['%s', [[1n, 'a', { b: null }]], '[1, "a", {"b":null}]'],
  ['100%%', [], '100%'],
  ['%.2f %f', [1.567, 2n], '1.57 2.000000'],
  ['%x %X %x', [255n, 255n, 'hi'], 'ff FF 6869'],
  ['%b %b %o', [5n, true, 8n], '101 1 10'],
  ['%e', [0.00012], '1.200000\u202f×\u202f10⁻⁰⁴'],
])('%s', (pattern, args, expected) => expect(formatCelString(pattern, args)).toBe(expected))

test.each<[string, readonly unknown[], string]>([
  ['%d', ['a'], 'error during formatting: decimal clause can only be used on integers, was given string'],
  ['%f', ['a'], 'error during formatting: fixed-point clause can only be used on doubles, was given string'],
  ['%o', [1.5], 'error during formatting: octal clause can only be used on integers, was given double'],
  ['%s %s', ['a'], 'index 1 out of range'],
  ['%q', ['a'], 'could not parse formatting clause: unrecognized formatting clause "q"'],
])('%s throws a formatting error', (pattern, args, message) =>
  expect(() => formatCelString(pattern, args)).toThrow(message),
)
