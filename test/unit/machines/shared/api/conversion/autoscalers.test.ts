import { expect, test } from 'vitest'
import { convertHpaToV1, convertHpaToV2 } from '#api/conversion/autoscalers'

const cpu = { name: 'cpu', target: { type: 'Utilization', averageUtilization: 60 } }
const cpuMetric = { type: 'Resource', resource: cpu }
const queueMetric = {
  type: 'External',
  external: { metric: { name: 'queue' }, target: { type: 'AverageValue', averageValue: '30' } },
}
const autoscaler = (spec: object, rest: object = {}) =>
  ({ apiVersion: 'autoscaling/v2', kind: 'HorizontalPodAutoscaler', metadata: { name: 'web' }, spec, ...rest }) as never
const ANNOTATION_DOMAIN = 'autoscaling.alpha.kubernetes.io'

test('converts a CPU utilization metric to and from targetCPUUtilizationPercentage', () => {
  expect(convertHpaToV1(autoscaler({ maxReplicas: 3, metrics: [cpuMetric] }))).toMatchObject({
    metadata: { name: 'web' },
    spec: { maxReplicas: 3, targetCPUUtilizationPercentage: 60 },
    status: { currentReplicas: 0 },
  })
  expect(convertHpaToV2(autoscaler({ maxReplicas: 3, targetCPUUtilizationPercentage: 60 }))).toMatchObject({
    spec: { maxReplicas: 3, metrics: [cpuMetric] },
  })
})
test('round-trips other metrics, behavior and conditions through annotations', () => {
  const behavior = { scaleDown: { selectPolicy: 'Max', policies: [{ type: 'Pods', value: 4, periodSeconds: 15 }] } }
  const conditions = [{ type: 'AbleToScale', status: 'True' }]
  const v1Hpa = convertHpaToV1(
    autoscaler({ metrics: [queueMetric, cpuMetric], behavior }, { status: { conditions, currentMetrics: null } }),
  )
  expect(v1Hpa).toMatchObject({
    metadata: {
      annotations: {
        [`${ANNOTATION_DOMAIN}/metrics`]:
          '[{"type":"External","external":{"metricName":"queue","targetAverageValue":"30"}}]',
        [`${ANNOTATION_DOMAIN}/behavior`]:
          '{"ScaleUp":null,"ScaleDown":{"StabilizationWindowSeconds":null,"SelectPolicy":"Max","Policies":[{"Type":"Pods","Value":4,"PeriodSeconds":15}]}}',
        [`${ANNOTATION_DOMAIN}/conditions`]: '[{"type":"AbleToScale","status":"True"}]',
      },
    },
  })
  expect(convertHpaToV2(v1Hpa as never)).toEqual(
    autoscaler({ metrics: [queueMetric, cpuMetric], behavior }, { status: { conditions, currentReplicas: 0 } }),
  )
})
test('drops malformed round-trip annotations and keeps unrelated ones', () => {
  const annotations = { [`${ANNOTATION_DOMAIN}/metrics`]: '{', team: 'shop' }
  expect(convertHpaToV2({ metadata: { name: 'web', annotations }, spec: {} } as never)).toEqual({
    metadata: { name: 'web', annotations: { team: 'shop' } },
    spec: {},
  })
})
