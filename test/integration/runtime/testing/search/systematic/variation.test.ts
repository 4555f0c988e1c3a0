import { expect, test } from 'vitest'
import { encodeBase64 } from '#base/encoding/base64'
import { diffClusterStates } from '#runtime/testing/search/normalized-state'
import { learnVariation } from '#runtime/testing/search/systematic/variation'

const learn = (states: readonly (readonly string[])[]) => learnVariation(states.map((state) => ({ state })))
const secret = (name: string, data: object): string => JSON.stringify({ kind: 'Secret', metadata: { name }, data })

test('a random field may have any value, but must be present', () => {
  const state = (data: object) => [secret('db', { user: 'app', ...data })]
  const variation = learn([state({ password: 'a' }), state({ password: 'b' })])
  const expected = variation.mask(state({ password: 'a' }))
  expect(variation.descriptions).toEqual(['Secret/db data.password'])
  expect(variation.mask(state({ password: 'c' }))).toEqual(expected)
  expect(variation.mask(state({}))).not.toEqual(expected)
  expect(variation.mask(state({ password: 'c', user: 'root' }))).not.toEqual(expected)
})

test('a random name is masked wherever it appears, and its objects are still counted', () => {
  const state = (name: string) => [secret(name, { key: 'a' }), secret('index', { target: `secret/${name}` })]
  const variation = learn([state('db-17'), state('db-52')])
  const expected = variation.mask(state('db-17'))
  expect(variation.mask(state('db-99'))).toEqual(expected)
  expect(variation.mask([...state('db-99'), secret('db-98', { key: 'a' })])).not.toEqual(expected)
})

test('an object that some runs lack is left out, but no other', () => {
  const variation = learn([[secret('cache', {})], []])
  expect(variation.mask([secret('cache', {}), secret('db', {})])).toEqual([secret('db', {})])
})

test('the order of a keyed list is ignored, whether or not it has varied, but its entries are compared', () => {
  const state = (...ports: number[]) => [secret('db', { ports: ports.map((port) => ({ port })) })]
  for (const second of [state(1, 2, 3), state(2, 1, 3)]) {
    const variation = learn([state(1, 2, 3), second])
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
  const variation = learn([state(usual), state(usual)])
  expect(variation.mask(state(swapped))).not.toEqual(variation.mask(state(usual)))
})

test('the order of scalars is ignored only where it has varied', () => {
  const state = (hosts: string, args = 'xy') => [secret('db', { hosts: [...hosts], args: [...args] })]
  const variation = learn([state('abc'), state('bac')])
  const expected = variation.mask(state('abc'))
  expect(variation.descriptions).toEqual(['Secret/db data.hosts (order)'])
  expect(variation.mask(state('cba'))).toEqual(expected)
  expect(variation.mask(state('dbc'))).not.toEqual(expected)
  expect(variation.mask(state('abc', 'yx'))).not.toEqual(expected)
})

test('a random value in a shuffled list masks only its own entry', () => {
  const state = (env: object) => [secret('db', { env: Object.entries(env).map(([name, value]) => ({ name, value })) })]
  const variation = learn([state({ TOKEN: '1', MODE: 'a' }), state({ TOKEN: '2', MODE: 'a' })])
  const expected = variation.mask(state({ TOKEN: '1', MODE: 'a' }))
  expect(variation.mask(state({ MODE: 'a', TOKEN: '3' }))).toEqual(expected)
  expect(variation.mask(state({ MODE: 'b', TOKEN: '3' }))).not.toEqual(expected)
})

const PASSWORDS = ['k3+Zq/81xT', '9fQ2"m@Lp0', 'Hh7w1c5RRe']

test.each<[string, (password: string) => object]>([
  ['a copy', (copy) => ({ copy })],
  ['base64', (password) => ({ auth: encodeBase64(`app:${password}`) })],
  ['a URL', (password) => ({ url: `postgres://app:${encodeURIComponent(password)}@db:5432/shop` })],
  ['JSON', (password) => ({ file: JSON.stringify({ password, user: 'app' }) })],
  ['a key', (password) => ({ [password]: 'app' })],
])('a generated value must be the same in %s', (_, embed) => {
  const state = (password: string, copy = password) => [secret('a', embed(copy)), secret('b', { password })]
  const { mask, outcomes } = learn(PASSWORDS.map((password) => state(password)))
  expect(outcomes).toEqual([mask(state('/0b:Y4n@8s'))])
  expect(outcomes).not.toContainEqual(mask(state('/0b:Y4n@8s', 'u6Tt20aPzz')))
})

test.each(['PASSWORD', 'password=PASSWORD;user=app'])(
  'symbols that passwords share by chance are not constant in %s',
  (text) => {
    const state = (password: string) => [secret('a', { value: text.replace('PASSWORD', () => password) })]
    const { mask, outcomes } = learn(['#!$%%!$', '#%%$!#$', '#$!!#%$'].map(state))
    expect(outcomes).toEqual([mask(state('!$#%#!%'))])
  },
)

test('the text around a generated value is compared, but not inside a certificate', () => {
  const state = (value: string, host = 'primary', subject = 'Abc') => [
    secret('a', { url: `app:${value}@${host}`, cert: `-----BEGIN X-----\n/${subject}/${value}\n-----END X-----\n` }),
  ]
  const { mask, outcomes } = learn(PASSWORDS.map((password) => state(password)))
  expect(outcomes).toContainEqual(mask(state('u6Tt20aPzz', 'primary', 'Xyz')))
  expect(outcomes).not.toContainEqual(mask(state('u6Tt20aPzz', 'replica')))
})

test('a run may have any outcome that recurs, but no mixture and no other', () => {
  const state = ([leader, follower]: string) => [secret('roles', { leader, follower })]
  const { mask, outcomes } = learn(['ab', 'ba', 'ab', 'ba'].map(state))
  const isAccepted = (roles: string) => outcomes.map(String).includes(String(mask(state(roles))))
  expect(['ab', 'ba', 'aa', 'cb'].filter(isAccepted)).toEqual(['ab', 'ba'])
  expect(learn(['ab', 'cb', 'ab'].map(state))).toMatchObject({
    hasAlternatives: true,
    descriptions: ['Secret/roles data.leader'],
  })
})

test('a difference shows no value of a Secret, nor a copy of one', () => {
  const state = (password: string) => [
    secret('db', { password }),
    JSON.stringify({ kind: 'ConfigMap', metadata: { name: 'db' }, data: { url: `app:${password}@db` } }),
  ]
  expect(diffClusterStates(state('hunter2'), state('hunter3')).map(({ message }) => message)).toEqual([
    'Secret db.data.password has another value (the values of Secrets are not shown)',
    'ConfigMap db.data.url has another value (the values of Secrets are not shown)',
  ])
})

test('a different checksum comes with advice', () => {
  const state = (digit: string) => [JSON.stringify({ kind: 'App', metadata: { name: 'a' }, hash: digit.repeat(64) })]
  expect(diffClusterStates(state('a'), state('b'))[0]?.message).toContain('--ignore-fields')
})

test.each([
  ['a time', 'written at 10:15:02', 'written at 10:16:47', []],
  ['a time in nanoseconds', 'written at 10:15:02.123456789Z', 'written at 10:16:47.987654321Z', []],
  ['a token beside a time', 'at 10:15:02 token x7Kp2mQ9', 'at 10:16:47 token b3Rt8nW1', ['Secret/db data.file']],
])('only what is no time is listed as not compared: %s', (_, first, second, expected) => {
  const { uncompared } = learn([first, second].map((file) => [secret('db', { file })]))
  expect([...new Set(uncompared)]).toEqual(expected)
})
