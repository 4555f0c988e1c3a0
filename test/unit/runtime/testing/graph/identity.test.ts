import { expect, test } from 'vitest'
import { fingerprintValue } from '#runtime/testing/graph/identity'

test('a class instance that was changed in place has another fingerprint', () => {
  class Counter {
    count = 0
    readonly self = this
  }
  const context = { counter: new Counter() }
  const before = fingerprintValue(context)
  expect(fingerprintValue(context)).toBe(before)
  context.counter.count++
  expect(fingerprintValue(context)).not.toBe(before)
})
