/**
 * Validation of CertificateSigningRequests (pkg/apis/certificates/validation). The content of the PEM block is not
 * validated.
 */

import { decodeBase64 } from '#base/encoding/base64'
import type { ApiObject, certificates } from '#protocol/objects'
import { validateDns1123Label, validateDns1123Subdomain } from '../common/formats.ts'
import {
  type ErrorList,
  fieldDuplicate,
  fieldInvalid,
  fieldNotSupported,
  fieldRequired,
  GoLiteral,
} from '../field-errors.ts'

interface CertificateSigningRequest extends ApiObject {
  readonly spec?: Partial<Omit<certificates.CertificateSigningRequestSpec, 'request'>> & {
    readonly request?: string | null
  }
}

/** Ports `ValidateCertificateSigningRequestCreate`. The caller validates ObjectMeta first. */
export function validateCertificateSigningRequest(errors: ErrorList, { spec = {} }: CertificateSigningRequest): void {
  const { request, signerName = '', usages = [], expirationSeconds = 600 } = spec
  const { bytes } = decodeBase64(request ?? '')
  if (!/^-----BEGIN CERTIFICATE REQUEST-----$/m.test(String.fromCharCode(...bytes)))
    errors.push(fieldInvalid('spec.request', toGoBytes(bytes), 'PEM block type must be CERTIFICATE REQUEST'))
  if (usages.length === 0) errors.push(fieldRequired('spec.usages'))
  for (const [i, usage] of usages.entries())
    if (!USAGES.includes(usage)) errors.push(fieldNotSupported(`spec.usages[${i}]`, usage, USAGES))
  for (const [i, usage] of usages.entries())
    if (usages.indexOf(usage) < i) errors.push(fieldDuplicate(`spec.usages[${i}]`, usage))
  if (signerName === 'kubernetes.io/legacy-unknown')
    errors.push(
      fieldInvalid('spec.signerName', signerName, 'the legacy signerName is not allowed via this API version'),
    )
  else validateSignerName(errors, 'spec.signerName', signerName)
  if (expirationSeconds >= 600) return
  const detail = 'may not specify a duration less than 600 seconds (10 minutes)'
  errors.push(fieldInvalid('spec.expirationSeconds', expirationSeconds, detail))
}

const toGoBytes = (bytes: readonly number[] | Uint8Array): GoLiteral =>
  new GoLiteral(
    bytes.length === 0 ? '[]byte(nil)' : `[]byte{${[...bytes].map((byte) => `0x${byte.toString(16)}`).join(', ')}}`,
  )

const USAGES = [
  'any',
  'cert sign',
  'client auth',
  'code signing',
  'content commitment',
  'crl sign',
  'data encipherment',
  'decipher only',
  'digital signature',
  'email protection',
  'encipher only',
  'ipsec end system',
  'ipsec tunnel',
  'ipsec user',
  'key agreement',
  'key encipherment',
  'microsoft sgc',
  'netscape sgc',
  'ocsp signing',
  's/mime',
  'server auth',
  'signing',
  'timestamping',
]

/**
 * Validates a signer name such as `example.com/signer`. Reports only the first invalid label of the domain and of the
 * path.
 */
export function validateSignerName(errors: ErrorList, field: string, name: string): void {
  const [domain = '', path = '', ...extraSegments] = name.split('/')
  if (name === '') errors.push(fieldRequired(field))
  else if (!name.includes('/') || extraSegments.length > 0)
    errors.push(
      fieldInvalid(field, name, "must be a fully qualified domain and path of the form 'example.com/signer-name'"),
    )
  else {
    validateSignerSegment(errors, field, domain, validateDns1123Label)
    if (!domain.includes('.'))
      errors.push(fieldInvalid(field, domain, 'should be a domain with at least two segments separated by dots'))
    validateSignerSegment(errors, field, path, validateDns1123Subdomain)
  }
}
function validateSignerSegment(
  errors: ErrorList,
  field: string,
  segment: string,
  validateLabel: (part: string) => readonly string[],
): void {
  const part = segment.split('.').find((label) => validateLabel(label).length > 0)
  for (const message of part === undefined ? [] : validateLabel(part))
    errors.push(fieldInvalid(field, segment, `validating label ${JSON.stringify(part)}: ${message}`))
}
