import { describe, expect, test } from 'vitest'
import {
  calculateReplicaSetStatus,
  getAvailabilityCheckDelayMs,
  isReplicaSetStatusUpToDate,
} from '#machines/control-plane/kube-controller-manager/controllers/replicaset/status'
import { makeReplicaSet } from './fixtures.ts'

const counts = { active: 2, ready: 1, available: 1, fullyLabeled: 2, terminating: 0 }
const condition = {
  type: 'ReplicaFailure',
  status: 'True',
  reason: 'FailedCreate',
  message: 'no room',
  lastTransitionTime: '1970-01-01T00:00:01Z',
}

describe('the status of a ReplicaSet', () => {
  test('omits zero counts except replicas', () => {
    expect(
      calculateReplicaSetStatus(
        makeReplicaSet(),
        { active: 0, ready: 0, available: 0, fullyLabeled: 0, terminating: 0 },
        undefined,
        0,
      ),
    ).toEqual({
      replicas: 0,
      observedGeneration: 1,
    })
    expect(calculateReplicaSetStatus(makeReplicaSet(), counts, undefined, 0)).toEqual({
      replicas: 2,
      fullyLabeledReplicas: 2,
      readyReplicas: 1,
      availableReplicas: 1,
      observedGeneration: 1,
    })
  })

  test('sets ReplicaFailure once and removes it on recovery', () => {
    const failing = calculateReplicaSetStatus(makeReplicaSet({ replicas: 3 }), counts, { message: 'no room' }, 1_000)
    expect(failing.conditions).toEqual([condition])
    const set = makeReplicaSet({ replicas: 3 }, failing)
    expect(calculateReplicaSetStatus(set, counts, { message: 'still no room' }, 9_000)).toEqual(failing)
    expect(isReplicaSetStatusUpToDate(set, failing)).toBe(true)
    expect(calculateReplicaSetStatus(set, counts, undefined, 9_000).conditions).toBeUndefined()
    expect(
      calculateReplicaSetStatus(makeReplicaSet({ replicas: 1 }), counts, { message: 'x' }, 0).conditions?.[0]?.reason,
    ).toBe('FailedDelete')
    expect(
      calculateReplicaSetStatus(makeReplicaSet({ replicas: 2 }), counts, { message: 'x' }, 0).conditions?.[0]?.reason,
    ).toBe('')
  })

  test('causes a requeue when all pods are ready but not yet available', () => {
    const set = makeReplicaSet({ minReadySeconds: 3 })
    expect(getAvailabilityCheckDelayMs(set, { replicas: 2, readyReplicas: 2 })).toBe(3_000)
    expect(getAvailabilityCheckDelayMs(set, { replicas: 2, readyReplicas: 2, availableReplicas: 2 })).toBeUndefined()
    expect(getAvailabilityCheckDelayMs(makeReplicaSet(), { replicas: 2, readyReplicas: 2 })).toBeUndefined()
  })
})
