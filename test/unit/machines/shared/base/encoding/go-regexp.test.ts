import { expect, test } from 'vitest'
import type { CelProgram } from '#api/cel/engine'
import { getKubernetesCelEnvironment } from '#api/cel/kubernetes'
import { validateStringAgainstSchema } from '#api/validation/custom-resources/scalars'
import type { ErrorList } from '#api/validation/field-errors'
import { findRegexpError } from '#base/encoding/go-regexp'

const invalidPatterns: readonly (readonly [pattern: string, reason: string])[] = [
  ['a(b', 'missing closing ): `a(b`'],
  ['(?:', 'missing closing ): `(?:`'],
  ['a[b', 'missing closing ]: `[b`'],
  ['[a\\]', 'missing closing ]: `[a\\]`'],
  ['a)', 'unexpected ): `a)`'],
  ['*', 'missing argument to repetition operator: `*`'],
  ['a|*', 'missing argument to repetition operator: `*`'],
  ['a**', 'invalid nested repetition operator: `**`'],
  ['a{2,1}', 'invalid repeat count: `{2,1}`'],
  ['a{1001}', 'invalid repeat count: `{1001}`'],
  ['(?=x)', 'invalid or unsupported Perl syntax: `(?=`'],
  ['a\\', 'trailing backslash at end of expression: ``'],
  ['\\q', 'invalid escape sequence: `\\q`'],
  ['\\1', 'invalid escape sequence: `\\1`'],
]
test.each(invalidPatterns)('rejects the pattern %s', (pattern, reason) => {
  expect(findRegexpError(pattern)).toBe(`error parsing regexp: ${reason}`)
})
test.each([
  '^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$',
  '(?i)a+?b{2,}?',
  '(?P<name>[^]]|[]x]|\\d\\.\\-\\/)',
  'x{,2}',
  '[[:alpha:]_]\\pL',
  '^(a|b|)$',
  '',
])('accepts the pattern %s', (pattern) => {
  expect(findRegexpError(pattern)).toBeUndefined()
})

test.each([
  ['^(?i)(red|green)$', 'Red', 'blue'],
  ['^[a-z]+\\-[a-z\\_]+$', 'a-b_c', 'ab'],
  ['^[[:alpha:]]+$', 'abc', 'a1'],
  ['^([a-z0-9]+-?)+$', 'a-b', `${'a'.repeat(80)}_`],
])('schemas and CEL match %s as Go does', (pattern, matching, other) => {
  const program = getKubernetesCelEnvironment()
    .withVariables({ text: 'string', pattern: 'string' })
    .compile('text.matches(pattern)') as CelProgram
  for (const text of [matching, other]) {
    const errors: ErrorList = []
    validateStringAgainstSchema(errors, 'spec', { pattern }, text)
    expect(errors).toHaveLength(text === matching ? 0 : 1)
    expect(program.run({ text, pattern })).toEqual({ value: text === matching })
  }
})
