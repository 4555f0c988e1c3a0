import { isDeepStrictEqual } from 'node:util'
import { expect, test } from 'vitest'
import { isAssertionError } from '#actor-model/base/assertion'
import { describeAssertion } from '#runtime/testing/engine/errors'
import { type Assert, AssertionCounter } from '#runtime/testing/engine/script/assertions'

test('counts the calls of assert and expect since its creation', () => {
  expect(1).toBe(1)
  const counter = new AssertionCounter()
  const { assert } = counter
  assert(1)
  assert.equal(Number.NaN, Number.NaN)
  assert.notEqual(1, '1')
  assert.deepEqual({ a: [1], b: new Set([2]) }, { b: new Set([2]), a: [1] })
  assert.match('web-0', /^web/)
  expect(1).toBe(1)
  expect(counter.count).toBe(6)
})

test('deepEqual agrees with Node.js on every pair of values', () => {
  const createValues = () => [
    ...[Number.NaN, Infinity, null, 1, '1', 1n, /a/, /b/, new Date(0), new Date(0).toJSON(), {}, [], [1, 2], [2, 1]],
    ...[
      [1, 2],
      [2, 1],
      [{ a: 1 }, { a: 2 }],
      [{ a: 2 }, { a: 1 }],
      [{ a: 1 }, { a: 1 }],
    ].map((items) => new Set<unknown>(items)),
    ...[
      { a: 1, b: 2 },
      { b: 2, a: 1 },
      { a: 2, b: 1 },
    ].flatMap((fields) => [fields, new Map(Object.entries(fields))]),
  ]
  const { assert } = new AssertionCounter()
  for (const actual of createValues())
    for (const expected of createValues()) {
      const compare = () => assert.deepEqual({ value: actual }, { value: expected })
      if (isDeepStrictEqual(actual, expected)) expect(compare).not.toThrow()
      else expect(compare).toThrow('to equal')
    }
})

test('deepEqual takes an undefined field for an absent one, but not for null', () => {
  const { assert } = new AssertionCounter()
  expect(() => assert.deepEqual([{ a: undefined }], [{}])).not.toThrow()
  expect(() => assert.deepEqual([{ a: undefined }], [{ a: null }])).toThrow('to equal')
})

test.each<[string, (assert: Assert) => void]>([
  ['expected undefined to be truthy', (assert) => assert(undefined)],
  ['expected ["NaN"] to equal ["Infinity"]', (assert) => assert.deepEqual([Number.NaN], [Infinity])],
  ['too few', (assert) => assert.ok(0, 'too few')],
  ['expected 1 to be "1"', (assert) => assert.equal(1, '1')],
  ['expected null to differ from null', (assert) => assert.notEqual(null, null)],
  [
    'expected {"a":{"Set":[1]}} to equal {"a":{"Set":[2]}}',
    (assert) => assert.deepEqual({ a: new Set([1]) }, { a: new Set([2]) }),
  ],
  ['expected undefined to match /undefined/', (assert) => assert.match(undefined, /undefined/)],
])('a failure is located at its caller: %s', async (message, call) => {
  const error = await Promise.resolve(new AssertionCounter().assert)
    .then(call)
    .catch((thrown: unknown) => thrown)
  expect(isAssertionError(error)).toBe(true)
  expect(describeAssertion(error)).toMatchObject({ message, property: expect.stringContaining('assertions.test.ts') })
})
