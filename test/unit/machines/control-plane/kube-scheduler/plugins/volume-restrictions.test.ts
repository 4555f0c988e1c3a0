import { expect, test } from 'vitest'
import type { ExistingNodeInfo } from '#machines/control-plane/kube-scheduler/cache/node-info'
import { toPodInfo } from '#machines/control-plane/kube-scheduler/cache/pod-info'
import {
  hasDiskConflict,
  volumeRestrictionsPlugin,
} from '#machines/control-plane/kube-scheduler/plugins/volume-restrictions'
import { getNodeInfo, makeNode, makePodWithRequests } from '#test/support/fixtures/scheduler'
import { runPluginFilter, runPluginPrePhase } from './helpers.ts'
import { makeCacheWithStorage, makeNamespacedObject, makeSpecWithClaims } from './volume-fixtures.ts'

const withVolume = (volume: object) => ({ volumes: [{ name: 'v', ...volume }] })
const gce = (pdName: string, readOnly = false) => ({ gcePersistentDisk: { pdName, readOnly } })
const iscsi = (iqn: string, readOnly = false) => ({ iscsi: { iqn, readOnly, lun: 0, targetPortal: '' } })
const rbd = (monitors: string[], image: string, more: object = {}) => ({ rbd: { monitors, image, ...more } })
const ebs = (volumeID: string) => ({ awsElasticBlockStore: { volumeID, readOnly: true } })

test.each([
  ['a disk with a writer', gce('a'), gce('a', true), true],
  ['a disk with only readers', gce('a', true), gce('a', true), false],
  ['another disk', gce('a'), gce('b'), false],
  ['an EBS volume, even read-only', ebs('a'), ebs('a'), true],
  ['another EBS volume', ebs('a'), ebs('b'), false],
  ['an iSCSI target', iscsi('a'), iscsi('a'), true],
  ['an iSCSI target with only readers', iscsi('a', true), iscsi('a', true), false],
  ['an RBD image through one monitor in common', rbd(['x', 'y'], 'a'), rbd(['y'], 'a', { pool: 'rbd' }), true],
  ['an RBD image of another pool', rbd(['x'], 'a'), rbd(['x'], 'a', { pool: 'p' }), false],
  ['an RBD image of other monitors', rbd(['x'], 'a'), rbd(['y'], 'a'), false],
  ['different kinds', gce('a'), ebs('a'), false],
])('%s', (_, newVolume, existingVolume, conflict) => {
  const other = makePodWithRequests('p', { spec: { nodeName: 'n', ...withVolume(existingVolume) } } as object)
  const cache = makeCacheWithStorage([makeNode('n')], [other], {})
  expect(runPluginFilter(volumeRestrictionsPlugin, withVolume(newVolume), cache, 'n')).toBe(
    conflict ? 'node(s) had no available disk' : '',
  )
  expect(hasDiskConflict(makePodWithRequests('web', { spec: withVolume(newVolume) } as object), other)).toBe(conflict)
})
test('a ReadWriteOncePod claim can be used by only one pod', () => {
  const claims = {
    persistentvolumeclaims: [
      makeNamespacedObject('one', { spec: { accessModes: ['ReadWriteOncePod'] } }),
      makeNamespacedObject('any', { spec: { accessModes: ['ReadWriteOnce'] } }),
    ],
  }
  const user = makePodWithRequests('p', { spec: { nodeName: 'n', ...makeSpecWithClaims('one', 'any') } } as object)
  const free = makeCacheWithStorage([makeNode('n')], [], claims)
  const taken = makeCacheWithStorage([makeNode('n')], [user], claims)
  expect([
    runPluginPrePhase(volumeRestrictionsPlugin, 'preFilter', makeSpecWithClaims('one'), free),
    runPluginPrePhase(volumeRestrictionsPlugin, 'preFilter', makeSpecWithClaims('any'), taken),
  ]).toEqual(['skip', 'skip'])
  expect(runPluginFilter(volumeRestrictionsPlugin, makeSpecWithClaims('one', 'one'), taken, 'n')).toBe(
    'node has pod using PersistentVolumeClaim with the same name and ReadWriteOncePod access mode',
  )
  const web = toPodInfo(makePodWithRequests('web', { spec: makeSpecWithClaims('one') } as object))
  const without = volumeRestrictionsPlugin.addOrRemovePod?.(web, toPodInfo(user), getNodeInfo(taken, 'n'), -1, {
    exclusive: ['one'],
    uses: 1,
  })
  expect(without).toEqual({ exclusive: ['one'], uses: 0 })
})
test('a claim that one pod references twice is free once that pod is removed', () => {
  const claims = {
    persistentvolumeclaims: [makeNamespacedObject('one', { spec: { accessModes: ['ReadWriteOncePod'] } })],
  }
  const user = toPodInfo(
    makePodWithRequests('p', { spec: { nodeName: 'n', ...makeSpecWithClaims('one', 'one') } } as object),
  )
  const cache = makeCacheWithStorage([makeNode('n')], [user.pod], claims)
  const web = toPodInfo(makePodWithRequests('web', { spec: makeSpecWithClaims('one') } as object))
  const taken = { exclusive: ['one'], uses: 1 }
  const without = volumeRestrictionsPlugin.addOrRemovePod?.(web, user, getNodeInfo(cache, 'n'), -1, taken)
  expect(
    volumeRestrictionsPlugin.filter?.(web, getNodeInfo(cache, 'n') as ExistingNodeInfo, without as typeof taken),
  ).toBeUndefined()
})
test('rejects a pod with a missing claim', () => {
  expect(
    runPluginPrePhase(
      volumeRestrictionsPlugin,
      'preFilter',
      makeSpecWithClaims('gone'),
      makeCacheWithStorage([makeNode('n')], [], {}),
    ),
  ).toBe('UnschedulableAndUnresolvable: persistentvolumeclaim "gone" not found')
})
