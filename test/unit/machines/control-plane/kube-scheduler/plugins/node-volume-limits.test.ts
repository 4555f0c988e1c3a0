import { expect, test } from 'vitest'
import { nodeVolumeLimitsPlugin } from '#machines/control-plane/kube-scheduler/plugins/node-volume-limits'
import { makeNode, makePodWithRequests } from '#test/support/fixtures/scheduler'
import { runPluginFilter, runPluginPrePhase } from './helpers.ts'
import { makeCacheWithStorage, makeNamespacedObject, makeSpecWithClaims } from './volume-fixtures.ts'

const podWithClaims = (name: string, ...claims: string[]) =>
  makePodWithRequests(name, { spec: { nodeName: 'n', ...makeSpecWithClaims(...claims) } } as object)
const csi = (name: string, driver = 'csi.x') => ({
  metadata: { name },
  spec: { csi: { driver, volumeHandle: `h-${name}` } },
})
function makeCache(
  count: number | undefined,
  pods: readonly ReturnType<typeof podWithClaims>[],
  overrides: object = {},
) {
  return makeCacheWithStorage([makeNode('n')], pods, {
    persistentvolumeclaims: ['a', 'b', 'c'].map((name) => makeNamespacedObject(name, { spec: { volumeName: name } })),
    persistentvolumes: [...['a', 'b'].map((name) => csi(name)), { metadata: { name: 'c' }, spec: {} }],
    'csinodes.storage.k8s.io':
      count === undefined
        ? []
        : [
            {
              metadata: { name: 'n' },
              spec: { drivers: [{ name: 'csi.x', allocatable: { count } }, { name: 'free' }] },
            },
          ],
    ...overrides,
  })
}
const LIMIT_EXCEEDED = 'node(s) exceed max volume count'
const filterWithClaims = (cache: ReturnType<typeof makeCache>, ...claims: string[]) =>
  runPluginFilter(nodeVolumeLimitsPlugin, makeSpecWithClaims(...claims), cache, 'n')

test('enforces the limit of a driver and counts a shared volume once', () => {
  expect([filterWithClaims(makeCache(1, []), 'a'), filterWithClaims(makeCache(1, []), 'a', 'b')]).toEqual([
    '',
    LIMIT_EXCEEDED,
  ])
  expect([
    filterWithClaims(makeCache(1, [podWithClaims('p', 'a')]), 'a'),
    filterWithClaims(makeCache(1, [podWithClaims('p', 'a')]), 'b'),
  ]).toEqual(['', LIMIT_EXCEEDED])
})
test('ignores volumes without a limit or a driver', () => {
  expect([filterWithClaims(makeCache(undefined, []), 'a'), filterWithClaims(makeCache(0, []), 'c')]).toEqual(['', ''])
})
test('counts attached volumes that no pod uses', () => {
  const attachment = (name: string, overrides: object = {}) => ({
    metadata: { name },
    spec: { attacher: 'csi.x', nodeName: 'n', source: { persistentVolumeName: name }, ...overrides },
  })
  const attached = (...attachments: object[]) => makeCache(1, [], { 'volumeattachments.storage.k8s.io': attachments })
  expect(filterWithClaims(attached(attachment('b')), 'a')).toBe(LIMIT_EXCEEDED)
  expect(
    filterWithClaims(
      attached(attachment('b', { nodeName: 'other' }), attachment('c'), attachment('x', { attacher: '' })),
      'a',
    ),
  ).toBe('')
})
test('counts an unbound claim for the provisioner of its class', () => {
  const unboundClaim = { spec: { storageClassName: 's' } }
  const overrides = {
    persistentvolumeclaims: [
      makeNamespacedObject('a', unboundClaim),
      makeNamespacedObject('b', unboundClaim),
      makeNamespacedObject('c', { spec: { storageClassName: 'none' } }),
    ],
    'storageclasses.storage.k8s.io': [{ metadata: { name: 's' }, provisioner: 'csi.x' }],
  }
  expect([
    filterWithClaims(makeCache(1, [], overrides), 'a', 'b'),
    filterWithClaims(makeCache(1, [], overrides), 'a', 'c'),
  ]).toEqual([LIMIT_EXCEEDED, ''])
})
test('ignores a missing claim of an existing pod but rejects a new pod with one', () => {
  expect(filterWithClaims(makeCache(1, [podWithClaims('p', 'gone')]), 'a')).toBe('')
  expect(filterWithClaims(makeCache(1, []), 'gone')).toBe(
    'looking up PVC default/gone: persistentvolumeclaim "gone" not found',
  )
})
test('counts an in-tree disk for its CSI driver, whether inline or in a PV', () => {
  const disk = { gcePersistentDisk: { pdName: 'pd' } }
  const drivers = [{ name: 'pd.csi.storage.gke.io', allocatable: { count: 1 } }]
  const cache = makeCache(1, [podWithClaims('p', 'a')], {
    persistentvolumes: [{ metadata: { name: 'a' }, spec: disk }],
    'csinodes.storage.k8s.io': [{ metadata: { name: 'n' }, spec: { drivers } }],
  })
  const specWithDisk = (pdName: string) => ({ volumes: [{ name: 'v', gcePersistentDisk: { pdName } }] })
  expect(runPluginFilter(nodeVolumeLimitsPlugin, specWithDisk('pd'), cache, 'n')).toBe('')
  expect(runPluginFilter(nodeVolumeLimitsPlugin, specWithDisk('other'), cache, 'n')).toBe(LIMIT_EXCEEDED)
})
test('is skipped for pods without claims', () => {
  expect([
    runPluginPrePhase(nodeVolumeLimitsPlugin, 'preFilter', {}, makeCache(1, [])),
    runPluginPrePhase(nodeVolumeLimitsPlugin, 'preFilter', makeSpecWithClaims('a'), makeCache(1, [])),
  ]).toEqual(['skip', 'on all'])
})
test('an ephemeral claim that the pod does not own is an error', () => {
  const volumes = [{ name: 'x', ephemeral: {} }]
  const overrides = {
    persistentvolumeclaims: [makeNamespacedObject('a', { spec: { volumeName: 'a' } }), makeNamespacedObject('web-x')],
  }
  expect(runPluginFilter(nodeVolumeLimitsPlugin, { volumes }, makeCache(1, [], overrides), 'n')).toBe(
    'PVC default/web-x was not created for pod default/web (pod is not owner)',
  )
  const other = makePodWithRequests('web', { metadata: { uid: 'another' }, spec: { nodeName: 'n', volumes } } as object)
  expect(filterWithClaims(makeCache(1, [other], overrides), 'a')).toBe(
    'PVC default/web-x was not created for pod default/web (pod is not owner)',
  )
})
