import { expect, test } from 'vitest'
import { findStatusCondition } from '#api/meta/conditions'
import {
  newDeploymentCondition,
  removeDeploymentCondition,
  setDeploymentCondition,
} from '#machines/control-plane/kube-controller-manager/controllers/deployment/conditions'

const first = newDeploymentCondition('Progressing', 'True', 'NewReplicaSetCreated', 'Created new replica set "web"', 0)
const other = newDeploymentCondition('Available', 'True', 'MinimumReplicasAvailable', '', 0)

test('an updated condition moves to the end and keeps lastTransitionTime unless its status changes', () => {
  const status = { conditions: [first, other] }
  const same = newDeploymentCondition('Progressing', 'True', 'NewReplicaSetCreated', 'something else', 5_000)
  expect(setDeploymentCondition(status, same)).toBe(status)
  const updated = setDeploymentCondition(
    status,
    newDeploymentCondition('Progressing', 'True', 'ReplicaSetUpdated', '', 5_000),
  )
  expect(updated.conditions).toMatchObject([
    { type: 'Available' },
    { type: 'Progressing', lastTransitionTime: '1970-01-01T00:00:00Z', lastUpdateTime: '1970-01-01T00:00:05Z' },
  ])
  const failed = setDeploymentCondition(
    status,
    newDeploymentCondition('Progressing', 'False', 'ProgressDeadlineExceeded', '', 5_000),
  )
  expect(findStatusCondition(failed, 'Progressing')?.lastTransitionTime).toBe('1970-01-01T00:00:05Z')
})

test('removing the last condition removes the conditions field', () => {
  expect(removeDeploymentCondition({ replicas: 1, conditions: [first] }, 'Progressing')).toEqual({ replicas: 1 })
  expect(removeDeploymentCondition({ conditions: [first, other] }, 'Progressing').conditions).toEqual([other])
  const status = { conditions: [other] }
  expect(removeDeploymentCondition(status, 'Progressing')).toBe(status)
})
