import { expect, test } from 'vitest'
import { convertHpaMetricToV1, convertHpaMetricToV2, type HpaMetricV2 } from '#api/conversion/autoscaler-metrics'

const metric = { name: 'requests', selector: { matchLabels: { a: 'b' } } }
const describedObject = { kind: 'Service', name: 'web', apiVersion: 'v1' }

test.each<[string, HpaMetricV2, object]>([
  [
    'of an object',
    { type: 'Object', object: { describedObject, metric, target: { type: 'Value', value: '10k' } } },
    { object: { target: describedObject, metricName: 'requests', targetValue: '10k', selector: metric.selector } },
  ],
  [
    'of pods',
    { type: 'Pods', pods: { metric, target: { type: 'AverageValue', averageValue: '1k' } } },
    { pods: { metricName: 'requests', targetAverageValue: '1k', selector: metric.selector } },
  ],
  [
    'of a container',
    {
      type: 'ContainerResource',
      containerResource: { name: 'memory', container: 'c', target: { type: 'AverageValue', averageValue: '1Gi' } },
    },
    { containerResource: { name: 'memory', targetAverageValue: '1Gi', container: 'c' } },
  ],
  [
    'of an external source',
    { type: 'External', external: { metric, target: { type: 'Value', value: '30' } } },
    { external: { metricName: 'requests', metricSelector: metric.selector, targetValue: '30' } },
  ],
])('a metric %s round-trips through the flat v1 format', (_, v2Metric, v1Metric) => {
  expect(convertHpaMetricToV1(v2Metric, 'target')).toEqual({ type: v2Metric.type, ...v1Metric })
  expect(convertHpaMetricToV2(convertHpaMetricToV1(v2Metric, 'target'), 'target')).toEqual(v2Metric)
})
test('a current resource metric always has an average value', () => {
  const measured: HpaMetricV2 = { type: 'Resource', resource: { name: 'cpu', current: { averageUtilization: 5 } } }
  expect(convertHpaMetricToV1(measured, 'current')).toEqual({
    type: 'Resource',
    resource: { name: 'cpu', currentAverageUtilization: 5, currentAverageValue: '0' },
  })
})
