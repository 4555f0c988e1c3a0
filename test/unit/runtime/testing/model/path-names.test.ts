import { expect, test } from 'vitest'
import { listPathNames } from '#runtime/testing/model/path-names'
import type { PlannedPath, PlannedStep } from '#runtime/testing/model/paths/path'

const toPath = (types: readonly string[], payload = {}): PlannedPath =>
  ['init', ...types].map(
    (type) => ({ event: { type, ...payload }, key: type + JSON.stringify(payload) }) as PlannedStep,
  )
const LONG = { ['x'.repeat(80)]: 1 }

test.each([
  [['a'.repeat(80)], {}, /^a{80}$/],
  [['a'.repeat(81)], {}, /^a{81} #\w{8}$/],
  [[...'abcd'], LONG, /^a → b → c → d #\w{8}$/],
  [[...'abcde'], LONG, /^a → b → 2 more → e #\w{8}$/],
  [['a'], { n: 1 }, /^a {"n":1}$/],
  [['a'], { n: [1] }, /^a {"n":\[1]} #\w{8}$/],
  [['a'], { image: 'nginx:1.27', on: 'node-1', cpu: '500m' }, /^a {"image":"nginx:1.27","on":"node-1","cpu":"500m"}$/],
  [['a'], { image: 'web:broken', namespace: 'production' }, /^a {"image":"web:broken","namespace":"production"}$/],
  [['a'], { value: 'hunter2' }, /^a {"value":"…"} #\w{8}$/],
  [['a'], { key: 'abc', passwords: ['plum'] }, /^a {"key":"abc","passwords":\["…"]} #\w{8}$/],
])('names path %#', (types, payload, name) => {
  expect(listPathNames([toPath(types, payload)])[0]).toMatch(name)
})

test('a shortened name selects only itself, and does not depend on the other paths', () => {
  const paths = ['abcde', 'abdce', 'abcdee'].map((types) => toPath([...types], LONG))
  const names = listPathNames(paths)
  for (const name of names) expect(names.filter((each) => each.match(name))).toEqual([name])
  expect(listPathNames(paths.slice(1))).toEqual(names.slice(1))
})

test('paths that print alike have different names', () => {
  const [first, second] = listPathNames([1, 2].map(($delivery) => toPath(['a'], { $delivery })))
  expect(first).not.toBe(second)
})

test('paths that differ only in hidden text have different names', () => {
  const names = listPathNames(['hunter2', 'hunter3', '…'].map((value) => toPath(['a'], { value })))
  expect(new Set(names).size).toBe(3)
})
