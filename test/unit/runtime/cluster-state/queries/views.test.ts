import { expect, test } from 'vitest'
import type { Deployment, Pod } from '#protocol/objects'
import {
  compareByCreationTime,
  getObjectCondition,
  hasTrueCondition,
  isDeploymentAvailable,
  isDeploymentRolledOut,
  isReady,
} from '#runtime/cluster-state/queries/views'
import { makePod } from '#test/support/make-pod'

const deployment = (status: object, generation = 2): Deployment =>
  ({
    apiVersion: 'apps/v1',
    kind: 'Deployment',
    metadata: { name: 'web', generation },
    spec: { replicas: 3, template: { spec: { containers: [{ name: 'web', image: 'web:2' }] } } },
    status,
  }) as unknown as Deployment
const COMPLETE_STATUS = {
  observedGeneration: 2,
  replicas: 3,
  updatedReplicas: 3,
  availableReplicas: 3,
  conditions: [{ type: 'Available', status: 'True' }],
}

test('a Deployment with a complete, current status is available and rolled out', () => {
  expect(isDeploymentAvailable(deployment(COMPLETE_STATUS))).toBe(true)
  expect(isDeploymentRolledOut(deployment(COMPLETE_STATUS))).toBe(true)
})

test.each([
  ['of an older generation', { ...COMPLETE_STATUS, observedGeneration: 1 }, false, false],
  ['with a replica of the old template', { ...COMPLETE_STATUS, replicas: 4 }, true, false],
  ['with a replica that is not updated', { ...COMPLETE_STATUS, updatedReplicas: 2, replicas: 2 }, true, false],
  ['with a replica that is not available', { ...COMPLETE_STATUS, availableReplicas: 2 }, false, false],
  [
    'whose condition is False',
    { ...COMPLETE_STATUS, conditions: [{ type: 'Available', status: 'False' }] },
    false,
    true,
  ],
  ['without a status', {}, false, false],
])('a Deployment %s is unavailable or not rolled out', (_, status, available, rolledOut) => {
  expect(isDeploymentAvailable(deployment(status))).toBe(available)
  expect(isDeploymentRolledOut(deployment(status))).toBe(rolledOut)
})

test('conditions are found by their type', () => {
  const pod = { metadata: { name: 'a' }, status: { conditions: [{ type: 'Ready', status: 'True' }] } } as unknown as Pod
  expect(getObjectCondition(pod, 'Ready')).toMatchObject({ status: 'True' })
  expect([isReady(pod), hasTrueCondition(pod, 'Initialized'), isReady(undefined)]).toEqual([true, false, false])
})

test('compareByCreationTime sorts oldest first and breaks ties by name', () => {
  const [a, b, c] = [
    makePod('a', { metadata: { creationTimestamp: '2026-01-01T00:00:02Z' } }),
    makePod('b', { metadata: { creationTimestamp: '2026-01-01T00:00:01Z' } }),
    makePod('c', { metadata: { creationTimestamp: '2026-01-01T00:00:01Z' } }),
  ]
  expect([a, c, b].sort(compareByCreationTime)).toEqual([b, c, a])
})
