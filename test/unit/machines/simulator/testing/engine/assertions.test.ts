import { expect, test } from 'vitest'
import { isAssertionError } from '#runtime/assertion'
import { type Assert, AssertionCounter } from '#testing/engine/assertions'
import { describeAssertion } from '#testing/engine/errors'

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

test.each<[string, (assert: Assert) => void]>([
  ['expected undefined to be truthy', (assert) => assert(undefined)],
  ['too few', (assert) => assert.ok(0, 'too few')],
  ['expected 1 to be "1"', (assert) => assert.equal(1, '1')],
  ['expected null to differ from null', (assert) => assert.notEqual(null, null)],
  ['expected {"a":[1]} to equal {"a":[2]}', (assert) => assert.deepEqual({ a: new Set([1]) }, { a: new Set([2]) })],
  ['expected undefined to match /undefined/', (assert) => assert.match(undefined, /undefined/)],
])('a failure is located at its caller: %s', async (message, call) => {
  const error = await Promise.resolve(new AssertionCounter().assert)
    .then(call)
    .catch((thrown: unknown) => thrown)
  expect(isAssertionError(error)).toBe(true)
  expect(describeAssertion(error)).toMatchObject({ message, property: expect.stringContaining('assertions.test.ts') })
})
