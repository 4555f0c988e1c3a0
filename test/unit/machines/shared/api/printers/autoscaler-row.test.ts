import { expect, test } from 'vitest'
import { printHorizontalPodAutoscaler, printScale } from '#api/printers/autoscaler-row'

const NOW = Date.UTC(2026, 0, 1)
const metadata = { name: 'x', creationTimestamp: '2025-12-31T23:59:00Z' }
const scaleTargetRef = { kind: 'Deployment', name: 'web' }
const targets = (...metrics: readonly object[]): unknown =>
  printHorizontalPodAutoscaler({ metadata, spec: { scaleTargetRef, maxReplicas: 3, metrics } } as never, NOW)[2]
const cpu = { type: 'Resource', resource: { name: 'cpu', target: { averageUtilization: 80 } } }

test('TARGETS shows current and target values', () => {
  expect([targets(), targets(cpu)]).toEqual(['<none>', 'cpu: <unknown>/80%'])
  expect(targets(cpu, cpu, cpu)).toBe('cpu: <unknown>/80%, cpu: <unknown>/80% + 1 more...')
  const requests = { type: 'External', external: { target: { averageValue: '100' } } }
  expect(targets(requests)).toBe('<unknown>/100 (avg)')
})
test('an autoscaling/v1 HPA shows CPU utilization', () => {
  const spec = { scaleTargetRef, maxReplicas: 3, targetCPUUtilizationPercentage: 70 }
  const status = { currentReplicas: 2, currentCPUUtilizationPercentage: 35 }
  const cells = printHorizontalPodAutoscaler({ metadata, spec, status } as never, NOW)
  expect(cells).toEqual(['x', 'Deployment/web', 'cpu: 35%/70%', '<unset>', 3, 2, '60s'])
})
test('a Scale shows desired and current replicas', () => {
  expect(printScale({ metadata, spec: { replicas: 3 }, status: { replicas: 2 } }, NOW)).toEqual(['x', 3, 2, '60s'])
})
