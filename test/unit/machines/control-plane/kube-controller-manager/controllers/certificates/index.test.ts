import { expect, test } from 'vitest'
import {
  type CertificateRequest,
  parseCertificateRequest,
  SIGNING_REQUESTS,
  type SigningRequest,
} from '#api/authentication/x509'
import { csrApprovalMachine } from '#machines/control-plane/kube-controller-manager/controllers/certificates/approval'
import { issueCertificate } from '#machines/control-plane/kube-controller-manager/controllers/certificates/authority'
import {
  csrCleanupMachine,
  HOUR_MS,
} from '#machines/control-plane/kube-controller-manager/controllers/certificates/cleanup'
import { csrSigningMachine } from '#machines/control-plane/kube-controller-manager/controllers/certificates/signing'
import { getRecordedSigningRequest } from '#test/support/certificates/recording'
import { makeCaches, objectInput, syncRequestedEvent } from '#test/support/fixtures/controllers'
import { expectFullCoverage, startMachine } from '#test/support/machine-harness'
import { callLostEvent, errorResponse, okResponse } from '#test/unit/machines/shared/client/response-fixtures'

const EPOCH = '1970-01-01T00:00:00Z'
const NODE_REQUEST = getRecordedSigningRequest('renewal')
const makeRequest = (spec = {}, status = {}): SigningRequest => ({
  ...NODE_REQUEST,
  metadata: { name: 'r', creationTimestamp: EPOCH },
  spec: { ...NODE_REQUEST.spec, ...spec },
  status,
})
const sync = (request: SigningRequest) => syncRequestedEvent(makeCaches({ [SIGNING_REQUESTS]: [request] }))
const withCondition = (type: string) => ({ conditions: [{ type, status: 'True', lastUpdateTime: EPOCH }] })

test('a renewal is approved with either permission, and retried without', () => {
  const idle = startMachine(csrApprovalMachine, objectInput('r'))
  const review = (allowed: boolean) => okResponse({ status: { allowed } })
  const second = idle.on(sync(makeRequest({ username: 'system:node:a' }))).on(review(false))
  expect(second.on(review(true)).effectsOfType('call')).toMatchObject([{ event: { subresource: 'approval' } }])
  expect(second.on(review(true)).on(okResponse()).done).toBe(true)
  for (const failed of [
    second.on(review(false)),
    second.on(errorResponse(500, 'no')),
    second.on(callLostEvent()),
    second.after('request timeout'),
  ])
    expect(failed.effectsOfType('send')).toMatchObject([{ event: { outcome: 'failed' } }])
  expect(idle.on(sync(makeRequest({}, withCondition('Denied')))).done).toBe(true)
})

test('a corrupt request gets a status whichever byte is damaged', () => {
  const der = Buffer.from(atob(getRecordedSigningRequest('serving').spec.request).split('-----')[2] ?? '', 'base64')
  const idle = startMachine(csrSigningMachine, objectInput('r'))
  const { signerName, usages } = getRecordedSigningRequest('client').spec
  for (let index = 0; index < der.length; index += 2) {
    const damaged = Buffer.from(der).fill(index % 32, index, index + 1)
    const request = btoa(`-----BEGIN CERTIFICATE REQUEST-----\n${damaged.toString('base64')}\n-----END`)
    expect(idle.on(sync(makeRequest({ request, signerName, usages }, withCondition('Approved')))).state).toBe('writing')
  }
})

const issued = (expirationSeconds: number) => ({
  ...withCondition('Approved'),
  certificate: btoa(
    issueCertificate(
      makeRequest({ expirationSeconds }),
      parseCertificateRequest(NODE_REQUEST) as CertificateRequest,
      300_000,
    ),
  ),
})
const isDeletedAt = (status: object, at: number) =>
  startMachine(csrCleanupMachine, objectInput('r')).on(sync(makeRequest({}, status)), { at }).state === 'writing'

test.each([
  ['pending', 24 * HOUR_MS, {}],
  ['denied', HOUR_MS, withCondition('Denied')],
  ['failed', HOUR_MS, withCondition('Failed')],
  ['issued', HOUR_MS, issued(86_400)],
  ['expired', 900_000, issued(600)],
])('the cleaner keeps %s requests for %d ms', (_, ageMs, status) => {
  expect([isDeletedAt(status, ageMs), isDeletedAt(status, ageMs + 1)]).toEqual([false, true])
})

expectFullCoverage(csrApprovalMachine)
