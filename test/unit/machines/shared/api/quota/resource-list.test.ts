import { expect, test } from 'vitest'
import {
  addResourceLists,
  areResourceListsEqual,
  findExceededResources,
  formatResourceList,
  maskResourceList,
  parseQuantityOrZero,
  removeZeroResources,
  subtractResourceLists,
} from '#api/quota/resource-list'

test('adds resource lists and canonicalizes the sums', () => {
  expect(addResourceLists({ pods: '1', 'requests.cpu': '600m' }, { 'requests.cpu': '400m', services: '2' })).toEqual({
    pods: '1',
    'requests.cpu': '1',
    services: '2',
  })
  expect(addResourceLists({ memory: '100Mi' }, { memory: '100Mi' })).toEqual({ memory: '200Mi' })
})
test('subtraction clamps at zero', () => {
  expect(subtractResourceLists({ a: '3', b: '1' }, { a: '1', b: '2' })).toEqual({ a: '2', b: '0' })
})
test('masks by name, removes zeros and treats invalid quantities as zero', () => {
  expect(maskResourceList({ a: '1', b: '2' }, ['b', 'c'])).toEqual({ b: '2' })
  expect(removeZeroResources({ a: '0', b: '2' })).toEqual({ b: '2' })
  expect(parseQuantityOrZero('many').nano).toBe(0n)
})
test('a resource without a limit is never exceeded', () => {
  expect(findExceededResources({ a: '2', b: '2', c: '1' }, { a: '1', c: '1' })).toEqual(['a'])
})
test('equality ignores quantity notation', () => {
  expect(areResourceListsEqual({ cpu: '1000m' }, { cpu: '1' })).toBe(true)
  expect(areResourceListsEqual({ cpu: '1' }, { cpu: '2' })).toBe(false)
  expect(areResourceListsEqual({ cpu: '1' }, { memory: '1' })).toBe(false)
  expect(areResourceListsEqual({}, { memory: '1' })).toBe(false)
})
test('formats resources in name order', () => {
  expect(formatResourceList({ 'requests.cpu': '1m', pods: '1' })).toBe('pods=1,requests.cpu=1m')
})
