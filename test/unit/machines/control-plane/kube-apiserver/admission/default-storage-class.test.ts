import { expect, test } from 'vitest'
import { defaultStorageClassPlugin } from '#machines/control-plane/kube-apiserver/admission/default-storage-class'
import { makeApiObject, makeWatchCache, makeWriteAttempt } from '../fixtures.ts'

const createStorageClass = (name: string, year: number, isDefault = true) => {
  const annotations = { 'storageclass.kubernetes.io/is-default-class': String(isDefault) }
  return makeApiObject('StorageClass', {}, { name, creationTimestamp: `${year}-01-01T00:00:00Z`, annotations })
}
const cache = makeWatchCache({
  'storageclasses/old': createStorageClass('old', 2024),
  'storageclasses/new': createStorageClass('new', 2025),
  'storageclasses/other': createStorageClass('other', 2026, false),
})
const admitPvc = (spec: object, watchCache = cache) =>
  defaultStorageClassPlugin(
    makeWriteAttempt({ verb: 'create', resource: 'persistentvolumeclaims' }, { cache: watchCache }),
    makeApiObject('PersistentVolumeClaim', { spec }),
    undefined,
  )

test('a PVC without a StorageClass gets the newest default class, if one exists', () => {
  expect(admitPvc({})).toMatchObject({ spec: { storageClassName: 'new' } })
  expect(admitPvc({ storageClassName: '' })).toMatchObject({ spec: { storageClassName: '' } })
  expect(admitPvc({}, makeWatchCache())).toMatchObject({ spec: {} })
})
