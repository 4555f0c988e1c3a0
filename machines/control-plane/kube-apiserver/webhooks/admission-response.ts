/** Interprets an admission webhook's response (`VerifyAdmissionResponse` and `ToStatusErr` upstream). */

import { decodeBase64 } from '#base/encoding/base64'
import { parseExactJson } from '#base/encoding/int64'
import type { Status } from '#protocol/api'
import { type AdmissionResponse, INVALID_CA_BUNDLE_ERROR } from '#protocol/webhook'
import { findJsonSyntaxError } from '../http/json-error.ts'
import { newFailureStatus, withUnavailableBackend } from '../statuses.ts'
import type { AdmissionPhase } from './matching.ts'
import {
  buildReviewSchema,
  checkReviewType,
  checkReviewUid,
  decodeReview,
  isStrictReview,
  STATUS_SCHEMA,
  STRING_SCHEMA,
} from './review.ts'
import type { AdmissionWebhook, WebhookResult, WebhookReview } from './types.ts'

interface EncodedResponse extends Partial<Omit<AdmissionResponse, 'patch'>> {
  readonly patch?: string
  readonly patchType?: string
}
const REVIEW_SCHEMA = buildReviewSchema('Admission', {
  allowed: { type: 'boolean' },
  status: STATUS_SCHEMA,
  patch: { type: 'string', format: 'byte' },
  patchType: STRING_SCHEMA,
  warnings: { type: 'array', items: STRING_SCHEMA },
})

interface AdmissionVerdict {
  readonly rejection?: Status
  /** A JSON Patch with at least one operation. */
  readonly patch?: readonly unknown[]
  readonly warnings: readonly string[]
}

export const newWebhookInternalError = (message: string): Status =>
  newFailureStatus(500, 'InternalError', `Internal error occurred: ${message}`, { causes: [{ message }] })

/** Applies `failurePolicy` to a failed call or an invalid response. A denial always rejects the request. */
export function readAdmissionVerdict(
  webhook: AdmissionWebhook,
  phase: AdmissionPhase,
  sent: WebhookReview,
  result: WebhookResult,
): AdmissionVerdict {
  const fail = (reason: string, warnings: readonly string[] = []): AdmissionVerdict => {
    if (webhook.failurePolicy === 'Ignore') return { warnings }
    const status = newWebhookInternalError(`failed calling webhook "${webhook.name}": ${reason}`)
    const isUnreachable = result.error !== undefined && !result.isFunctionError
    return { warnings, rejection: isUnreachable ? withUnavailableBackend('webhook', status) : status }
  }
  const review = decodeReview<EncodedResponse>(REVIEW_SCHEMA, result)
  if (review === INVALID_CA_BUNDLE_ERROR) return fail(`could not get REST client: ${review}`)
  if (typeof review === 'string') return fail(`failed to call webhook: ${review}`)
  const { response } = review
  if (response === undefined) return fail('received invalid webhook response: webhook response was absent')
  const isStrict = isStrictReview(sent)
  const error =
    isStrict &&
    (checkReviewUid(result.uid, response.uid) ?? checkReviewType(sent, review) ?? checkPatchFields(phase, response))
  if (error) return fail(`received invalid webhook response: ${error}`)
  const { allowed, status, patch: encoded, patchType, warnings = [] } = response
  if (!allowed) return { warnings, rejection: toDenialStatus(webhook.name, status) }
  if (!encoded || phase === 'validating') return { warnings }
  const patch = decodePatch(encoded)
  if (typeof patch === 'string') return { warnings, rejection: newWebhookInternalError(patch) }
  if (patch.length === 0) return { warnings }
  return isStrict && patchType !== 'JSONPatch'
    ? fail(`unsupported patch type "${patchType}"`, warnings)
    : { warnings, patch }
}

function checkPatchFields(phase: AdmissionPhase, { patch, patchType }: EncodedResponse): string | undefined {
  if (!patch && !patchType) return undefined
  const [present, other] = patch ? ['patch', 'patchType'] : ['patchType', 'patch']
  if (phase === 'validating') return `validating webhook may not return response.${present}`
  return patch && patchType ? undefined : `webhook returned response.${present} but not response.${other}`
}

function decodePatch(encoded: string): readonly unknown[] | string {
  const text = new TextDecoder().decode(decodeBase64(encoded).bytes)
  try {
    const patch: unknown = parseExactJson(text) ?? []
    return Array.isArray(patch) ? patch : `json: cannot unmarshal ${typeof patch} into Go value of type jsonpatch.Patch`
  } catch {
    return findJsonSyntaxError(text) ?? 'invalid JSON'
  }
}

function toDenialStatus(
  name: string,
  { code = 0, reason = '', message, details }: AdmissionResponse['status'] = {},
): Status {
  const explanation = message || reason ? `: ${message || reason}` : ' without explanation'
  // Node.js cannot send a status code above 599.
  const httpCode = code > 599 ? 500 : Math.max(code, 400)
  return newFailureStatus(httpCode, reason, `admission webhook "${name}" denied the request${explanation}`, details)
}
