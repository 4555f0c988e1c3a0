import { expect, test } from 'vitest'
import { deployment, listDetails } from '../lint.ts'

test.each([
  ['redis://:6379', ['CACHE']],
  ['http://:80', []],
])('a variable has the value %s', (value, details) => {
  const web = deployment('web', `image: shop/web:1, env: [{ name: CACHE, value: '${value}' }]`)
  expect(listDetails('template-debris', web)).toEqual(details)
})
