import { describe, expect, test } from 'vitest'
import type { ExistingNodeInfo } from '#machines/control-plane/kube-scheduler/cache/node-info'
import {
  applyStorageChange,
  type CachedPv,
  type CachedPvc,
  EMPTY_STORAGE_CACHE,
  type SchedulerStorageCache,
} from '#machines/control-plane/kube-scheduler/cache/storage'
import {
  assumePodVolumes,
  checkVolumeBindings,
  computeVolumeBindingUpdates,
  getObservedVolumes,
  NO_VOLUME_BINDING_UPDATES,
  revertAssumedPodVolumes,
  type VolumeStatusResponse,
} from '#machines/control-plane/kube-scheduler/volumes/volume-binder'
import { makePodWithRequests } from '#test/support/fixtures/scheduler'

const BOUND = { 'pv.kubernetes.io/bind-completed': 'yes' }
const claim = (name: string, overrides: object = {}, annotations: object = {}) =>
  ({
    apiVersion: 'v1',
    kind: 'PersistentVolumeClaim',
    metadata: { name, namespace: 'default', uid: name, resourceVersion: '1', annotations },
    spec: { storageClassName: 'late', resources: { requests: { storage: '1Gi' } }, ...overrides },
  }) as unknown as CachedPvc
const volume = (name: string, overrides: object = {}) =>
  ({
    apiVersion: 'v1',
    kind: 'PersistentVolume',
    metadata: { name, resourceVersion: '1' },
    spec: { storageClassName: 'late', capacity: { storage: '1Gi' }, ...overrides },
    status: { phase: 'Available' },
  }) as unknown as CachedPv
const delayedClass = {
  apiVersion: 'storage.k8s.io/v1',
  kind: 'StorageClass',
  metadata: { name: 'late' },
  provisioner: 'csi.example.com',
  volumeBindingMode: 'WaitForFirstConsumer',
}
const resources = { PersistentVolumeClaim: 'persistentvolumeclaims', PersistentVolume: 'persistentvolumes' }
const makeStorage = (...objects: readonly (CachedPvc | CachedPv)[]): SchedulerStorageCache =>
  objects.reduce(
    (storage, current) => {
      const { namespace, name } = current.metadata
      const key = namespace === undefined ? name : `${namespace}/${name}`
      return applyStorageChange(storage, resources[current.kind as keyof typeof resources], {
        key,
        previous: undefined,
        current,
      })
    },
    applyStorageChange(EMPTY_STORAGE_CACHE, 'storageclasses.storage.k8s.io', {
      key: 'late',
      previous: undefined,
      current: delayedClass,
    }),
  )
const podWithClaims = (...names: string[]) =>
  makePodWithRequests('web', {
    spec: { volumes: names.map((claimName) => ({ name: claimName, persistentVolumeClaim: { claimName } })) },
  } as object)
const node = { name: 'n', labels: { zone: 'a' } } as unknown as ExistingNodeInfo

describe('volume binding updates', () => {
  test('are empty for a pod without unbound claims', () => {
    const storage = makeStorage(claim('data', { volumeName: 'pv' }, BOUND))
    expect([
      computeVolumeBindingUpdates(podWithClaims('data'), node, storage),
      computeVolumeBindingUpdates(makePodWithRequests('web'), node, storage),
    ]).toEqual([NO_VOLUME_BINDING_UPDATES, NO_VOLUME_BINDING_UPDATES])
  })
  test('set claimRef on a matching PV, or else the selected node on the PVC', () => {
    const { volumes, claims } = computeVolumeBindingUpdates(
      podWithClaims('a', 'b'),
      node,
      makeStorage(claim('a'), claim('b'), volume('pv')),
    )
    expect(volumes).toMatchObject([
      {
        metadata: { annotations: { 'pv.kubernetes.io/bound-by-controller': 'yes' } },
        spec: { claimRef: { kind: 'PersistentVolumeClaim', namespace: 'default', name: 'a', uid: 'a' } },
      },
    ])
    expect(claims).toMatchObject([
      { metadata: { name: 'b', annotations: { 'volume.kubernetes.io/selected-node': 'n' } } },
    ])
  })
  test('do not mark a pre-bound volume as bound by the controller', () => {
    const reserved = volume('pv', { claimRef: { namespace: 'default', name: 'a' } })
    const [written] = computeVolumeBindingUpdates(podWithClaims('a'), node, makeStorage(claim('a'), reserved)).volumes
    expect([written?.spec.claimRef?.uid, written?.metadata.annotations]).toEqual(['a', undefined])
    const boundVolume = volume('pv', { claimRef: { namespace: 'default', name: 'a', uid: 'a' } })
    expect(computeVolumeBindingUpdates(podWithClaims('a'), node, makeStorage(claim('a'), boundVolume)).volumes).toEqual(
      [boundVolume],
    )
  })
  test('are empty if the StorageClass has no binding mode', () => {
    const { volumeBindingMode: _, ...invalidClass } = delayedClass
    const storage = applyStorageChange(makeStorage(claim('a')), 'storageclasses.storage.k8s.io', {
      key: 'late',
      previous: undefined,
      current: invalidClass,
    })
    expect(computeVolumeBindingUpdates(podWithClaims('a'), node, storage)).toEqual(NO_VOLUME_BINDING_UPDATES)
  })
  test('are assumed until the informer reports a change or they are reverted', () => {
    const storage = makeStorage(claim('a'), claim('b'), volume('pv'))
    const writes = computeVolumeBindingUpdates(podWithClaims('a', 'b'), node, storage)
    const assumed = assumePodVolumes(storage, writes)
    expect(computeVolumeBindingUpdates(podWithClaims('a', 'b'), node, assumed).claims).toHaveLength(1)
    expect([assumed.assumed.claims.keys(), assumed.assumed.volumes.keys()]).toEqual([['default/b'], ['pv']])
    const afterUpdate = applyStorageChange(assumed, 'persistentvolumes', {
      key: 'pv',
      previous: volume('pv'),
      current: volume('pv'),
    })
    expect(afterUpdate.assumed.volumes.size).toBe(0)
    expect(revertAssumedPodVolumes(assumed, podWithClaims('a', 'b')).assumed).toEqual(EMPTY_STORAGE_CACHE.assumed)
    expect(revertAssumedPodVolumes(storage, podWithClaims('a'))).toBe(storage)
    expect(assumePodVolumes(storage, NO_VOLUME_BINDING_UPDATES)).toBe(storage)
  })
})

describe('volume binding progress', () => {
  const SELECTED_NODE_ANNOTATION = { 'volume.kubernetes.io/selected-node': 'n' }
  const otherZoneAffinity = {
    nodeAffinity: {
      required: { nodeSelectorTerms: [{ matchExpressions: [{ key: 'zone', operator: 'In', values: ['b'] }] }] },
    },
  }
  const ref = { claimRef: { namespace: 'default', name: 'a', uid: 'a' } }
  const written = { volumes: [volume('pv', ref)], claims: [claim('b', {}, SELECTED_NODE_ANNOTATION)] }
  const makeResponse = (overrides: Partial<VolumeStatusResponse> = {}): VolumeStatusResponse => ({
    type: 'volumes.response',
    claims: [
      claim('a', { volumeName: 'pv' }, BOUND),
      claim('b', { volumeName: 'made' }, { ...SELECTED_NODE_ANNOTATION, ...BOUND }),
    ],
    volumes: [volume('pv', ref), volume('made')],
    node,
    podExists: true,
    ...overrides,
  })
  const progress = (overrides: Partial<VolumeStatusResponse>) =>
    checkVolumeBindings(written, 'default/web', 'n', makeResponse(overrides))
  const [a, b] = makeResponse().claims as [CachedPvc, CachedPvc]
  const [pv, provisioned] = makeResponse().volumes as [CachedPv, CachedPv]
  const withAnnotations = (object: CachedPvc, annotations: object | undefined) =>
    ({ ...object, metadata: { ...object.metadata, annotations } }) as CachedPvc
  const older = <T extends CachedPvc | CachedPv>(object: T): T =>
    ({ ...object, metadata: { ...object.metadata, resourceVersion: '0' } }) as T

  test('is bound when all claims are bound', () => {
    expect(progress({})).toBe('bound')
  })
  test.each([
    ['the cached volume is stale', { volumes: [older(pv), provisioned] }],
    ['the cached claim is stale', { claims: [a, older(b)] }],
    [
      'no volume is provisioned yet',
      { claims: [a, claim('b', {}, SELECTED_NODE_ANNOTATION)], volumes: [pv, undefined] },
    ],
    ['the volume is not seen yet', { volumes: [pv, undefined] }],
    ['the controller has not bound it yet', { claims: [claim('a'), b] }],
  ])('waiting while %s', (_, overrides) => {
    expect(progress(overrides)).toBe('waiting')
  })
  test.each([
    ['failed to get node "n": node "n" not found', { node: undefined }],
    ['pod does not exist any more: pod "web" not found', { podExists: false }],
    ['failed to check binding: could not find v1.PersistentVolume "pv"', { volumes: [undefined, provisioned] }],
    [
      'pv "pv" node affinity doesn\'t match node "n": no matching NodeSelectorTerms',
      { volumes: [volume('pv', { ...ref, ...otherZoneAffinity }), provisioned] },
    ],
    ['ClaimRef got reset for pv "pv"', { volumes: [volume('pv'), provisioned] }],
    [
      'failed to check provisioning pvc: could not find v1.PersistentVolumeClaim "default/b"',
      { claims: [a, undefined] },
    ],
    ['selectedNode annotation reset for PVC "b"', { claims: [a, withAnnotations(b, undefined)] }],
    ['provisioning failed for PVC "b"', { claims: [a, withAnnotations(b, {})] }],
    [
      'pv "made" node affinity doesn\'t match node "n": no matching NodeSelectorTerms',
      { volumes: [pv, volume('made', otherZoneAffinity)] },
    ],
  ])('failed: %s', (error, overrides) => {
    expect(progress(overrides)).toEqual({ error })
  })
  test('is read from the observed PVs and PVCs', () => {
    const storage = makeStorage(a, b, pv, provisioned)
    const request = {
      type: 'volumes.request',
      key: 'default/web',
      node: 'n',
      volumes: ['pv'],
      claims: ['default/a', 'default/b'],
    } as const
    expect(getObservedVolumes(request, storage)).toEqual({ claims: [a, b], volumes: [pv, provisioned] })
    expect(getObservedVolumes({ ...request, volumes: [], claims: ['default/x'] }, storage)).toEqual({
      claims: [undefined],
      volumes: [undefined],
    })
  })
})
