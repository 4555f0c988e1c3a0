import { expect, test } from 'vitest'
import { memoizeByIdentity } from '#base/collections/memoize-by-identity'

test('computes once per object, and again for an equal copy', () => {
  let calls = 0
  const getLabels = memoizeByIdentity((object: { name: string }) => {
    calls++
    return [object.name]
  })
  const web = { name: 'web' }
  expect(getLabels(web)).toBe(getLabels(web))
  expect([getLabels(web), getLabels({ ...web })]).toEqual([['web'], ['web']])
  expect(calls).toBe(2)
})
