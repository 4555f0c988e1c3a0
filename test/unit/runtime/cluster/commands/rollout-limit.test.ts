import { expect, test } from 'vitest'
import { getRolloutExtensionMs } from '#runtime/cluster/commands/rollout-limit'

test.each([
  ['Progressing', 'ReplicaSetUpdated', 3_600_000],
  // kubectl is about to see this.
  ['Progressing', 'ProgressDeadlineExceeded', 3_600_000],
  ['Progressing', 'DeploymentPaused', 0],
  ['Progressing', 'NewReplicaSetAvailable', 0],
  ['Available', 'MinimumReplicasAvailable', 0],
])('the condition %s with the reason %s extends the limit by %d ms', (type, reason, expectedMs) => {
  expect(getRolloutExtensionMs({ status: { conditions: [{ type, reason, status: 'True' }] } })).toBe(expectedMs)
})

test.each([{}, { status: {} }])('the Deployment %j gets no extension', (deployment) => {
  expect(getRolloutExtensionMs(deployment)).toBe(0)
})
