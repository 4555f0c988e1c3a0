import { expect, test } from 'vitest'
import { SortedMap } from '#actor-model/base/sorted-map'
import { getObjectsInNamespace } from '#client/namespace-objects'
import type { InformerCache } from '#protocol/cache'
import type { ApiObject } from '#protocol/objects'

const createCache = (...keys: string[]): InformerCache => {
  const objects = keys.map(
    (name) => [name, { apiVersion: 'v1', kind: 'Pod', metadata: { name } } as ApiObject] as const,
  )
  return { view: '', resourceVersion: '1', objects: SortedMap.of(objects), indexes: {} }
}

test('returns the objects of a namespace, excluding namespaces with the same prefix', () => {
  const cache = createCache('shop/cart', 'shop/web', 'shop-2/web', 'shop.old/web', 'sho/p')
  expect(getObjectsInNamespace(cache, 'shop')?.keys()).toEqual(['shop/cart', 'shop/web'])
  expect(getObjectsInNamespace(cache, 'shop-2')?.keys()).toEqual(['shop-2/web'])
  expect(getObjectsInNamespace(cache, 'nowhere')?.size).toBe(0)
})
test('memoizes the result, and reuses the map of a cache with one namespace', () => {
  const cache = createCache('shop/cart', 'stock/web')
  expect(getObjectsInNamespace(cache, 'shop')).toBe(getObjectsInNamespace(cache, 'shop'))
  const singleNamespace = createCache('shop/cart', 'shop/web')
  expect(getObjectsInNamespace(singleNamespace, 'shop')).toBe(singleNamespace.objects)
})
test('returns undefined without a cache or a namespace', () => {
  expect(getObjectsInNamespace(undefined, 'shop')).toBeUndefined()
  expect(getObjectsInNamespace(createCache('node-1'), undefined)).toBeUndefined()
})
