/** Answers a review inside the simulation, with the user's function or by default. */

import { getErrorMessage, isAssertionError } from '#actor-model/contract'
import { getOwnProperty } from '#base/collections/own-property'
import { encodeBase64 } from '#base/encoding/base64'
import type { WebhookFunctions } from '#protocol/webhook'
import type { WebhookCall, WebhookResult } from './types.ts'

export const hasWebhookFunction = ({ admission, conversion }: WebhookFunctions, { webhook, review }: WebhookCall) =>
  Object.hasOwn((review.kind === 'AdmissionReview' ? admission : conversion) ?? {}, webhook.name)

/** Without a function, admission allows the request and conversion changes only `apiVersion`. */
export function answerReview(
  functions: WebhookFunctions,
  { webhook, review }: WebhookCall,
): Pick<WebhookResult, 'body' | 'error' | 'isFunctionError'> {
  const { apiVersion, kind, request } = review
  try {
    const response = copyJson(computeResponse(functions, { webhook, review: copyJson(review) }))
    return { body: { apiVersion, kind, response: { ...response, uid: request.uid } } }
  } catch (error) {
    if (isAssertionError(error)) throw error
    return {
      error: `the webhook function failed: ${getErrorMessage(error)}`,
      isFunctionError: true,
    }
  }
}

const copyJson = <T>(value: T): T => JSON.parse(JSON.stringify(value))

function computeResponse({ admission, conversion }: WebhookFunctions, { webhook, review }: WebhookCall): object {
  if (review.kind === 'ConversionReview') {
    const { objects, desiredAPIVersion: apiVersion } = review.request
    const convert = getOwnProperty(conversion, webhook.name)
    const convertedObjects = objects.map((object) => ({
      ...(convert === undefined ? object : requireField(convert(object, apiVersion), 'kind')),
      apiVersion,
    }))
    return { result: { status: 'Success' }, convertedObjects }
  }
  const admit = getOwnProperty(admission, webhook.name)
  if (admit === undefined) return { allowed: true }
  const { patch = [], ...response } = requireField(admit(review.request), 'allowed')
  return patch.length === 0
    ? response
    : { ...response, patchType: 'JSONPatch', patch: encodeBase64(JSON.stringify(patch)) }
}

function requireField<T>(value: T, field: keyof T & string): T {
  if (value?.[field] === undefined) throw new Error(`it must synchronously return an object with "${field}"`)
  return value
}
