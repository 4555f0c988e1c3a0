import { expect, test } from 'vitest'
import { getAddressHost } from '#actor-model/address'

test('the host of an address is its second part', () => {
  expect(['etcd/cp-1', 'request/cp-2/17', 'deployment-controller/cp-1/default/web'].map(getAddressHost)).toEqual([
    'cp-1',
    'cp-2',
    'cp-1',
  ])
})
