/** Each rule of a rollout in a case where it alone decides the outcome. */
import { describe, expect, test } from 'vitest'
import { findStatusCondition } from '#api/meta/conditions'
import { findReplicaSetsToCleanUp } from '#machines/control-plane/kube-controller-manager/controllers/deployment/history'
import { areOldPodsRunning } from '#machines/control-plane/kube-controller-manager/controllers/deployment/old-pods'
import {
  calculateDeploymentStatus,
  calculateRolloutStatus,
  computeProgressCheckDelayMs,
  isDeploymentComplete,
} from '#machines/control-plane/kube-controller-manager/controllers/deployment/progress'
import {
  computeNewReplicaSetSize,
  planDeploymentScaling,
  reconcileOldReplicaSets,
} from '#machines/control-plane/kube-controller-manager/controllers/deployment/scaling'
import { makeCache, makeDeployment, makePodOwnedBy, makeReplicaSet } from './fixtures.ts'

const rolling = (replicas: number, maxSurge: number, maxUnavailable: number) =>
  makeDeployment({ replicas, strategy: { type: 'RollingUpdate', rollingUpdate: { maxSurge, maxUnavailable } } })

describe('scaling', () => {
  test('the new ReplicaSet neither exceeds replicas nor shrinks when the surge is exceeded', () => {
    expect(computeNewReplicaSetSize(rolling(4, 3, 0), [makeReplicaSet('new', 3)], 3)).toBe(4)
    expect(computeNewReplicaSetSize(rolling(4, 1, 0), [makeReplicaSet('old', 4), makeReplicaSet('new', 3)], 3)).toBe(3)
  })
  test('unhealthy old replicas share one budget, to which unavailable new replicas add nothing', () => {
    const old = [makeReplicaSet('a', 2, {}), makeReplicaSet('b', 8, {}, { created: 1 })]
    expect(reconcileOldReplicaSets(rolling(10, 2, 3), old, makeReplicaSet('new', 2, {})).map(({ to }) => to)).toEqual([
      0, 7,
    ])
  })
  test('a stale count of available replicas does not cause a second scale-down', () => {
    expect(
      reconcileOldReplicaSets(
        rolling(4, 1, 1),
        [makeReplicaSet('old', 3, { availableReplicas: 4 })],
        makeReplicaSet('new', 2, {}),
      ),
    ).toEqual([])
  })
  test.each([
    ['adds the remainder to the newest', [2, 2, 2], 6, 7, [2, 2, 3]],
    ['takes the remainder from the oldest', [2, 2, 2], 6, 5, [1, 2, 2]],
    ['adds no more than is left', [4, 4], 7, 11, [5, 6]],
    ['takes no more than is left', [4, 4], 10, 5, [2, 3]],
    ['changes nothing if the total is right', [2, 3], 2, 5, [2, 3]],
    ['changes only the largest if the former total is unknown', [2, 3], 0, 3, [2, 1]],
    ['skips empty ReplicaSets', [0, 2, 2], 4, 8, [undefined, 4, 4]],
  ])('proportional scaling %s', (_, sizes, max, replicas, expected) => {
    const sets = sizes.map((size, created) => makeReplicaSet(`img:${created}`, size, {}, { created, max }))
    const writes = planDeploymentScaling(rolling(replicas, 0, 1), sets, undefined)
    expect(sets.map(({ metadata }) => writes.find(({ name }) => name === metadata.name)?.to)).toEqual(expected)
  })
})

describe('progress', () => {
  const current = makeReplicaSet('new', 2)
  const sets = [makeReplicaSet('old', 3), current]
  const counts = { replicas: 5, updatedReplicas: 2, readyReplicas: 5, availableReplicas: 5 }
  const reported = (reason: string, status: object = {}) =>
    makeDeployment(
      {},
      {
        ...counts,
        ...status,
        conditions: [{ type: 'Progressing', status: 'True', reason, lastUpdateTime: '1970-01-01T00:00:00Z' }],
      },
    )

  test.each([
    ['an old replica is gone', { replicas: 6 }, 'ReplicaSetUpdated'],
    ['a replica became ready', { readyReplicas: 4 }, 'ReplicaSetUpdated'],
    ['a replica became available', { availableReplicas: 4 }, 'ReplicaSetUpdated'],
    ['a new replica is gone', { replicas: 6, updatedReplicas: 3 }, 'NewReplicaSetAvailable'],
    ['nothing changed for longer than the deadline', {}, 'NewReplicaSetAvailable'],
  ])('after a completed rollout, when %s', (_, before, reason) => {
    const status = calculateRolloutStatus(reported('NewReplicaSetAvailable', before), sets, current, 700_000)
    expect(findStatusCondition(status, 'Progressing')).toMatchObject({ status: 'True', reason })
  })
  test.each([
    [{}, true],
    [{ replicas: 5 }, false],
    [{ observedGeneration: 0 }, false],
  ])('a rollout with all replicas updated and %j is complete: %s', (status, expected) => {
    expect(
      isDeploymentComplete(makeDeployment(), {
        replicas: 4,
        updatedReplicas: 4,
        availableReplicas: 4,
        observedGeneration: 1,
        ...status,
      }),
    ).toBe(expected)
  })
  test('too few available replicas make the Available condition false', () => {
    expect(
      findStatusCondition(calculateDeploymentStatus(makeDeployment(), [current], current, 0), 'Available')?.status,
    ).toBe('False')
  })
  test('less than a second before the deadline, the Deployment is requeued at once', () => {
    expect(computeProgressCheckDelayMs(reported('ReplicaSetUpdated'), 599_000)).toBe(2_000)
    expect(computeProgressCheckDelayMs(reported('ReplicaSetUpdated'), 599_001)).toBe(100)
  })
})

test('an old ReplicaSet that wants replicas is kept even if it has none', () => {
  expect(findReplicaSetsToCleanUp(makeDeployment({ revisionHistoryLimit: 0 }), [makeReplicaSet('old', 1, {})])).toEqual(
    [],
  )
})

test('a Recreate rollout does not wait for pods outside its selector', () => {
  const old = makeReplicaSet('old', 0)
  const pods = makeCache('pods', [makePodOwnedBy(old, 'a')])
  expect(areOldPodsRunning(makeDeployment({ selector: { matchLabels: { app: 'other' } } }), [old], pods)).toBe(false)
})
