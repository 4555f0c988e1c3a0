import { readdirSync } from 'node:fs'
import { expect, test } from 'vitest'
import { CATALOGUE, hasRightCause, INDEPENDENT } from './catalogue.ts'

test.each([CATALOGUE, INDEPENDENT])('the benchmark has every scenario of $folder', ({ bugs, folder }) => {
  expect(bugs.map(({ name }) => `${name}.ts`).sort()).toEqual(readdirSync(folder).sort())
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
