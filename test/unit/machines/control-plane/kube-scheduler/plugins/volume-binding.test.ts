import { expect, test } from 'vitest'
import { createVolumeBindingPlugin } from '#machines/control-plane/kube-scheduler/plugins/volume-binding'
import { makeNode } from '#test/support/fixtures/scheduler'
import { runPluginFilter, runPluginPrePhase } from './helpers.ts'
import { makeCacheWithStorage, makeNamespacedObject, makeSpecWithClaims } from './volume-fixtures.ts'

const volumeBindingPlugin = createVolumeBindingPlugin(true)
const delayedClass = { metadata: { name: 'late' }, provisioner: 'x', volumeBindingMode: 'WaitForFirstConsumer' }
const makeCache = (claim: object, classes: readonly object[] = [delayedClass], name = 'data') =>
  makeCacheWithStorage([makeNode('n')], [], {
    persistentvolumeclaims: [{ metadata: { name, namespace: 'default' }, ...claim }],
    'storageclasses.storage.k8s.io': classes,
  })
const ephemeral = { volumes: [{ name: 'e', ephemeral: {} }] }
const preFilter = (spec: object, cache = makeCache({})) =>
  runPluginPrePhase(volumeBindingPlugin, 'preFilter', spec, cache).replace('UnschedulableAndUnresolvable: ', '')

test.each([
  ['a pod without claims', {}, makeCache({}), 'skip'],
  ['a pod with other volumes', { volumes: [{ name: 'x', emptyDir: {} }] }, makeCache({}), 'skip'],
  ['a missing claim', makeSpecWithClaims('gone'), makeCache({}), 'persistentvolumeclaim "gone" not found'],
  [
    'an ephemeral claim that is not created yet',
    ephemeral,
    makeCache({}),
    'waiting for ephemeral volume controller to create the persistentvolumeclaim "web-e"',
  ],
  [
    'an ephemeral claim that the pod does not own',
    ephemeral,
    makeCache({}, [], 'web-e'),
    'PVC default/web-e was not created for pod default/web (pod is not owner)',
  ],
  [
    'a lost claim',
    makeSpecWithClaims('data'),
    makeCache({ spec: { volumeName: 'v' }, status: { phase: 'Lost' } }),
    'persistentvolumeclaim "data" bound to non-existent persistentvolume "v"',
  ],
  [
    'a lost claim that never had a volume',
    makeSpecWithClaims('data'),
    makeCache({ spec: {}, status: { phase: 'Lost' } }),
    'persistentvolumeclaim "data" bound to non-existent persistentvolume ""',
  ],
  [
    'a claim that is being deleted',
    makeSpecWithClaims('data'),
    makeCache({ metadata: { name: 'data', namespace: 'default', deletionTimestamp: 'now' } }),
    'persistentvolumeclaim "data" is being deleted',
  ],
  [
    'a claim that should be bound',
    makeSpecWithClaims('data'),
    makeCache({}),
    'pod has unbound immediate PersistentVolumeClaims',
  ],
  [
    'a claim that is bound later',
    makeSpecWithClaims('data'),
    makeCache({ spec: { storageClassName: 'late' } }),
    'on all',
  ],
])('%s', (_, spec, cache, expected) => {
  expect(preFilter(spec, cache)).toBe(expected)
})
test('an invalid or missing StorageClass is an error', () => {
  const invalidCache = makeCache({ spec: { storageClassName: 's' } }, [{ metadata: { name: 's' } }])
  expect(preFilter(makeSpecWithClaims('data'), invalidCache)).toBe(
    'Error: VolumeBindingMode not set for StorageClass "s"',
  )
  const claims = { bound: [], delayed: [makeNamespacedObject('data', { spec: {} })] as never, immediate: [] }
  const state = { claims, storage: makeCache({}).storage }
  expect(volumeBindingPlugin.filter?.({} as never, { name: 'n', labels: {} } as never, state)).toMatchObject({
    code: 'Error',
    reasons: ['no class for claim "default/data"'],
  })
})
test('a node where nothing can be bound is rejected', () => {
  const unboundClaim = { spec: { storageClassName: 'late' } }
  expect(runPluginFilter(volumeBindingPlugin, makeSpecWithClaims('data'), makeCache(unboundClaim), 'n')).toBe('')
  const staticClasses = [{ ...delayedClass, provisioner: 'kubernetes.io/no-provisioner' }]
  expect(
    runPluginFilter(volumeBindingPlugin, makeSpecWithClaims('data'), makeCache(unboundClaim, staticClasses), 'n'),
  ).toBe("node(s) didn't find available persistent volumes to bind")
})
