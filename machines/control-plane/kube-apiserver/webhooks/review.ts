/** The checks that AdmissionReview and ConversionReview responses share. */
import { decodeObject } from '#api/schema/decoding'
import type { Schema } from '#api/schema/schema'
import { isRecord } from '#base/collections/records'
import type { WebhookResult, WebhookReview } from './types.ts'

/** Returns the first review version that the API server supports. Validation guarantees that there is one. */
export const selectReviewVersion = (versions: readonly string[]): string =>
  versions.find((version) => version === 'v1' || version === 'v1beta1') ?? 'v1'

export const STRING_SCHEMA: Schema = { type: 'string' }
const strings = (...names: string[]) => Object.fromEntries(names.map((name) => [name, STRING_SCHEMA]))
export const STATUS_SCHEMA: Schema = {
  type: 'object',
  properties: {
    ...strings('status', 'message', 'reason'),
    code: { type: 'integer', format: 'int32' },
    details: {
      type: 'object',
      properties: {
        ...strings('name', 'group', 'kind', 'uid'),
        retryAfterSeconds: { type: 'integer', format: 'int32' },
        causes: { type: 'array', items: { type: 'object', properties: strings('reason', 'message', 'field') } },
      },
    },
  },
}
export const buildReviewSchema = (
  prefix: 'Admission' | 'Conversion',
  response: Readonly<Record<string, Schema>>,
): Schema => ({
  definition: `v1.${prefix}Review`,
  type: 'object',
  properties: {
    ...strings('apiVersion', 'kind'),
    response: { definition: `v1.${prefix}Response`, type: 'object', properties: { uid: STRING_SCHEMA, ...response } },
  },
})

export interface ReviewResponse<T> {
  readonly apiVersion?: string
  readonly kind?: string
  readonly response?: T & { readonly uid?: string }
}

/** Returns the response body, or the error of the call or of decoding. */
export function decodeReview<T>(schema: Schema, { body, error }: WebhookResult): ReviewResponse<T> | string {
  if (error !== undefined) return error
  const decoded = decodeObject(schema, isRecord(body) ? body : {})
  return decoded.error ?? (decoded.value as ReviewResponse<T>)
}

/** Responses in v1beta1 need not repeat the request's type and UID. */
export const isStrictReview = ({ apiVersion }: WebhookReview): boolean => apiVersion.endsWith('/v1')

export const formatGvk = ({ apiVersion = '', kind = '' }: { readonly apiVersion?: string; readonly kind?: string }) =>
  `${apiVersion.includes('/') ? '' : '/'}${apiVersion}, Kind=${kind}`

export const checkReviewType = (sent: WebhookReview, received: ReviewResponse<unknown>): string | undefined =>
  formatGvk(sent) === formatGvk(received)
    ? undefined
    : `expected webhook response of ${formatGvk(sent)}, got ${formatGvk(received)}`

export const checkReviewUid = (sent: string, received = ''): string | undefined =>
  sent === received ? undefined : `expected response.uid="${sent}", got ${JSON.stringify(received)}`
