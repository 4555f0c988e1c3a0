import { expect, test } from 'vitest'
import { printCertificateSigningRequest, printRoleBinding } from '#api/printers/access-rows'

const NOW = Date.UTC(2026, 0, 1)
const metadata = { name: 'x', creationTimestamp: '2025-12-31T23:59:00Z' }

test('a RoleBinding shows its role and subjects', () => {
  const subjects = [
    { kind: 'User', name: 'jane' },
    { kind: 'User', name: 'joe' },
    { kind: 'ServiceAccount', name: 'web', namespace: 'shop' },
  ]
  const cells = printRoleBinding({ metadata, roleRef: { apiGroup: '', kind: 'Role', name: 'r' }, subjects }, NOW)
  expect(cells).toEqual(['x', 'Role/r', '60s', 'jane, joe', '', 'shop/web'])
})
test('a CertificateSigningRequest shows whether it is approved and issued', () => {
  const conditions = [{ type: 'Approved', status: 'True' }]
  const spec = { signerName: 's', username: 'u', request: '' }
  const cells = printCertificateSigningRequest({ metadata, spec, status: { conditions, certificate: 'YQ==' } }, NOW)
  expect(cells).toEqual(['x', '60s', 's', 'u', '<none>', 'Approved,Issued'])
})
