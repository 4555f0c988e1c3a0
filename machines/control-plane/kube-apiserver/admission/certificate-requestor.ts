/**
 * Overwrites the requestor fields of a new CertificateSigningRequest with the authenticated user (`PrepareForCreate` in
 * certificates/certificates/strategy.go).
 */
import type { ApiObject } from '#protocol/objects'
import { isCreateRequestFor, type MutatingAdmissionPlugin } from './plugin.ts'

export const setCsrRequestor: MutatingAdmissionPlugin = (attempt, object) => {
  if (!isCreateRequestFor(attempt, 'certificatesigningrequests.certificates.k8s.io')) return object
  const { name: username, groups, uid, extra } = attempt.request.user
  const { spec } = object as ApiObject & { readonly spec: object }
  const requestor = {
    username,
    groups,
    ...(uid === undefined ? {} : { uid }),
    ...(extra === undefined ? {} : { extra }),
  }
  return { ...object, spec: { ...withoutRequestor(spec), ...requestor } }
}

function withoutRequestor(spec: object): object {
  const { username: _, groups: __, uid: ___, extra: ____, ...otherFields } = spec as Record<string, unknown>
  return otherFields
}
