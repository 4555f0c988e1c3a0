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
  findPodVolumes,
  getMaxVolumeSize,
  getPodVolumeClaims,
  type PodVolumeClaims,
} from '#machines/control-plane/kube-scheduler/volumes/pod-volumes'
import { makePodWithRequests } from '#test/support/fixtures/scheduler'

const object = (kind: string, name: string, overrides: object = {}) => ({
  apiVersion: 'v1',
  kind,
  metadata: { name },
  ...overrides,
})
const claim = (name: string, spec: object = {}, annotations: object = {}) =>
  ({
    ...object('PersistentVolumeClaim', name),
    metadata: { name, namespace: 'default', uid: name, annotations },
    spec: { storageClassName: 'late', resources: { requests: { storage: '2Gi' } }, ...spec },
  }) as unknown as CachedPvc
const volume = (name: string, spec: object = {}, overrides: object = {}) =>
  object('PersistentVolume', name, {
    spec: { storageClassName: 'late', capacity: { storage: '2Gi' }, accessModes: ['ReadWriteOnce'], ...spec },
    status: { phase: 'Available' },
    ...overrides,
  }) as unknown as CachedPv
const delayedClass = object('StorageClass', 'late', { provisioner: 'csi.x', volumeBindingMode: 'WaitForFirstConsumer' })
const RESOURCES: Readonly<Record<string, string>> = {
  PersistentVolumeClaim: 'persistentvolumeclaims',
  PersistentVolume: 'persistentvolumes',
  StorageClass: 'storageclasses.storage.k8s.io',
  CSIDriver: 'csidrivers.storage.k8s.io',
  CSIStorageCapacity: 'csistoragecapacities.storage.k8s.io',
}
const makeStorage = (...objects: readonly object[]): SchedulerStorageCache =>
  objects.reduce((storage: SchedulerStorageCache, current) => {
    const { kind, metadata } = current as CachedPvc
    const key = kind === 'PersistentVolumeClaim' ? `default/${metadata.name}` : metadata.name
    return applyStorageChange(storage, RESOURCES[kind] as string, {
      key,
      previous: undefined,
      current: current as CachedPvc,
    })
  }, EMPTY_STORAGE_CACHE)
const podWithClaims = (...names: string[]) =>
  makePodWithRequests('web', {
    spec: { volumes: names.map((claimName) => ({ name: claimName, persistentVolumeClaim: { claimName } })) },
  } as object)
const node = { name: 'n', labels: { zone: 'a' } } as unknown as ExistingNodeInfo
const inZone = (zone: string) => ({
  nodeAffinity: {
    required: { nodeSelectorTerms: [{ matchExpressions: [{ key: 'zone', operator: 'In', values: [zone] }] }] },
  },
})
const BOUND = { 'pv.kubernetes.io/bind-completed': 'yes' }
const findVolumes = (pod: ReturnType<typeof podWithClaims>, storage: SchedulerStorageCache) =>
  findPodVolumes(getPodVolumeClaims(pod, storage) as PodVolumeClaims, node, storage)
const listBindings = (storage: SchedulerStorageCache, ...names: string[]) =>
  findVolumes(podWithClaims(...names), storage).bindings.map(
    (binding) => `${binding.claim.metadata.name} ${binding.volume.metadata.name}`,
  )

describe('the claims of a pod', () => {
  test('are grouped into bound, delayed and immediate', () => {
    const storage = makeStorage(
      claim('bound', { volumeName: 'v' }, BOUND),
      claim('late'),
      claim('reserved', { volumeName: 'v' }),
      claim('none', { storageClassName: '' }),
      claim('unknown', { storageClassName: 'unknown' }),
      delayedClass,
    )
    const { bound, delayed, immediate } = getPodVolumeClaims(
      podWithClaims('bound', 'late', 'reserved', 'none', 'unknown'),
      storage,
    ) as PodVolumeClaims
    const names = (claims: readonly CachedPvc[]) => claims.map(({ metadata }) => metadata.name)
    expect([names(bound), names(delayed), names(immediate)]).toEqual([
      ['bound'],
      ['late'],
      ['reserved', 'none', 'unknown'],
    ])
    const invalidStorage = makeStorage(claim('a'), object('StorageClass', 'late', { provisioner: 'x' }))
    expect(getPodVolumeClaims(podWithClaims('a'), invalidStorage)).toBe(
      'VolumeBindingMode not set for StorageClass "late"',
    )
  })
})

describe('volume matching', () => {
  test('gives the smallest suitable volume to the smallest claim first', () => {
    const storage = makeStorage(
      delayedClass,
      claim('big', { resources: { requests: { storage: '3Gi' } } }),
      claim('small', { resources: { requests: { storage: '1Gi' } } }),
      volume('huge', { capacity: { storage: '9Gi' } }),
      volume('four', { capacity: { storage: '4Gi' } }),
      volume('tiny', { capacity: { storage: '1Mi' } }),
    )
    expect(listBindings(storage, 'big', 'small')).toEqual(['small four', 'big huge'])
  })
  test.each([
    ['is pre-bound to another claim', { claimRef: { name: 'other', namespace: 'default' } }, {}],
    [
      'is pre-bound to an earlier claim of the same name',
      { claimRef: { name: 'a', namespace: 'default', uid: 'old' } },
      {},
    ],
    ['does not match the node', inZone('b'), {}],
    [
      'is pre-bound to the claim but does not match the node',
      { claimRef: { name: 'a', namespace: 'default' }, ...inZone('b') },
      {},
    ],
    ['is a block device', { volumeMode: 'Block' }, {}],
    ['is not available', {}, { status: { phase: 'Released' } }],
    ['is being deleted', {}, { metadata: { name: 'v', deletionTimestamp: 'now' } }],
    ['is of another class', { storageClassName: 'other' }, {}],
  ])('skips a volume that %s', (_, spec, overrides) => {
    expect(listBindings(makeStorage(delayedClass, claim('a'), volume('v', spec, overrides)), 'a')).toEqual([])
  })
  test('selects a pre-bound volume in any phase, and others by labels and access modes', () => {
    const reserved = volume('v', { claimRef: { name: 'a', namespace: 'default' } }, { status: { phase: 'Pending' } })
    expect(listBindings(makeStorage(delayedClass, claim('a'), volume('aa'), reserved), 'a')).toEqual(['a v'])
    expect(listBindings(makeStorage(delayedClass, claim('a'), reserved), 'a')).toEqual(['a v'])
    const selectiveClaim = claim('a', { selector: { matchLabels: { disk: 'ssd' } }, accessModes: ['ReadWriteMany'] })
    const shared = { accessModes: ['ReadWriteOnce', 'ReadWriteMany'] }
    const labelled = (name: string, spec: object) => volume(name, spec, { metadata: { name, labels: { disk: 'ssd' } } })
    expect(
      listBindings(
        makeStorage(delayedClass, selectiveClaim, volume('v', shared), labelled('w', {}), labelled('x', shared)),
        'a',
      ),
    ).toEqual(['a x'])
  })
})

describe('a node is rejected', () => {
  const reasons = (storage: SchedulerStorageCache, ...names: string[]) =>
    findVolumes(podWithClaims(...names), storage).reasons
  const driver = object('CSIDriver', 'csi.x', { spec: { storageCapacity: true } })
  const capacity = (overrides: object) =>
    object('CSIStorageCapacity', 'c', { storageClassName: 'late', nodeTopology: {}, ...overrides })
  test('when a bound volume is missing or does not match the node', () => {
    const data = claim('data', { volumeName: 'v' }, BOUND)
    expect(reasons(makeStorage(data, volume('v', inZone('b'))), 'data')).toEqual([
      "node(s) didn't match PersistentVolume's node affinity",
    ])
    expect(reasons(makeStorage(data), 'data')).toEqual([
      'node(s) unavailable due to one or more pvc(s) bound to non-existent pv(s)',
    ])
    expect(reasons(makeStorage(data, volume('v', inZone('a'))), 'data')).toEqual([])
  })
  test('when a claim selected another node or cannot be provisioned for this one', () => {
    const bindConflict = ["node(s) didn't find available persistent volumes to bind"]
    const claimWithSelectedNode = (at: string) => claim('a', {}, { 'volume.kubernetes.io/selected-node': at })
    expect(reasons(makeStorage(delayedClass, claimWithSelectedNode('x')), 'a')).toEqual(bindConflict)
    expect(
      findVolumes(podWithClaims('a'), makeStorage(delayedClass, claimWithSelectedNode('n'))).provisions,
    ).toHaveLength(1)
    expect(
      reasons(makeStorage({ ...delayedClass, provisioner: 'kubernetes.io/no-provisioner' }, claim('a')), 'a'),
    ).toEqual(bindConflict)
    const allowed = (...values: string[]) => ({
      ...delayedClass,
      allowedTopologies: [{}, { matchLabelExpressions: [{ key: 'zone', values }] }],
    })
    expect(reasons(makeStorage(allowed('b'), claim('a')), 'a')).toEqual(bindConflict)
    expect(reasons(makeStorage(allowed('a', 'b'), claim('a')), 'a')).toEqual([])
  })
  test('when storage capacity is insufficient', () => {
    const full = ['node(s) did not have enough free storage']
    const reasonsWithCapacity = (...overrides: object[]) =>
      reasons(makeStorage(delayedClass, claim('a'), driver, ...overrides), 'a')
    expect(reasonsWithCapacity()).toEqual(full)
    expect(reasonsWithCapacity(capacity({ capacity: '1Gi' }))).toEqual(full)
    expect(reasonsWithCapacity(capacity({ capacity: '5Gi' }))).toEqual([])
    expect(reasonsWithCapacity(capacity({ capacity: '5Gi', maximumVolumeSize: '1Gi' }))).toEqual(full)
    expect(reasonsWithCapacity(capacity({ capacity: '5Gi', nodeTopology: undefined }))).toEqual(full)
    expect(reasons(makeStorage(delayedClass, claim('a', { resources: {} }), driver), 'a')).toEqual([])
    expect(getMaxVolumeSize(capacity({}) as never)).toBe(-1)
  })
  test('with an error when the StorageClass is missing', () => {
    const claims = (storageClassName: string): PodVolumeClaims => ({
      bound: [],
      delayed: [claim('a', { storageClassName })],
      immediate: [],
    })
    expect(findPodVolumes(claims(''), node, EMPTY_STORAGE_CACHE).error).toBe('no class for claim "default/a"')
    expect(findPodVolumes(claims('x'), node, EMPTY_STORAGE_CACHE).error).toBe('failed to find storage class "x"')
  })
})
