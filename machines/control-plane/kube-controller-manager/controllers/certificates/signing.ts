/** Issues the certificate for an approved request to a built-in signer (pkg/controller/certificates/signer). */
import { parseCertificateRequest, SIGNING_REQUESTS, type SigningRequest } from '#api/authentication/x509'
import { encodeBase64 } from '#base/encoding/base64'
import { formatRfc3339 } from '#base/time/time'
import { createReconcilerMachine } from '#client/controller/reconciler'
import { buildUpdateRequest, toObjectRequestTarget } from '#client/requests'
import { issueCertificate } from './authority.ts'
import { hasCondition, SIGNER_VALIDATORS } from './signers.ts'

const needsSigning = (request: SigningRequest): boolean =>
  SIGNER_VALIDATORS.has(request.spec.signerName) &&
  !request.status?.certificate &&
  hasCondition(request, 'Approved') &&
  !hasCondition(request, 'Denied', 'Failed')

function computeStatus(request: SigningRequest, at: number): SigningRequest['status'] {
  const { spec, status } = request
  const parsed = parseCertificateRequest(request)
  const error = parsed && SIGNER_VALIDATORS.get(spec.signerName)?.(parsed, spec.usages ?? [])
  if (parsed !== undefined && error === undefined)
    return { ...status, certificate: encodeBase64(issueCertificate(request, parsed, at)) }
  const now = formatRfc3339(at)
  const failed = {
    type: 'Failed',
    status: 'True',
    reason: 'SignerValidationFailure',
    message: error ?? 'unable to parse csr',
    lastUpdateTime: now,
    lastTransitionTime: now,
  }
  return { conditions: [...(status?.conditions ?? []), failed] }
}

export const csrSigningMachine = createReconcilerMachine({
  id: 'csr-signing',
  description: 'Issues the certificate for one approved CertificateSigningRequest.',
  flow: {
    title: 'One sync of the certificate signing controller',
    trigger: 'a certificate request changes',
    compare: 'Check the request: is it approved, but not yet signed?',
    difference: 'it needs signing',
    act: "Issue the certificate: in the request's status",
  },
  decide: (view, key, { user }, at) => {
    const request = view[SIGNING_REQUESTS]?.objects.get(key) as SigningRequest | undefined
    if (request === undefined || !needsSigning(request)) return { stopsActor: true }
    const target = toObjectRequestTarget(SIGNING_REQUESTS, request, 'status')
    return {
      writes: [{ request: buildUpdateRequest(user, target, { ...request, status: computeStatus(request, at) }) }],
      stopsActor: true,
    }
  },
})
