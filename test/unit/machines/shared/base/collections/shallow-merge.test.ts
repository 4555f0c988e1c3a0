import { expect, it } from 'vitest'
import { shallowMerge } from '#base/collections/shallow-merge'

it('overrides fields as an object spread does', () => {
  expect(shallowMerge({ name: 'web', replicas: 1 }, { replicas: 3, paused: true })).toEqual({
    name: 'web',
    replicas: 3,
    paused: true,
  })
})

it('returns a copy when no fields are given', () => {
  const object = { name: 'web' }
  expect(shallowMerge(object)).toEqual(object)
  expect(shallowMerge(object)).not.toBe(object)
})

it('preserves a field named __proto__', () => {
  const userInput = JSON.parse('{ "__proto__": "a", "k": "b" }') as object
  expect(JSON.stringify(shallowMerge(userInput, { l: 'c' }))).toBe('{"__proto__":"a","k":"b","l":"c"}')
})
