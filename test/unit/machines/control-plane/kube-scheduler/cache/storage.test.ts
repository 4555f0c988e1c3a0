import { expect, test } from 'vitest'
import { getClaimSelectedNode } from '#api/storage/binding'
import { toPodInfo } from '#machines/control-plane/kube-scheduler/cache/pod-info'
import {
  applyStorageChange,
  type CachedPvc,
  EMPTY_STORAGE_CACHE,
  isPvcFullyBound,
  type SchedulerStorageCache,
  STORAGE_RESOURCES,
  updatePvcRefCounts,
  withSelectedNode,
} from '#machines/control-plane/kube-scheduler/cache/storage'
import { makePodWithRequests } from '#test/support/fixtures/scheduler'

const makeObject = (overrides: object = {}) => ({
  apiVersion: 'v1',
  kind: 'Any',
  metadata: { name: 'x' },
  spec: {},
  ...overrides,
})
const applyChange = (
  storage: SchedulerStorageCache,
  resource: string,
  previous: object | undefined,
  current: object | undefined,
) => applyStorageChange(storage, resource, { key: 'x', previous: previous as never, current: current as never })

test('adds and removes objects of every storage resource', () => {
  let storage = EMPTY_STORAGE_CACHE
  for (const resource of STORAGE_RESOURCES) storage = applyChange(storage, resource, undefined, makeObject())
  const { assumed, inUse, volumesByClass, attachments, ...plain } = storage
  expect(Object.values(plain).map((tree) => tree.keys())).toEqual(Object.values(plain).map(() => ['x']))
  expect([volumesByClass.get('')?.keys(), attachments.get('')?.keys()]).toEqual([['x'], ['x']])
  expect([assumed.claims.size, inUse.size]).toEqual([0, 0])
  for (const resource of STORAGE_RESOURCES) storage = applyChange(storage, resource, makeObject(), undefined)
  expect(storage).toEqual(EMPTY_STORAGE_CACHE)
})
test('indexes volumes by class and attachments by node', () => {
  const [slow, fast] = [
    makeObject({ spec: { storageClassName: 'slow' } }),
    makeObject({ spec: { storageClassName: 'fast' } }),
  ]
  const moved = applyChange(
    applyChange(EMPTY_STORAGE_CACHE, 'persistentvolumes', undefined, slow),
    'persistentvolumes',
    slow,
    fast,
  )
  expect(moved.volumesByClass.keys()).toEqual(['fast'])
  const attached = applyChange(
    EMPTY_STORAGE_CACHE,
    'volumeattachments.storage.k8s.io',
    undefined,
    makeObject({ spec: { nodeName: 'n' } }),
  )
  expect(attached.attachments.keys()).toEqual(['n'])
})
test('reads the selected node and the bound state of a PVC', () => {
  const claim = makeObject() as unknown as CachedPvc
  expect([getClaimSelectedNode(claim), getClaimSelectedNode(withSelectedNode(claim, 'n'))]).toEqual([undefined, 'n'])
  expect(isPvcFullyBound(claim)).toBe(false)
  const bound = {
    metadata: { name: 'x', annotations: { 'pv.kubernetes.io/bind-completed': 'yes' } },
    spec: { volumeName: 'v' },
  }
  expect(isPvcFullyBound(makeObject(bound) as unknown as CachedPvc)).toBe(true)
})
test('counts the pods that reference each PVC', () => {
  const volumes = [{ name: 'v', persistentVolumeClaim: { claimName: 'data' } }]
  const user = toPodInfo(makePodWithRequests('web', { spec: { volumes } } as object))
  const twice = updatePvcRefCounts(updatePvcRefCounts(EMPTY_STORAGE_CACHE, user, 1), user, 1)
  expect(twice.inUse.get('default/data')).toBe(2)
  expect(updatePvcRefCounts(updatePvcRefCounts(twice, user, -1), user, -1).inUse.size).toBe(0)
  expect(updatePvcRefCounts(EMPTY_STORAGE_CACHE, toPodInfo(makePodWithRequests('web')), 1)).toBe(EMPTY_STORAGE_CACHE)
})
