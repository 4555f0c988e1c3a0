import { expect, test } from 'vitest'
import { prepareCsrApproval } from '#machines/control-plane/kube-apiserver/registry/subresources/approval'
import type { ApiObject } from '#protocol/objects'
import {
  getRejectionMessage,
  makeApiObject,
  makeWriteAttempt,
} from '#test/unit/machines/control-plane/kube-apiserver/fixtures'

const approvalAttempt = makeWriteAttempt({ verb: 'patch', resource: 'certificatesigningrequests.certificates.k8s.io' })
const csrWithCondition = (type: string): ApiObject =>
  makeApiObject('CertificateSigningRequest', {
    spec: { request: 'x' },
    status: { conditions: [{ type, status: 'True' }] },
  })
const pendingCsr = makeApiObject('CertificateSigningRequest', { spec: { request: 'x' }, status: {} })

test('an approval is timestamped, leaves the spec unchanged and cannot be removed', () => {
  const now = '2026-01-01T00:00:00Z'
  const changed = { ...csrWithCondition('Approved'), spec: { request: 'y' } } as ApiObject
  expect(prepareCsrApproval(approvalAttempt, changed, pendingCsr)).toMatchObject({
    object: { spec: { request: 'x' }, status: { conditions: [{ lastUpdateTime: now, lastTransitionTime: now }] } },
  })
  expect(
    getRejectionMessage(prepareCsrApproval(approvalAttempt, csrWithCondition('Denied'), csrWithCondition('Approved'))),
  ).toContain('updates may not remove a condition of type "Approved"')
})
