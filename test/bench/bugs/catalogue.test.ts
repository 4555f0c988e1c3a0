import { readdirSync } from 'node:fs'
import { expect, test } from 'vitest'
import { BUGS, hasRightCause } from './catalogue.ts'

test('the benchmark has every scenario of the catalogue', () => {
  expect(BUGS.map(({ name }) => `${name}.ts`).sort()).toEqual(readdirSync('docs/examples/bugs/scenarios').sort())
})

test.each([
  ['a note is kept', ['crash'], 'crash', true],
  ['a note is kept', ['pause', 'crash'], 'crash', true],
  ['a note is kept', [], 'none', true],
  ['a note is kept', ['pause'], 'crash', false],
  ['a note is kept', [], 'crash', false],
  ['no answer', ['crash'], 'crash', false],
] as const)('"%s" after %j has the cause %s: %s', (message, kinds, cause, expected) => {
  const bug = { name: 'notes', violates: 'a note is kept', causes: [cause] }
  expect(hasRightCause(bug, { message, faults: kinds.map((kind) => ({ kind })) })).toBe(expected)
})
