/**
 * The approval subresource of CertificateSigningRequests (`ApprovalStrategy` in
 * registry/certificates/certificates/strategy.go).
 */
import { formatRfc3339 } from '#base/time/time'
import type { ApiObject } from '#protocol/objects'
import {
  type PreAdmissionObject,
  type RegistryWriteAttempt,
  rejectWrite,
  toPreAdmissionObject,
  type WriteRejection,
} from '../attempt.ts'
import { newInvalidStatus } from '../validation.ts'

interface Condition {
  readonly type: string
  readonly status: string
  readonly lastUpdateTime?: string | null
  readonly lastTransitionTime?: string | null
}
type CertificateSigningRequest = ApiObject & { readonly status?: { readonly conditions?: readonly Condition[] } }

/**
 * Takes only the metadata and conditions from the client's object, `next`. Approved, Denied and Failed conditions
 * cannot be removed.
 */
export function prepareCsrApproval(
  { resourceInfo, at }: RegistryWriteAttempt,
  next: CertificateSigningRequest,
  current: CertificateSigningRequest,
): PreAdmissionObject | WriteRejection {
  const [requested, existing] = [getConditions(next), getConditions(current)]
  const removed = existing.find(
    ({ type }) => PERMANENT_CONDITION_TYPES.includes(type) && !requested.some((candidate) => candidate.type === type),
  )
  if (removed !== undefined)
    return rejectWrite(
      newInvalidStatus(resourceInfo.kind, resourceInfo.group, current.metadata.name, [buildRemovalCause(removed.type)]),
    )
  const conditions = requested.map((candidate) => populateConditionTimestamps(candidate, existing, formatRfc3339(at)))
  return toPreAdmissionObject({
    ...current,
    metadata: next.metadata,
    status: { ...current.status, conditions: conditions.length === 0 ? undefined : conditions },
  } as ApiObject)
}

const getConditions = ({ status }: CertificateSigningRequest): readonly Condition[] => status?.conditions ?? []
const PERMANENT_CONDITION_TYPES = ['Approved', 'Denied', 'Failed']
const buildRemovalCause = (type: string) => ({
  reason: 'FieldValueForbidden',
  message: `Forbidden: updates may not remove a condition of type "${type}"`,
  field: 'status.conditions',
})

function populateConditionTimestamps(condition: Condition, existing: readonly Condition[], now: string): Condition {
  const { type, status, lastUpdateTime, lastTransitionTime } = condition
  const previousTransition = existing.find(
    (candidate) => candidate.type === type && candidate.status === status,
  )?.lastTransitionTime
  return {
    ...condition,
    lastUpdateTime: lastUpdateTime ?? now,
    lastTransitionTime: lastTransitionTime ?? previousTransition ?? now,
  }
}
