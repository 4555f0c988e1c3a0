import { describe, expect, test } from 'vitest'
import { resolveFeatures } from '#api/versions/features'
import { planStatefulSetSync } from '#machines/control-plane/kube-controller-manager/controllers/statefulset/plan'
import type { ApiObject, Pod, StatefulSet } from '#protocol/objects'
import {
  makeObservedState,
  makePods,
  makePodTemplate,
  makePvc,
  makeStatefulPod,
  makeStatefulSet,
  PARALLEL_POLICY_SPEC,
  SECOND_REVISION,
  VOLUME_CLAIM_SPEC,
  withDataVolume,
} from './fixtures.ts'

const planSync = (state: Parameters<typeof planStatefulSetSync>[0], at: number) =>
  planStatefulSetSync(state, at, resolveFeatures({ kubernetesVersion: '1.32' }))

const NOW_MS = 86_400_000
/** Returns the planned operations, one string per batch. */
const plan = (set: StatefulSet, pods: readonly Pod[], claims: readonly ApiObject[] = []): readonly string[] =>
  planSync(makeObservedState(set, pods, claims), NOW_MS).batches.map((batch) =>
    batch
      .flatMap(({ operations }) => operations)
      .map(({ verb, pod, claim }) => `${verb} ${claim ?? pod}`)
      .join(', '),
  )
const withNewTemplate = (spec: object = {}) => makeStatefulSet({ template: makePodTemplate('img:2'), ...spec })
const UNREADY = { ready: false }

describe('OrderedReady pod management', () => {
  test.each<[string, StatefulSet, readonly Pod[], readonly string[]]>([
    ['creates the lowest ordinal first', makeStatefulSet(), [], ['create db-0']],
    ['creates the next pod once all lower ordinals are ready', makeStatefulSet(), makePods(1), ['create db-1']],
    ['waits while a pod is not ready', makeStatefulSet(), makePods(1, UNREADY), []],
    ['waits while a pod is terminating', makeStatefulSet(), makePods(1, { deleted: true }), []],
    [
      'creates a missing pod before scaling down',
      makeStatefulSet({ replicas: 2 }),
      [makeStatefulPod(0), makeStatefulPod(2)],
      ['create db-1'],
    ],
    ['deletes a failed pod', makeStatefulSet(), [makeStatefulPod(0, { phase: 'Failed' })], ['delete db-0']],
    [
      'waits for a finished pod that is terminating',
      makeStatefulSet(),
      makePods(1, { phase: 'Succeeded', deleted: true }),
      [],
    ],
    ['scales down from the highest ordinal', makeStatefulSet({ replicas: 1 }), makePods(3), ['delete db-2']],
    [
      'waits for a deleted pod to disappear before deleting the next',
      makeStatefulSet({ replicas: 1 }),
      [makeStatefulPod(0), makeStatefulPod(1), makeStatefulPod(2, { deleted: true })],
      [],
    ],
    [
      'keeps an unhealthy condemned pod while a lower ordinal is unhealthy',
      makeStatefulSet({ replicas: 1 }),
      [makeStatefulPod(0), makeStatefulPod(1, UNREADY), makeStatefulPod(2, UNREADY)],
      [],
    ],
    [
      'deletes a condemned pod that is the only unhealthy one',
      makeStatefulSet({ replicas: 1 }),
      [makeStatefulPod(0), makeStatefulPod(1), makeStatefulPod(2, UNREADY)],
      ['delete db-2'],
    ],
    ['does nothing when all pods are healthy', makeStatefulSet(), makePods(3), []],
    [
      'does nothing while the StatefulSet is being deleted',
      makeStatefulSet({}, {}, { deletionTimestamp: 'now' }),
      [],
      [],
    ],
    [
      'deletes pods below the start ordinal',
      makeStatefulSet({ replicas: 1, ordinals: { start: 1 } }),
      makePods(2),
      ['delete db-0'],
    ],
  ])('%s', (_, set, pods, expected) => {
    expect(plan(set, pods)).toEqual(expected)
  })

  test('waits for minReadySeconds before creating the next pod', () => {
    const justReady = makePods(1, { since: '1970-01-01T23:59:57Z' })
    expect(plan(makeStatefulSet({ minReadySeconds: 2 }), justReady)).toEqual(['create db-1'])
    expect(plan(makeStatefulSet({ minReadySeconds: 5 }), justReady)).toEqual([])
  })

  test('restores a changed pod-name label', () => {
    const labels = { 'statefulset.kubernetes.io/pod-name': 'x' }
    expect(plan(makeStatefulSet({ replicas: 2 }), [makeStatefulPod(0, { labels }), makeStatefulPod(1)])).toEqual([
      'update db-0',
    ])
  })
})

describe('Parallel pod management', () => {
  test('creates all pods in batches of 1, 2, 4 …', () => {
    expect(plan(makeStatefulSet({ ...PARALLEL_POLICY_SPEC, replicas: 5 }), [])).toEqual([
      'create db-0',
      'create db-1, create db-2',
      'create db-3, create db-4',
    ])
  })
  test('deletes all condemned pods without waiting for readiness', () => {
    const pods = [
      makeStatefulPod(0, UNREADY),
      makeStatefulPod(1, { deleted: true }),
      makeStatefulPod(2),
      makeStatefulPod(3),
    ]
    expect(plan(makeStatefulSet({ ...PARALLEL_POLICY_SPEC, replicas: 1 }), pods)).toEqual([
      'delete db-3',
      'delete db-2',
    ])
  })
  test('still updates pods one at a time', () => {
    expect(plan(withNewTemplate(PARALLEL_POLICY_SPEC), makePods(3))).toEqual(['delete db-2'])
    expect(
      plan(withNewTemplate(PARALLEL_POLICY_SPEC), [
        makeStatefulPod(0),
        makeStatefulPod(1),
        makeStatefulPod(2, { ...UNREADY, revision: SECOND_REVISION }),
      ]),
    ).toEqual([])
  })
})

describe('a template update', () => {
  const second = { revision: SECOND_REVISION }
  test.each<[string, object, readonly Pod[], readonly string[]]>([
    ['replaces the last pod first', {}, makePods(3), ['delete db-2']],
    [
      'continues once the replaced pod is ready',
      {},
      [makeStatefulPod(0), makeStatefulPod(1), makeStatefulPod(2, second)],
      ['delete db-1'],
    ],
    ['is done when all are replaced', {}, makePods(3, second), []],
    ['stops at the partition', partition(2), [makeStatefulPod(0), makeStatefulPod(1), makeStatefulPod(2, second)], []],
    ['deletes no pods with the OnDelete strategy', { updateStrategy: { type: 'OnDelete' } }, makePods(3), []],
  ])('%s', (_, spec, pods, expected) => {
    expect(plan(withNewTemplate(spec), pods)).toEqual(expected)
  })
  test('sets outdatedPodCount, unlike a scale-down', () => {
    expect(planSync(makeObservedState(withNewTemplate(), makePods(3)), NOW_MS).outdatedPodCount).toBe(1)
    expect(planSync(makeObservedState(makeStatefulSet({ replicas: 2 }), makePods(3)), NOW_MS).outdatedPodCount).toBe(0)
  })
})
function partition(partition: number) {
  return { updateStrategy: { type: 'RollingUpdate', rollingUpdate: { partition } } }
}

describe('PVCs', () => {
  const set = makeStatefulSet({ ...VOLUME_CLAIM_SPEC, replicas: 1 })
  const deleting = {
    ...VOLUME_CLAIM_SPEC,
    persistentVolumeClaimRetentionPolicy: { whenScaled: 'Delete', whenDeleted: 'Delete' },
  }

  test('are created before their pod unless they exist', () => {
    expect(plan(set, [])).toEqual(['create data-db-0, create db-0'])
    expect(plan(set, [], [makePvc(0)])).toEqual(['create db-0'])
  })
  test('are recreated for a pending pod', () => {
    expect(plan(set, [makeStatefulPod(0, { phase: 'Pending', ready: false })])).toEqual(['create data-db-0'])
  })
  test('that are terminating block pod creation and cause an Event', () => {
    const terminating = [makePvc(0, { deletionTimestamp: 'now' })]
    const [batch] = planSync(makeObservedState(set, [], terminating), NOW_MS).batches
    const message = 'create Pod db-0 in StatefulSet db failed error: pvc data-db-0 is being deleted'
    expect(batch).toMatchObject([{ operations: [], isBlocked: true, events: [{ reason: 'FailedCreate', message }] }])
    const waiting = planSync(
      makeObservedState(set, [makeStatefulPod(0, { phase: 'Pending' })], terminating),
      NOW_MS,
    ).batches
    expect(waiting).toMatchObject([[{ isBlocked: true, events: [] }]])
  })
  test('that are owned by an earlier pod delay pod creation', () => {
    const ownerReferences = [{ apiVersion: 'v1', kind: 'Pod', name: 'db-0', uid: 'old', controller: true }]
    expect(plan(makeStatefulSet(deleting), [], [makePvc(0, { ownerReferences })])).toEqual([])
  })
  test('get their owner references before a scale-down deletes the pod', () => {
    const pods = [makeStatefulPod(0, withDataVolume(0)), makeStatefulPod(1, withDataVolume(1))]
    const claims = [makePvc(0), makePvc(1)]
    expect(plan(makeStatefulSet({ ...deleting, replicas: 1 }), pods, claims)).toEqual([
      'update data-db-0, update db-0',
      'update data-db-1',
      'delete db-1',
    ])
  })
  test('that a running pod lacks are created and added to it', () => {
    expect(plan(set, makePods(1))).toEqual(['create data-db-0, update db-0'])
  })
})

describe('a Parallel rollout with maxUnavailable', () => {
  const [broken, healthy] = [(ordinal: number) => makeStatefulPod(ordinal, UNREADY), makeStatefulPod]
  const brokenAndUpdated = makeStatefulPod(2, { ...UNREADY, revision: SECOND_REVISION })
  test.each<[string, '1.36' | '1.37', object, Pod[], string[]]>([
    ['waits for broken old pods', '1.36', {}, [broken(0), broken(1), healthy(2)], []],
    ['replaces all broken old pods', '1.37', {}, [broken(0), broken(1), healthy(2)], ['db-1', 'db-0']],
    ['keeps a broken pod below the partition', '1.37', { partition: 1 }, [broken(0), healthy(1), healthy(2)], []],
    ['waits for a broken new pod', '1.37', {}, [healthy(0), healthy(1), brokenAndUpdated], []],
    [
      'spends the rest on healthy pods',
      '1.37',
      { maxUnavailable: 2 },
      [healthy(0), healthy(1), broken(2)],
      ['db-2', 'db-1'],
    ],
  ])('%s in %s', (_, kubernetesVersion, rollingUpdate, pods, deleted) => {
    const set = withNewTemplate({ ...PARALLEL_POLICY_SPEC, updateStrategy: { type: 'RollingUpdate', rollingUpdate } })
    const features = resolveFeatures({ kubernetesVersion, featureGates: { MaxUnavailableStatefulSet: true } })
    const { batches } = planStatefulSetSync(makeObservedState(set, pods), NOW_MS, features)
    expect(batches.flat().flatMap(({ operations }) => operations.map(({ pod }) => pod))).toEqual(deleted)
  })
})

describe('two billion replicas', () => {
  const replicas = 2_000_000_000
  test('an ordered set creates the next pod only', () => {
    expect(plan(makeStatefulSet({ replicas }), makePods(2))).toEqual(['create db-2'])
  })
  test('a parallel set creates 500 pods per sync and still handles existing pods beyond them', () => {
    const pods = [makeStatefulPod(replicas), makeStatefulPod(9_000, { phase: 'Failed' }), makeStatefulPod(0)]
    const steps = plan(makeStatefulSet({ ...PARALLEL_POLICY_SPEC, replicas }), pods).flatMap((batch) =>
      batch.split(', '),
    )
    const creations = Array.from({ length: 500 }, (_, i) => `create db-${i + 1}`)
    expect(steps).toEqual([...creations, 'delete db-9000', `delete db-${replicas}`])
  })
  test('a rolling update starts only when the highest ordinal exists', () => {
    const set = withNewTemplate({ ...PARALLEL_POLICY_SPEC, replicas })
    expect(planSync(makeObservedState(set, [makeStatefulPod(replicas - 2)]), NOW_MS).outdatedPodCount).toBe(0)
    expect(plan(set, [makeStatefulPod(replicas - 1)]).at(-1)).toBe(`delete db-${replicas - 1}`)
  })
  test('a pod whose ordinal overflows int32 is not condemned', () => {
    expect(plan(makeStatefulSet({ replicas: 0 }), [makeStatefulPod(2 ** 31)])).toEqual([])
    expect(plan(makeStatefulSet({ replicas: 0 }), [makeStatefulPod(2 ** 31 - 1)])).toEqual(['delete db-2147483647'])
  })
})
