import { describe, expect, test } from 'vitest'
import { replicaSetController } from '#machines/control-plane/kube-controller-manager/controllers/replicaset/controller'
import type { Pod } from '#protocol/objects'
import { makeCaches, makeReplicaPod, makeReplicaSet } from './fixtures.ts'

const getEnqueuedKeys = (previous: Pod | undefined, current: Pod | undefined, set = makeReplicaSet()) =>
  replicaSetController.mapToKeys('pods', { key: 'default/a', previous, current }, makeCaches([set], []))

describe('a change of a pod', () => {
  test('enqueues the owning ReplicaSet', () => {
    expect(getEnqueuedKeys(undefined, makeReplicaPod('a'))).toEqual(['default/web'])
    expect(getEnqueuedKeys(makeReplicaPod('a'), undefined)).toEqual(['default/web'])
    expect(getEnqueuedKeys(makeReplicaPod('a', { ready: false }), makeReplicaPod('a'))).toEqual(['default/web'])
  })

  test('is redundant if only the node changed', () => {
    const isRedundant = (current: Pod) =>
      replicaSetController.isRedundantChange?.(
        'pods',
        { key: 'default/a', previous: makeReplicaPod('a', { node: '' }), current },
        {},
      )
    expect(isRedundant(makeReplicaPod('a'))).toBe(true)
    expect(isRedundant(makeReplicaPod('a', { phase: 'Failed' }))).toBe(false)
  })

  test('enqueues the previous owner and the ReplicaSets that could adopt the pod', () => {
    expect(getEnqueuedKeys(makeReplicaPod('a'), makeReplicaPod('a', { owner: undefined }))).toEqual([
      'default/web',
      'default/web',
    ])
    expect(
      getEnqueuedKeys(makeReplicaPod('a'), makeReplicaPod('a', { owner: undefined, labels: { app: 'x' } })),
    ).toEqual(['default/web'])
    expect(getEnqueuedKeys(undefined, makeReplicaPod('a', { owner: undefined, deleted: true }))).toEqual([])
  })

  test('enqueues the owner again after minReadySeconds plus one second', () => {
    const set = makeReplicaSet({ minReadySeconds: 3 })
    expect(getEnqueuedKeys(makeReplicaPod('a', { ready: false }), makeReplicaPod('a'), set)).toEqual([
      'default/web',
      { key: 'default/web', afterMs: 4_000 },
    ])
  })
})

test('a change to a ReplicaSet enqueues it', () => {
  const delta = { key: 'default/web', previous: undefined, current: makeReplicaSet() }
  expect(replicaSetController.mapToKeys('replicasets.apps', delta, makeCaches([], []))).toEqual(['default/web'])
})
