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

test('the order of a keyed list is ignored, whether or not it has varied, but its entries are compared', () => {
  const state = (...ports: number[]) => [secret('db', { ports: ports.map((port) => ({ port })) })]
  for (const second of [state(1, 2, 3), state(2, 1, 3)]) {
    const variation = new StateVariation([state(1, 2, 3), second])
    expect(variation.descriptions).toEqual([])
    expect(variation.mask(state(3, 2, 1))).toEqual(variation.mask(state(1, 2, 3)))
    expect(variation.mask(state(4, 2, 3))).not.toEqual(variation.mask(state(1, 2, 3)))
  }
})

test.each([
  ['args', ['--from', 'a', '--to', 'b'], ['--from', 'b', '--to', 'a']],
  ['initContainers', [{ name: 'restore' }, { name: 'migrate' }], [{ name: 'migrate' }, { name: 'restore' }]],
])('the order of %s is compared', (field, usual, swapped) => {
  const state = (list: readonly unknown[]) => [secret('db', { [field]: list })]
  const variation = new StateVariation([state(usual), state(usual)])
  expect(variation.mask(state(swapped))).not.toEqual(variation.mask(state(usual)))
})

test('the order of scalars is ignored only where it has varied', () => {
  const state = (hosts: string, args = 'xy') => [secret('db', { hosts: [...hosts], args: [...args] })]
  const variation = new StateVariation([state('abc'), state('bac')])
  const expected = variation.mask(state('abc'))
  expect(variation.descriptions).toEqual(['Secret/db data.hosts (order)'])
  expect(variation.mask(state('cba'))).toEqual(expected)
  expect(variation.mask(state('dbc'))).not.toEqual(expected)
  expect(variation.mask(state('abc', 'yx'))).not.toEqual(expected)
})

test('a random value in a shuffled list masks only its own entry', () => {
  const state = (env: object) => [secret('db', { env: Object.entries(env).map(([name, value]) => ({ name, value })) })]
  const variation = new StateVariation([state({ TOKEN: '1', MODE: 'a' }), state({ TOKEN: '2', MODE: 'a' })])
  const expected = variation.mask(state({ TOKEN: '1', MODE: 'a' }))
  expect(variation.mask(state({ MODE: 'a', TOKEN: '3' }))).toEqual(expected)
  expect(variation.mask(state({ MODE: 'b', TOKEN: '3' }))).not.toEqual(expected)
})
