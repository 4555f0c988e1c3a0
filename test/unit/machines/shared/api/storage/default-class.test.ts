import { expect, test } from 'vitest'
import { SortedMap } from '#actor-model/base/sorted-map'
import { findDefaultStorageClass } from '#api/storage/default-class'
import { makeObject } from '#test/support/fixtures/controllers'

const storageClass = (name: string, creationTimestamp: string, isDefault = 'true') =>
  makeObject('storage.k8s.io/v1', 'StorageClass', name, {
    metadata: { creationTimestamp, annotations: { 'storageclass.kubernetes.io/is-default-class': isDefault } },
  })
const pickDefaultName = (...classes: readonly ReturnType<typeof storageClass>[]) =>
  findDefaultStorageClass(SortedMap.of(classes.map((item) => [item.metadata.name, item] as const)))?.metadata.name

test('picks the newest default StorageClass, breaking ties by name', () => {
  expect(
    pickDefaultName(
      storageClass('a', '1'),
      storageClass('c', '2'),
      storageClass('b', '2'),
      storageClass('d', '3', 'false'),
    ),
  ).toBe('b')
  expect([pickDefaultName(), pickDefaultName(storageClass('a', '1', 'false'))]).toEqual([undefined, undefined])
})
