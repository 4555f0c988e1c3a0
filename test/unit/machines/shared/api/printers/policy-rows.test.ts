import { expect, test } from 'vitest'
import {
  printAdmissionPolicy,
  printAdmissionPolicyBinding,
  printPriorityClass,
  printResourceQuota,
  printRuntimeClass,
  printWebhookConfiguration,
} from '#api/printers/policy-rows'
import { findResourceByName } from '#api/schema/schema'
import { profile } from '#test/support/profile'

const NOW = Date.UTC(2026, 0, 1)
const metadata = { name: 'x', creationTimestamp: '2025-12-31T23:59:00Z' }

test('a ResourceQuota shows requests and limits in separate columns', () => {
  const status = { hard: { pods: '10', 'limits.cpu': '4', 'count/secrets': '5' }, used: { pods: '3' } }
  expect(
    printResourceQuota({ metadata, status }, NOW, findResourceByName(profile, 'resourcequotas')?.columns ?? []),
  ).toEqual(['x', '60s', 'count/secrets: 0/5, pods: 3/10', 'limits.cpu: 0/4'])
})
test('prints PriorityClasses and RuntimeClasses', () => {
  expect(printPriorityClass({ metadata, value: 10 }, NOW)).toEqual(['x', 10, false, '60s', ''])
  expect(printRuntimeClass({ metadata, handler: 'runc' }, NOW)).toEqual(['x', 'runc', '60s'])
})
test('prints webhook configurations, admission policies and bindings', () => {
  expect(printWebhookConfiguration({ metadata }, NOW)).toEqual(['x', 0, '60s'])
  const paramKind = { apiVersion: 'v1', kind: 'ConfigMap' }
  expect(printAdmissionPolicy({ metadata, spec: { paramKind } }, NOW)).toEqual(['x', 0, 'v1/ConfigMap', '60s'])
  const spec = { policyName: 'p', paramRef: { name: 'c' } }
  expect(printAdmissionPolicyBinding({ metadata, spec }, NOW)).toEqual(['x', 'p', '*/c', '60s'])
})
