import { expect, test } from 'vitest'
import {
  printApiService,
  printFlowSchema,
  printPriorityLevelConfiguration,
  sortObjectsForTable,
} from '#api/printers/server-rows'

const NOW = Date.UTC(2026, 0, 1)
const metadata = { name: 'x', creationTimestamp: '2025-12-31T23:59:00Z' }
const object = { apiVersion: 'v1', kind: 'X', metadata }

test('an APIService shows its backend and availability', () => {
  const availableStatus = (status: string, reason?: string) => ({
    conditions: [{ type: 'Available', status, reason: reason ?? '' }],
  })
  expect(printApiService({ ...object, status: availableStatus('True', 'Local') }, NOW)).toEqual([
    'x',
    'Local',
    'True',
    '60s',
  ])
  const spec = { service: { name: 'metrics', namespace: 'kube-system' } }
  expect(printApiService({ ...object, spec, status: availableStatus('False', 'MissingEndpoints') }, NOW)).toEqual([
    'x',
    'kube-system/metrics',
    'False (MissingEndpoints)',
    '60s',
  ])
  expect(printApiService(object, NOW)[2]).toBe('Unknown')
})
test('a FlowSchema shows its priority level and whether that level is missing', () => {
  const spec = { matchingPrecedence: 5, priorityLevelConfiguration: { name: 'low' } }
  expect(printFlowSchema({ metadata, spec }, NOW)).toEqual(['x', 'low', 5, '<none>', '60s', '?'])
  const status = { conditions: [{ type: 'Dangling', status: 'False' }] }
  expect(printFlowSchema({ metadata, spec, status }, NOW)[5]).toBe('False')
})
test('a priority level shows its queuing settings, if any', () => {
  const queuing = { queues: 64, handSize: 6, queueLengthLimit: 50 }
  const limited = { nominalConcurrencyShares: 30, limitResponse: { type: 'Queue', queuing } }
  expect(printPriorityLevelConfiguration({ metadata, spec: { type: 'Limited', limited } }, NOW)).toEqual([
    'x',
    'Limited',
    30,
    64,
    6,
    50,
    '60s',
  ])
  expect(printPriorityLevelConfiguration({ metadata, spec: { type: 'Exempt' } }, NOW).slice(1, 3)).toEqual([
    'Exempt',
    '<none>',
  ])
})
test('sorts FlowSchemas by precedence and keeps the order of other resources', () => {
  const schema = (name: string, matchingPrecedence: number) => ({
    ...object,
    metadata: { name },
    spec: { matchingPrecedence },
  })
  const schemas = [schema('c', 9), schema('b', 1), schema('a', 9)]
  const names = (resource: string) => sortObjectsForTable(resource, schemas).map((item) => item.metadata.name)
  expect(names('flowschemas.flowcontrol.apiserver.k8s.io')).toEqual(['b', 'a', 'c'])
  expect(names('pods')).toEqual(['c', 'b', 'a'])
})
