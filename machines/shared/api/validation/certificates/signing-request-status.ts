/**
 * Validation of CertificateSigningRequest status updates (`ValidateCertificateSigningRequestStatusUpdate` in
 * pkg/apis/certificates/validation).
 */

import { deepEqual } from '#base/collections/equality'
import { decodeBase64 } from '#base/encoding/base64'
import type { ApiObject } from '#protocol/objects'
import {
  type ErrorList,
  fieldDuplicate,
  fieldForbidden,
  fieldInvalid,
  fieldNotSupported,
  fieldRequired,
} from '../field-errors.ts'

interface Condition {
  readonly type?: string
  readonly status?: string
}
interface CertificateSigningRequest extends ApiObject {
  readonly status?: { readonly conditions?: readonly Condition[]; readonly certificate?: string | null }
}

export function validateCsrStatusUpdate(
  errors: ErrorList,
  next: CertificateSigningRequest,
  previous: CertificateSigningRequest,
): void {
  const [certificate, previousCertificate] = [next.status?.certificate ?? '', previous.status?.certificate ?? '']
  validateConditions(errors, next.status?.conditions ?? [])
  const text = String.fromCharCode(...decodeBase64(certificate).bytes)
  const reason = certificate === previousCertificate ? undefined : findPemError(text)
  if (reason !== undefined) errors.push(fieldInvalid('status.certificate', '<certificate data>', reason))
  validateConditionsPreserved(errors, next, previous)
  if (certificate !== previousCertificate && previousCertificate !== '')
    errors.push(fieldForbidden('status.certificate', 'updates may not modify existing certificate content'))
}

export const validateCsrApproval = (errors: ErrorList, { status }: CertificateSigningRequest): void =>
  validateConditions(errors, status?.conditions ?? [])

/**
 * Approved, Denied and Failed conditions cannot be removed, and only the `approval` subresource may set the first two.
 * Upstream also prints a diff of a modified condition.
 */
function validateConditionsPreserved(
  errors: ErrorList,
  next: CertificateSigningRequest,
  previous: CertificateSigningRequest,
): void {
  const getConditions = (request: CertificateSigningRequest, type: string) =>
    (request.status?.conditions ?? []).filter((condition) => condition.type === type)
  for (const type of PERMANENT_CONDITIONS)
    if (getConditions(next, type).length < getConditions(previous, type).length)
      errors.push(fieldForbidden('status.conditions', `updates may not remove a condition of type "${type}"`))
  for (const type of APPROVAL_CONDITIONS) {
    const [after, before] = [getConditions(next, type), getConditions(previous, type)]
    if (after.length < before.length || deepEqual(after, before)) continue
    const change = after.length > before.length ? 'add' : 'modify'
    errors.push(fieldForbidden('status.conditions', `updates may not ${change} a condition of type "${type}"`))
  }
}

const APPROVAL_CONDITIONS = ['Approved', 'Denied']
const PERMANENT_CONDITIONS = [...APPROVAL_CONDITIONS, 'Failed']

function validateConditions(errors: ErrorList, conditions: readonly Condition[]): void {
  for (const [i, { type = '', status = '' }] of conditions.entries()) {
    const [field, earlierTypes] = [`status.conditions[${i}]`, conditions.slice(0, i).map((condition) => condition.type)]
    const allowed = PERMANENT_CONDITIONS.includes(type) ? ['True'] : ['False', 'True', 'Unknown']
    if (type === '') errors.push(fieldRequired(`${field}.type`))
    if (status === '') errors.push(fieldRequired(`${field}.status`))
    else if (!allowed.includes(status)) errors.push(fieldNotSupported(`${field}.status`, status, allowed))
    if (
      APPROVAL_CONDITIONS.includes(type) &&
      earlierTypes.some((earlierType = '') => earlierType !== type && APPROVAL_CONDITIONS.includes(earlierType))
    )
      errors.push(fieldInvalid(`${field}.type`, type, 'Approved and Denied conditions are mutually exclusive'))
    if (earlierTypes.includes(type)) errors.push(fieldDuplicate(`${field}.type`, type))
  }
}

/** Returns an error message unless all PEM blocks are certificates. The blocks' content is not parsed. */
export function findPemError(text: string): string | undefined {
  if (text === '') return undefined
  const blocks = [...text.matchAll(/^-----BEGIN ([^\n]+)-----\n([^]*?)^-----END \1-----/gm)]
  const other = blocks.find(([, type]) => type !== 'CERTIFICATE')
  if (other !== undefined) return `only CERTIFICATE PEM blocks are allowed, found "${other[1]}"`
  if (blocks.some(([, , body = '']) => body.includes(': '))) return 'no PEM block headers are permitted'
  return blocks.length === 0 ? 'must contain at least one CERTIFICATE PEM block' : undefined
}
