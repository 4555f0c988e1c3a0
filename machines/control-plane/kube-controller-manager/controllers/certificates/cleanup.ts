/** Deletes CertificateSigningRequests that are no longer useful (pkg/controller/certificates/cleaner). */
import { getCertificateExpiry, SIGNING_REQUESTS, type SigningRequest } from '#api/authentication/x509'
import { parseTime } from '#base/time/time'
import { createReconcilerMachine } from '#client/controller/reconciler'
import { buildDeleteRequest, toObjectRequestTarget } from '#client/requests'

export const HOUR_MS = 3_600_000

/** An approved request that has no certificate yet is kept indefinitely. */
function isObsolete(request: SigningRequest, at: number): boolean {
  const conditions = request.status?.conditions ?? []
  const isOlderThan = (time: string | undefined, ageMs: number) => parseTime(time ?? '') + ageMs < at
  if (conditions.length === 0) return isOlderThan(request.metadata.creationTimestamp, 24 * HOUR_MS)
  return conditions.some(({ type, lastUpdateTime }) =>
    type === 'Approved' && request.status?.certificate
      ? isOlderThan(lastUpdateTime, HOUR_MS) || getCertificateExpiry(request) < at
      : (type === 'Denied' || type === 'Failed') && isOlderThan(lastUpdateTime, HOUR_MS),
  )
}

export const csrCleanupMachine = createReconcilerMachine({
  id: 'csr-cleanup',
  description: 'Deletes one CertificateSigningRequest when it is old, or its certificate has expired.',
  flow: {
    title: 'One sync of the certificate request cleaner',
    trigger: 'every hour',
    compare: 'Check the request: is it old, or has its certificate expired?',
    difference: 'it is obsolete',
    act: 'Delete the request',
  },
  decide: (view, key, { user }, at) => {
    const request = view[SIGNING_REQUESTS]?.objects.get(key) as SigningRequest | undefined
    if (request === undefined) return { stopsActor: true }
    // The delay is rounded up to the next hourly pass.
    if (!isObsolete(request, at)) return { requeueAfterMs: 1 }
    return {
      writes: [
        {
          request: buildDeleteRequest(user, toObjectRequestTarget(SIGNING_REQUESTS, request)),
          ignoreReasons: ['NotFound'],
        },
      ],
      stopsActor: true,
    }
  },
})
