import { expect, test } from 'vitest'
import { getPvTopologies, volumeZonePlugin } from '#machines/control-plane/kube-scheduler/plugins/volume-zone'
import { makeNode } from '#test/support/fixtures/scheduler'
import { runPluginFilter, runPluginPrePhase } from './helpers.ts'
import { makeCacheWithStorage, makeNamespacedObject, makeSpecWithClaims } from './volume-fixtures.ts'

const ZONE = 'topology.kubernetes.io/zone'
const OLD_ZONE = 'failure-domain.beta.kubernetes.io/zone'
const nodeWithLabels = (name: string, labels: object) => makeNode(name, { metadata: { labels } } as object)
const nodes = [
  nodeWithLabels('a', { [ZONE]: 'a' }),
  nodeWithLabels('b', { [ZONE]: 'b' }),
  makeNode('bare'),
  nodeWithLabels('old', { [OLD_ZONE]: 'b' }),
]
const makeCache = (labels: object, claim: object = { spec: { volumeName: 'v' } }, classes: readonly object[] = []) =>
  makeCacheWithStorage(nodes, [], {
    persistentvolumeclaims: [makeNamespacedObject('data', claim)],
    persistentvolumes: [{ metadata: { name: 'v', labels } }],
    'storageclasses.storage.k8s.io': classes,
  })
const filterAllNodes = (labels: object) =>
  nodes.map(
    ({ metadata }) =>
      runPluginFilter(volumeZonePlugin, makeSpecWithClaims('data'), makeCache(labels), metadata.name) === '',
  )

test('a volume is accessible from its zones and from nodes without a zone', () => {
  expect(filterAllNodes({ [ZONE]: 'a' })).toEqual([true, false, true, false])
  expect(filterAllNodes({ [ZONE]: 'a__b' })).toEqual([true, true, true, false])
  expect(filterAllNodes({ [OLD_ZONE]: 'b' })).toEqual([false, true, true, true])
  expect(getPvTopologies({ metadata: { name: 'v', labels: { [ZONE]: 'a__' } } } as never)).toEqual([])
})
test.each([
  ['a volume without labels', makeCache({}), 'skip'],
  ['a volume with a zone', makeCache({ [ZONE]: 'a' }), 'on all'],
  [
    'a claim without a class',
    makeCache({}, {}),
    'UnschedulableAndUnresolvable: PersistentVolumeClaim had no pv name and storageClass name',
  ],
  [
    'a claim with a missing class',
    makeCache({}, { spec: { storageClassName: 's' } }),
    'UnschedulableAndUnresolvable: storageclass.storage.k8s.io "s" not found',
  ],
  [
    'a class without a binding mode',
    makeCache({}, { spec: { storageClassName: 's' } }, [{ metadata: { name: 's' } }]),
    'UnschedulableAndUnresolvable: VolumeBindingMode not set for StorageClass "s"',
  ],
  [
    'an unbound claim with Immediate binding',
    makeCache({}, { spec: { storageClassName: 's' } }, [{ metadata: { name: 's' }, volumeBindingMode: 'Immediate' }]),
    'UnschedulableAndUnresolvable: PersistentVolume had no name',
  ],
  [
    'an unbound claim with WaitForFirstConsumer binding',
    makeCache({}, { spec: { storageClassName: 's' } }, [
      { metadata: { name: 's' }, volumeBindingMode: 'WaitForFirstConsumer' },
    ]),
    'skip',
  ],
  [
    'a missing volume',
    makeCache({}, { spec: { volumeName: 'w' } }),
    'UnschedulableAndUnresolvable: persistentvolume "w" not found',
  ],
])('%s', (_, cache, expected) => {
  expect(runPluginPrePhase(volumeZonePlugin, 'preFilter', makeSpecWithClaims('data'), cache)).toBe(expected)
})
test('rejects a pod with a missing claim', () => {
  expect(runPluginPrePhase(volumeZonePlugin, 'preFilter', makeSpecWithClaims('gone'), makeCache({}))).toBe(
    'UnschedulableAndUnresolvable: persistentvolumeclaim "gone" not found',
  )
})
