import { expect, test } from 'vitest'
import { StateVariation } from '#testing/search/systematic/variation'

const secret = (name: string, data: object): string => JSON.stringify({ kind: 'Secret', metadata: { name }, data })

test('a random field may have any value, but must be present', () => {
  const state = (data: object) => [secret('db', { user: 'app', ...data })]
  const variation = new StateVariation([state({ password: 'a' }), state({ password: 'b' })])
  const expected = variation.mask(state({ password: 'a' }))
  expect(variation.descriptions).toEqual(['Secret/db data.password'])
  expect(variation.mask(state({ password: 'c' }))).toEqual(expected)
  expect(variation.mask(state({}))).not.toEqual(expected)
  expect(variation.mask(state({ password: 'c', user: 'root' }))).not.toEqual(expected)
})

test('a random name is masked wherever it appears, and its objects are still counted', () => {
  const state = (name: string) => [secret(name, { key: 'a' }), secret('index', { target: `secret/${name}` })]
  const variation = new StateVariation([state('db-17'), state('db-52')])
  const expected = variation.mask(state('db-17'))
  expect(variation.mask(state('db-99'))).toEqual(expected)
  expect(variation.mask([...state('db-99'), secret('db-98', { key: 'a' })])).not.toEqual(expected)
})

test('an object that some runs lack is left out, but no other', () => {
  const variation = new StateVariation([[secret('cache', {})], []])
  expect(variation.mask([secret('cache', {}), secret('db', {})])).toEqual([secret('db', {})])
})

test('the order of a list is ignored, whether or not it has varied, but its entries are compared', () => {
  const state = (...ports: number[]) => [secret('db', { ports: ports.map((port) => ({ port })) })]
  for (const second of [state(1, 2, 3), state(2, 1, 3)]) {
    const variation = new StateVariation([state(1, 2, 3), second])
    expect(variation.descriptions).toEqual([])
    expect(variation.mask(state(3, 2, 1))).toEqual(variation.mask(state(1, 2, 3)))
    expect(variation.mask(state(4, 2, 3))).not.toEqual(variation.mask(state(1, 2, 3)))
  }
})
