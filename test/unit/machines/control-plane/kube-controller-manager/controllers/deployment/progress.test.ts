import { describe, expect, test } from 'vitest'
import { findStatusCondition } from '#api/meta/conditions'
import { newDeploymentCondition } from '#machines/control-plane/kube-controller-manager/controllers/deployment/conditions'
import {
  calculateDeploymentStatus,
  calculateRolloutStatus,
  computeProgressCheckDelayMs,
} from '#machines/control-plane/kube-controller-manager/controllers/deployment/progress'
import { makeDeployment, makeReplicaSet, OLD_REPLICA_SET_NAME } from './fixtures.ts'

const progressing = (reason: string, at = 0, status: 'True' | 'False' | 'Unknown' = 'True') =>
  newDeploymentCondition('Progressing', status, reason, '', at)
const makeCurrentReplicaSet = (replicas: number, available = replicas) =>
  makeReplicaSet('img:1', 4, { replicas, readyReplicas: available, availableReplicas: available })
const getRolloutStatus = (status: object, current = makeCurrentReplicaSet(4), at = 10_000, spec = {}) =>
  calculateRolloutStatus(makeDeployment(spec, status), [current], current, at)

describe('the status of a Deployment', () => {
  test('sums the ReplicaSet counts and omits zeros', () => {
    const status = calculateDeploymentStatus(
      makeDeployment(),
      [makeCurrentReplicaSet(3, 2), makeReplicaSet('img:0', 1)],
      makeCurrentReplicaSet(3, 2),
      0,
    )
    expect(status).toMatchObject({
      observedGeneration: 1,
      replicas: 4,
      updatedReplicas: 3,
      readyReplicas: 3,
      availableReplicas: 3,
      unavailableReplicas: 2,
      conditions: [
        {
          type: 'Available',
          status: 'True',
          reason: 'MinimumReplicasAvailable',
          message: 'Deployment has minimum availability.',
        },
      ],
    })
    const none = calculateDeploymentStatus(makeDeployment({}, { collisionCount: 1 }), [], undefined, 0)
    expect(Object.keys(none).sort()).toEqual(['collisionCount', 'conditions', 'observedGeneration'])
    expect(none.conditions).toMatchObject([
      {
        status: 'False',
        reason: 'MinimumReplicasUnavailable',
        message: 'Deployment does not have minimum availability.',
      },
    ])
  })

  test('reports a complete rollout', () => {
    const status = getRolloutStatus({ conditions: [progressing('ReplicaSetUpdated')] })
    expect(findStatusCondition(status, 'Progressing')).toMatchObject({
      status: 'True',
      reason: 'NewReplicaSetAvailable',
      message: `ReplicaSet "${OLD_REPLICA_SET_NAME}" has successfully progressed.`,
      lastTransitionTime: '1970-01-01T00:00:00Z',
    })
    expect(getRolloutStatus({ ...status }, makeCurrentReplicaSet(4), 99_000)).toEqual(status)
    const complete = { replicas: 4, updatedReplicas: 4, conditions: [progressing('NewReplicaSetAvailable')] }
    expect(findStatusCondition(getRolloutStatus(complete, makeCurrentReplicaSet(4, 2)), 'Progressing')?.reason).toBe(
      'NewReplicaSetAvailable',
    )
  })

  test('refreshes lastUpdateTime whenever the rollout progresses', () => {
    const before = {
      replicas: 4,
      updatedReplicas: 4,
      readyReplicas: 1,
      availableReplicas: 1,
      conditions: [progressing('ReplicaSetUpdated')],
    }
    const condition = findStatusCondition(getRolloutStatus(before, makeCurrentReplicaSet(4, 2)), 'Progressing')
    expect(condition).toMatchObject({
      reason: 'ReplicaSetUpdated',
      message: `ReplicaSet "${OLD_REPLICA_SET_NAME}" is progressing.`,
      lastUpdateTime: '1970-01-01T00:00:10Z',
      lastTransitionTime: '1970-01-01T00:00:00Z',
    })
    const failed = { ...before, conditions: [progressing('ProgressDeadlineExceeded', 0, 'False')] }
    expect(
      findStatusCondition(getRolloutStatus(failed, makeCurrentReplicaSet(4, 2)), 'Progressing')?.lastTransitionTime,
    ).toBe('1970-01-01T00:00:10Z')
    expect(findStatusCondition(getRolloutStatus({}, makeCurrentReplicaSet(1, 0)), 'Progressing')?.reason).toBe(
      'ReplicaSetUpdated',
    )
    const withoutNewReplicaSet = calculateRolloutStatus(
      makeDeployment({}, { replicas: 4, updatedReplicas: 1 }),
      [makeReplicaSet('img:0', 2)],
      undefined,
      0,
    )
    expect(findStatusCondition(withoutNewReplicaSet, 'Progressing')?.message).toBe('Deployment "web" is progressing.')
  })

  test('reports an exceeded progress deadline', () => {
    const stuck = {
      replicas: 4,
      updatedReplicas: 4,
      readyReplicas: 2,
      availableReplicas: 2,
      conditions: [progressing('ReplicaSetUpdated')],
    }
    expect(
      findStatusCondition(getRolloutStatus(stuck, makeCurrentReplicaSet(4, 2), 600_000), 'Progressing')?.reason,
    ).toBe('ReplicaSetUpdated')
    const late = findStatusCondition(getRolloutStatus(stuck, makeCurrentReplicaSet(4, 2), 600_001), 'Progressing')
    expect(late).toMatchObject({
      status: 'False',
      reason: 'ProgressDeadlineExceeded',
      message: `ReplicaSet "${OLD_REPLICA_SET_NAME}" has timed out progressing.`,
    })
    const timedOut = { ...stuck, conditions: [late] }
    expect(findStatusCondition(getRolloutStatus(timedOut, makeCurrentReplicaSet(4, 2), 700_000), 'Progressing')).toBe(
      late,
    )
    expect(
      findStatusCondition(
        getRolloutStatus({ ...stuck, conditions: [] }, makeCurrentReplicaSet(4, 2), 700_000),
        'Progressing',
      ),
    ).toBeUndefined()
  })

  test('has no Progressing condition without a deadline', () => {
    const status = { conditions: [progressing('ReplicaSetUpdated')] }
    expect(
      findStatusCondition(
        getRolloutStatus(status, makeCurrentReplicaSet(4), 0, { progressDeadlineSeconds: 2_147_483_647 }),
        'Progressing',
      ),
    ).toBeUndefined()
  })

  test('copies the ReplicaFailure condition, preferring the new ReplicaSet', () => {
    const failing = (message: string) => ({
      ...makeCurrentReplicaSet(1, 0),
      status: {
        ...makeCurrentReplicaSet(1, 0).status,
        conditions: [
          { type: 'ReplicaFailure', status: 'True', reason: 'FailedCreate', message, lastTransitionTime: 't' },
        ],
      },
    })
    const status = calculateRolloutStatus(
      makeDeployment(),
      [failing('old'), failing('new')] as never,
      failing('new') as never,
      0,
    )
    expect(findStatusCondition(status, 'ReplicaFailure')).toMatchObject({
      message: 'new',
      lastUpdateTime: 't',
      lastTransitionTime: 't',
    })
    expect(findStatusCondition(getRolloutStatus(status, makeCurrentReplicaSet(4)), 'ReplicaFailure')).toBeUndefined()
  })
})

describe('the progress deadline', () => {
  const getDelayMs = (status: object, now: number, spec = {}) =>
    computeProgressCheckDelayMs(makeDeployment(spec, status), now)
  const stuck = { conditions: [progressing('ReplicaSetUpdated')] }

  test('is checked one second after it expires', () => {
    expect(getDelayMs(stuck, 200_000)).toBe(401_000)
    expect(getDelayMs(stuck, 599_500)).toBe(100)
  })

  test('is not checked if the rollout has not started, is complete or has failed', () => {
    expect(getDelayMs({}, 0)).toBeUndefined()
    const complete = { ...stuck, replicas: 4, updatedReplicas: 4, availableReplicas: 4, observedGeneration: 1 }
    expect(getDelayMs(complete, 0)).toBeUndefined()
    expect(getDelayMs({ conditions: [progressing('ProgressDeadlineExceeded', 0, 'False')] }, 0)).toBeUndefined()
  })
})
