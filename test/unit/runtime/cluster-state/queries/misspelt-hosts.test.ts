import { expect, test } from 'vitest'
import type { ApiObject } from '#protocol/objects'
import { isMisspeltHost } from '#runtime/cluster-state/queries/misspelt-hosts'

const service = (name: string) => ({ metadata: { name, namespace: 'shop' } }) as ApiObject

test.each([
  ['cache', ['cahce', 'cach', 'cachee', 'cashe', 'cach3'], ['cache', 'cache2', 'cache-b', 'cache-v2', 'redis']],
  ['db', ['bd', 'dbb'], ['mq', 'db2']],
  ['mysql', ['mysq'], ['pgsql']],
  ['orders', ['oder'], ['ord', 'ordersv2', 'orders-2']],
  ['orders-db', ['orders-bd', 'ordersdb', 'orders_db', 'order-db'], ['orders-mq']],
  ['pg-rw', ['gp-rw'], ['pg-ro', 'pg-r']],
  ['db-east', ['db-eats', 'db-est'], ['db-west']],
  ['eu-orders-mysql', ['eu-oder-mysql', 'eu-order-mysq'], ['us-orders-mysql', 'eu-orders-pgsql']],
  ['pg-rw-svc', ['pg-rww-svc', 'pg-rw-svx'], ['pg-ro-svc']],
  ['shard-12', ['shrad-12'], ['shard-21', 'shard-13']],
  [
    'cache',
    ['cahce.shop', 'cahce.shop.svc', 'cahce.shop.svc.cluster.local.'],
    ['cache.shop', 'cache.shpo', 'cahce.other'],
  ],
  ['cache', ['cache.shop.scv', 'cache.shop.svc.cluster.locl'], ['cahce.shop.com', 'cahce.shop.svc.cluster.local.a']],
])('%s is misspelt as %j, and not as %j', (name, misspelt, others) => {
  const found = [...misspelt, ...others].filter((host) => isMisspeltHost(host, name, service(name), 'shop'))
  expect(found).toEqual(misspelt)
})

test.each([
  ['db-0.db', 'bd-0.db', 'shop', true],
  ['db-0.db', 'db-0.bd.shop.svc', 'shop', true],
  ['db-0.db', 'db-1.db', 'shop', false],
  ['db-0.db', 'bd-0', 'shop', false],
  ['db.shop', 'bd', 'shop', true],
  ['db.shop', 'bd', 'other', false],
  ['db.shop', 'bd.shop', 'other', true],
])('whether %s is misspelt as %s by a client in %s is %s', (intended, host, from, expected) => {
  expect(isMisspeltHost(host, intended, service('db'), from)).toBe(expected)
})
