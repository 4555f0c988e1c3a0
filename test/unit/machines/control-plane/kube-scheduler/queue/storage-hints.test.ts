import { expect, test } from 'vitest'
import { EMPTY_SCHEDULER_CACHE } from '#machines/control-plane/kube-scheduler/cache/cache'
import { toPodInfo } from '#machines/control-plane/kube-scheduler/cache/pod-info'
import type { SchedulingEventType } from '#machines/control-plane/kube-scheduler/queue/cluster-events'
import { runQueueingHint } from '#machines/control-plane/kube-scheduler/queue/hints'
import { makePodWithRequests } from '#test/support/fixtures/scheduler'

const web = toPodInfo(
  makePodWithRequests('web', {
    spec: {
      volumes: [
        { name: 'v', persistentVolumeClaim: { claimName: 'data' } },
        { name: 'e', ephemeral: {} },
        { name: 'c', csi: { driver: 'csi.x' } },
      ],
    },
  } as object),
)
const makeObject = (overrides: object = {}, name = 'x', metadata: object = {}) =>
  ({ apiVersion: 'v1', kind: 'Any', metadata: { name, namespace: 'default', ...metadata }, ...overrides }) as never
const shouldRequeue = (plugin: string, event: SchedulingEventType, previous?: object, current?: object) =>
  runQueueingHint(plugin, web, { event, previous: previous as never, current: current as never }, EMPTY_SCHEDULER_CACHE)

test('a PVC of the pod requeues it; an ephemeral PVC only for plugins that check those', () => {
  expect(shouldRequeue('VolumeZone', 'PersistentVolumeClaimAdd', undefined, makeObject({}, 'data'))).toBe(true)
  expect(shouldRequeue('VolumeZone', 'PersistentVolumeClaimAdd', undefined, makeObject({}, 'other'))).toBe(false)
  expect(shouldRequeue('VolumeZone', 'PersistentVolumeClaimAdd', undefined, makeObject({}, 'web-e'))).toBe(false)
  expect(shouldRequeue('VolumeBinding', 'PersistentVolumeClaimUpdate', makeObject(), makeObject({}, 'web-e'))).toBe(
    true,
  )
  expect(
    shouldRequeue(
      'VolumeBinding',
      'PersistentVolumeClaimUpdate',
      makeObject(),
      makeObject({}, 'data', { namespace: 'x' }),
    ),
  ).toBe(false)
})
test('a PV event requeues the pod; VolumeZone ignores updates that keep the topology', () => {
  const zoned = (zone: string) => makeObject({}, 'v', { labels: { 'topology.kubernetes.io/zone': zone } })
  expect(shouldRequeue('VolumeBinding', 'PersistentVolumeAdd', undefined, makeObject())).toBe(true)
  expect(shouldRequeue('VolumeBinding', 'PersistentVolumeUpdate', makeObject(), makeObject())).toBe(true)
  expect(shouldRequeue('VolumeZone', 'PersistentVolumeUpdate', zoned('a'), zoned('a'))).toBe(false)
  expect(shouldRequeue('VolumeZone', 'PersistentVolumeUpdate', zoned('a'), zoned('b'))).toBe(true)
})
test('a StorageClass event requeues depending on binding mode and allowed topologies', () => {
  const delayedClass = makeObject({ volumeBindingMode: 'WaitForFirstConsumer' })
  expect(shouldRequeue('VolumeBinding', 'storage.k8s.io/StorageClassAdd', undefined, makeObject())).toBe(true)
  expect(shouldRequeue('VolumeZone', 'storage.k8s.io/StorageClassAdd', undefined, makeObject())).toBe(false)
  expect(shouldRequeue('VolumeZone', 'storage.k8s.io/StorageClassAdd', undefined, delayedClass)).toBe(true)
  const wider = makeObject({ allowedTopologies: [{}] })
  expect(shouldRequeue('VolumeBinding', 'storage.k8s.io/StorageClassUpdate', delayedClass, delayedClass)).toBe(false)
  expect(shouldRequeue('VolumeBinding', 'storage.k8s.io/StorageClassUpdate', delayedClass, wider)).toBe(true)
})
test('relevant CSI object events requeue the pod', () => {
  const driver = (storageCapacity: boolean, name = 'csi.x') => makeObject({ spec: { storageCapacity } }, name)
  expect(shouldRequeue('VolumeBinding', 'storage.k8s.io/CSIDriverUpdate', driver(true), driver(false))).toBe(true)
  expect(shouldRequeue('VolumeBinding', 'storage.k8s.io/CSIDriverUpdate', driver(false), driver(false))).toBe(false)
  expect(shouldRequeue('VolumeBinding', 'storage.k8s.io/CSIDriverUpdate', driver(true), driver(false, 'y'))).toBe(false)
  expect(shouldRequeue('NodeVolumeLimits', 'storage.k8s.io/CSINodeAdd', undefined, makeObject())).toBe(true)
  const migrated = makeObject({}, 'n', { annotations: { 'storage.alpha.kubernetes.io/migrated-plugins': 'a' } })
  expect(shouldRequeue('VolumeBinding', 'storage.k8s.io/CSINodeUpdate', makeObject(), migrated)).toBe(true)
  expect(shouldRequeue('VolumeBinding', 'storage.k8s.io/CSINodeUpdate', migrated, migrated)).toBe(false)
  const space = (capacity: string) => makeObject({ capacity })
  expect(shouldRequeue('VolumeBinding', 'storage.k8s.io/CSIStorageCapacityAdd', undefined, space('1'))).toBe(true)
  expect(shouldRequeue('VolumeBinding', 'storage.k8s.io/CSIStorageCapacityUpdate', space('1'), space('2'))).toBe(true)
  expect(shouldRequeue('VolumeBinding', 'storage.k8s.io/CSIStorageCapacityUpdate', space('2'), space('1'))).toBe(false)
  expect(shouldRequeue('NodeVolumeLimits', 'storage.k8s.io/VolumeAttachmentDelete', makeObject(), undefined)).toBe(true)
})
