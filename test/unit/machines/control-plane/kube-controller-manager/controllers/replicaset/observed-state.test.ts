import { describe, expect, test } from 'vitest'
import { replicaSetKind } from '#machines/control-plane/kube-controller-manager/controllers/replicaset/kind'
import {
  applyReplicaSetPodOwnershipChange,
  BURST_REPLICAS,
  computeReplicaDiff,
  getCachedReplicaSet,
  getIndirectlyRelatedPods,
  getOwnedPods,
  planReplicaSetPodOwnershipChanges,
} from '#machines/control-plane/kube-controller-manager/controllers/replicaset/observed-state'
import { makeCaches, makeReplicaPod, makeReplicaSet } from './fixtures.ts'

const getNames = (pods: readonly { readonly metadata: { readonly name?: string } }[]) =>
  pods.map(({ metadata }) => metadata.name)

test('a ReplicaSet is found by key and its pods by owner UID', () => {
  const view = makeCaches([makeReplicaSet()], [makeReplicaPod('a'), makeReplicaPod('b', { owner: 'other' })])
  expect(getCachedReplicaSet(replicaSetKind, 'default/web', view)?.metadata.uid).toBe('set')
  expect(getCachedReplicaSet(replicaSetKind, 'default/api', view)).toBeUndefined()
  expect(getNames(getOwnedPods(makeReplicaSet(), view).values())).toEqual(['a'])
})

describe('claims', () => {
  const listClaims = (...pods: ReturnType<typeof makeReplicaPod>[]) => {
    const view = makeCaches([makeReplicaSet()], pods)
    const claims = planReplicaSetPodOwnershipChanges(
      replicaSetKind,
      makeReplicaSet(),
      getOwnedPods(makeReplicaSet(), view),
      view,
    )
    return claims.map(({ action, object }) => `${action} ${object.metadata.name}`)
  }

  test('matching orphans are adopted and owned pods that no longer match are released', () => {
    const orphan = makeReplicaPod('orphan', { owner: undefined })
    const unrelated = makeReplicaPod('unrelated', { owner: undefined, labels: { app: 'api' } })
    expect(listClaims(makeReplicaPod('a'), orphan, unrelated, makeReplicaPod('old', { labels: {} }))).toEqual([
      'release old',
      'adopt orphan',
    ])
  })

  test('a finished pod is not adopted', () => {
    expect(listClaims(makeReplicaPod('over', { owner: undefined, phase: 'Failed' }))).toEqual([])
  })

  test('adopted pods count as owned; released pods and failed adoptions do not', () => {
    const pods = getOwnedPods(makeReplicaSet(), makeCaches([], [makeReplicaPod('a')]))
    const adopt = { action: 'adopt', object: makeReplicaPod('b') } as const
    expect(getNames(applyReplicaSetPodOwnershipChange(pods, 'default/b', adopt, true).values())).toEqual(['a', 'b'])
    expect(getNames(applyReplicaSetPodOwnershipChange(pods, 'default/b', adopt, false).values())).toEqual(['a'])
    expect(
      applyReplicaSetPodOwnershipChange(pods, 'default/a', { action: 'release', object: makeReplicaPod('a') }, true)
        .size,
    ).toBe(0)
  })
})

test('the replica diff is capped at BURST_REPLICAS in both directions', () => {
  expect(computeReplicaDiff(makeReplicaSet({ replicas: 3 }), 1)).toBe(2)
  expect(computeReplicaDiff(makeReplicaSet({ replicas: 3 }), 5)).toBe(-2)
  expect(computeReplicaDiff(makeReplicaSet({ replicas: 9_000 }), 0)).toBe(BURST_REPLICAS)
  expect(computeReplicaDiff(makeReplicaSet({ replicas: 0 }), 9_000)).toBe(-BURST_REPLICAS)
})

test('related pods span all ReplicaSets of a Deployment; a standalone ReplicaSet has none', () => {
  const owned = (name: string, uid: string) =>
    makeReplicaSet(
      {},
      {},
      { name, uid, ownerReferences: [{ kind: 'Deployment', name: 'web', uid: 'web', controller: true }] },
    )
  const [current, before] = [owned('now', 'now'), owned('before', 'before')]
  const view = makeCaches(
    [current, before, makeReplicaSet()],
    [makeReplicaPod('a', { owner: 'now' }), makeReplicaPod('b', { owner: 'before' }), makeReplicaPod('c')],
  )
  expect(getNames(getIndirectlyRelatedPods(replicaSetKind, current, view)).toSorted()).toEqual(['a', 'b'])
  expect(getIndirectlyRelatedPods(replicaSetKind, makeReplicaSet(), view)).toEqual([])
})
