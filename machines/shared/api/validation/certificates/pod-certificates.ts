/**
 * Validation of ClusterTrustBundles, PodCertificateRequests and their volume projections. The rules follow the API
 * documentation. Certificates and signing requests are not parsed.
 */
import type { certificates, core } from '#protocol/objects'
import { validateStatusConditions } from '../common/conditions.ts'
import { validateDns1123Subdomain } from '../common/formats.ts'
import {
  addInvalidFieldErrors,
  type ErrorList,
  fieldInvalid,
  fieldRequired,
  validateImmutableField,
  validateRequiredEnum,
  validateRequiredFields,
} from '../field-errors.ts'
import type { ResourceValidators } from '../resource-validators.ts'
import { findPemError } from './signing-request-status.ts'
import { validateSignerName } from './signing-requests.ts'

type Bundle = certificates.ClusterTrustBundle
type Request = certificates.PodCertificateRequest

export const TRUST_BUNDLE_VALIDATORS: ResourceValidators = {
  // The valid names depend on the signer, so `validateTrustBundle` checks them.
  name: () => [],
  create: validateTrustBundle,
  update: (errors, next: Bundle, previous: Bundle) => {
    validateTrustBundle(errors, next)
    validateImmutableField(errors, 'spec.signerName', next.spec.signerName, previous.spec.signerName)
  },
}

export const POD_CERTIFICATE_REQUEST_VALIDATORS: ResourceValidators = {
  create: (errors, { spec }: Request) => {
    validateSignerAndLifetime(errors, 'spec', spec)
    for (const prefix of ['pod', 'serviceAccount', 'node'] as const)
      validateRequiredFields(errors, 'spec', spec, [`${prefix}Name`, `${prefix}UID`])
    validateRequiredFields(errors, 'spec', spec, ['stubPKCS10Request'])
  },
  update: (errors, next: Request, previous: Request) =>
    validateImmutableField(errors, 'spec', next.spec, previous.spec, 'certificates.PodCertificateRequestSpec'),
  status: validateRequestStatus,
}

function validateTrustBundle(errors: ErrorList, { metadata, spec }: Bundle): void {
  const name = metadata?.name ?? ''
  const prefix = spec.signerName ? `${spec.signerName.replaceAll('/', ':')}:` : ''
  const nameErrors = name.startsWith(prefix)
    ? validateDns1123Subdomain(name.slice(prefix.length))
    : [`must start with ${prefix}`]
  addInvalidFieldErrors(errors, 'metadata.name', name, nameErrors)
  if (spec.signerName) validateSignerName(errors, 'spec.signerName', spec.signerName)
  validateCertificates(errors, 'spec.trustBundle', spec.trustBundle)
}

function validateCertificates(errors: ErrorList, field: string, text = ''): void {
  if (text === '') errors.push(fieldRequired(field))
  const reason = findPemError(text)
  if (reason !== undefined) errors.push(fieldInvalid(field, '<certificate data>', reason))
}

const MIN_LIFETIME_SECONDS = 3_600
const MAX_LIFETIME_SECONDS = 91 * 86_400

function validateSignerAndLifetime(
  errors: ErrorList,
  field: string,
  source: Request['spec'] | core.PodCertificateProjection,
): void {
  validateSignerName(errors, `${field}.signerName`, source.signerName ?? '')
  const seconds = source.maxExpirationSeconds ?? MIN_LIFETIME_SECONDS
  if (seconds >= MIN_LIFETIME_SECONDS && seconds <= MAX_LIFETIME_SECONDS) return
  const detail = `must be in the range [${MIN_LIFETIME_SECONDS}, ${MAX_LIFETIME_SECONDS}]`
  errors.push(fieldInvalid(`${field}.maxExpirationSeconds`, seconds, detail))
}

/** The conditions with which a signer completes a request. A valid request has at most one. */
export const listFinalConditions = ({ status }: Request) =>
  (status?.conditions ?? []).filter(({ type }) => ['Issued', 'Denied', 'Failed'].includes(type))

function validateRequestStatus(errors: ErrorList, next: Request, previous: Request): void {
  const { status = {} } = next
  validateStatusConditions(errors, next)
  if (listFinalConditions(previous).length > 0)
    validateImmutableField(errors, 'status', status, previous.status, 'certificates.PodCertificateRequestStatus')
  const [final, ...others] = listFinalConditions(next)
  if (final === undefined) return
  if (others.length > 0 || final.status !== 'True') {
    const detail = 'at most one of Issued, Denied and Failed may be present, and its status must be True'
    errors.push(fieldInvalid('status.conditions', final.type, detail))
  }
  if (final.type !== 'Issued') return
  validateCertificates(errors, 'status.certificateChain', status.certificateChain)
  validateRequiredFields(errors, 'status', status, ['notBefore', 'beginRefreshAt', 'notAfter'])
}

const KEY_TYPES = ['RSA3072', 'RSA4096', 'ECDSAP256', 'ECDSAP384', 'ECDSAP521', 'ED25519']

export function validateCertificateProjections(
  errors: ErrorList,
  field: string,
  { clusterTrustBundle, podCertificate }: core.VolumeProjection,
): void {
  if (clusterTrustBundle !== undefined) {
    const path = `${field}.clusterTrustBundle`
    if (Boolean(clusterTrustBundle.name) === Boolean(clusterTrustBundle.signerName))
      errors.push(fieldRequired(path, 'exactly one of name and signerName must be specified'))
    validateRequiredFields(errors, path, clusterTrustBundle, ['path'])
  }
  if (podCertificate !== undefined) {
    validateSignerAndLifetime(errors, `${field}.podCertificate`, podCertificate)
    validateRequiredEnum(errors, `${field}.podCertificate.keyType`, podCertificate.keyType, KEY_TYPES)
  }
}
