import { expect, test } from 'vitest'
import { describeWrite } from '#runtime/inspection/changes/describe-write'

const cpu = (fields: object) => [{ type: 'Resource', resource: { name: 'cpu', ...fields } }]
const before = {
  apiVersion: 'autoscaling/v2',
  kind: 'HorizontalPodAutoscaler',
  metadata: { name: 'web' },
  spec: { metrics: cpu({ target: { averageUtilization: 50 } }) },
}
const REPLICAS = 'replicas: 2 current, 4 desired'

test.each([
  ['AbleToScale', 'True', 'ReadyForNewScale', REPLICAS, false],
  ['AbleToScale', 'True', 'ScaleDownStabilized', REPLICAS, true],
  ['ScalingLimited', 'False', 'DesiredWithinRange', REPLICAS, false],
  ['ScalingLimited', 'True', 'TooManyReplicas', REPLICAS, true],
  ['ScalingActive', 'False', 'FailedGetResourceMetric', 'ScalingActive=False', true],
])('describes an autoscaler with %s=%s (%s)', (type, status, reason, outcome, isHeldBack) => {
  const currentMetrics = cpu({ current: { averageUtilization: 230 } })
  const conditions = [{ type, status, reason, message: 'why' }]
  const after = { ...before, status: { currentReplicas: 2, desiredReplicas: 4, currentMetrics, conditions } }
  expect(describeWrite(before, after)).toMatchObject({
    label: `cpu: 230%/50% target, ${outcome}`,
    reason: isHeldBack ? `${reason}: why` : undefined,
  })
})
