import { expect, test } from 'vitest'
import { printConfigMap, printLease, printNamespace, printSecret, printServiceAccount } from '#api/printers/core-rows'
import type { Json } from '../recordings.ts'

const NOW = Date.UTC(2026, 0, 1)
const withMetadata = (object: Json): never =>
  ({ metadata: { name: 'x', creationTimestamp: '2025-12-31T23:59:00Z' }, ...object }) as never

test('prints Namespaces, ConfigMaps, Secrets, ServiceAccounts and Leases', () => {
  expect(printNamespace(withMetadata({ status: { phase: 'Active' } }), NOW)).toEqual(['x', 'Active', '60s'])
  expect(printConfigMap(withMetadata({ data: { a: '1' }, binaryData: { b: '' } }), NOW)).toEqual(['x', 2, '60s'])
  expect(printSecret(withMetadata({ type: 'Opaque' }), NOW)).toEqual(['x', 'Opaque', 0, '60s'])
  expect(printServiceAccount(withMetadata({}), NOW, [])).toEqual(['x', '60s'])
  expect(printLease(withMetadata({ spec: { holderIdentity: 'n1' } }), NOW)).toEqual(['x', 'n1', '60s'])
})
