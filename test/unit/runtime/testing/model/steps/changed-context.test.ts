import { expect, test } from 'vitest'
import { SecretRedactor } from '#runtime/inspection/redaction/redact'
import type { PlannedStep } from '#runtime/testing/model/paths/path'
import { formatChangedContext, getChangedContext } from '#runtime/testing/model/steps/changed-context'

function listChanges(...contexts: unknown[]) {
  const redactor = new SecretRedactor()
  redactor.learnValue('73194417')
  const path = contexts.map((context) => ({ state: { context } }) as PlannedStep)
  return path.map((_, i) => getChangedContext(path, i, redactor))
}

test('the first step has all fields, and a later one those whose value has changed', () => {
  expect(listChanges({ a: [1], b: 1, c: undefined }, { a: [1], b: 2 }, { a: [1], d: 1 })).toEqual([
    { a: [1], b: 1, c: '<undefined>' },
    { b: 2 },
    { b: '<undefined>', d: 1 },
  ])
  expect(listChanges(undefined, undefined)).toEqual([{}, {}])
})

const cycle: unknown[] = []
cycle.push(cycle)

test.each<[unknown, unknown]>([
  [
    [null, true, NaN, 5n, /a/, () => 1],
    [null, true, 'NaN', '5n', '/a/', '<function>'],
  ],
  [new Date(0), '1970-01-01T00:00:00.000Z'],
  [new Map([[1, new Set([2])]]), { Map: [[1, { Set: [2] }]] }],
  [new Map([['password', 'a']]), { Map: [['password', '<redacted>']] }],
  [
    { name: 'DB_PASSWORD', value: 'a' },
    { name: 'DB_PASSWORD', value: '<redacted>' },
  ],
  [{ password: { current: 'a' } }, { password: { current: '<redacted>' } }],
  [cycle, ['<circular>']],
  [new SecretRedactor(), '<SecretRedactor>'],
  [Object.create(null), {}],
  [{ kind: 'Secret', data: { a: 'b' } }, '<Secret>'],
  [{ kind: 'Secret', stringData: { a: 'b' } }, '<Secret>'],
  [
    { kind: 'Secret', name: 'a' },
    { kind: 'Secret', name: 'a' },
  ],
  [
    { kind: 'ConfigMap', data: {} },
    { kind: 'ConfigMap', data: {} },
  ],
  [
    { passwords: ['unstored'], tokens: 3 },
    { passwords: ['<redacted>'], tokens: 3 },
  ],
  [
    { name: '73194417', 73194417: [73194417] },
    { name: '<redacted>', '<redacted>': ['<redacted>'] },
  ],
])('value %# becomes redacted JSON data', (value, expected) => {
  expect(listChanges({ value })).toEqual([{ value: expected }])
})

test('the text cuts a value off after 200 characters', () => {
  const text = 'x'.repeat(198)
  expect(formatChangedContext({ a: text, b: `${text}y` })).toBe(`a = "${text}", b = "${text}y…`)
})
