/** Validation of a CRD's `spec.conversion`. */

import type { WebhookConversion } from 'kubernetes-types/apiextensions/v1.js'
import { validateWebhookClientConfig } from '../admissionregistration/webhook-client-config.ts'
import { validateWebhookReviewVersions } from '../admissionregistration/webhooks.ts'
import { type ErrorList, fieldForbidden, fieldRequired, validateRequiredEnum } from '../field-errors.ts'

export interface CustomResourceConversion {
  readonly strategy?: string
  readonly webhook?: Partial<WebhookConversion>
}

export function validateCustomResourceConversion(
  errors: ErrorList,
  field: string,
  conversion: CustomResourceConversion | undefined,
): void {
  if (conversion === undefined) return
  const { strategy, webhook } = conversion
  validateRequiredEnum(errors, `${field}.strategy`, strategy, ['None', 'Webhook'])
  const childPath = `${field}.webhookClientConfig`
  if (strategy !== 'Webhook') {
    const detail = 'should not be set when strategy is not set to Webhook'
    if (webhook?.clientConfig !== undefined) errors.push(fieldForbidden(childPath, detail))
    if (webhook?.conversionReviewVersions?.length)
      errors.push(fieldForbidden(`${field}.conversionReviewVersions`, detail))
    return
  }
  if (webhook?.clientConfig === undefined)
    errors.push(fieldRequired(childPath, 'required when strategy is set to Webhook'))
  else validateWebhookClientConfig(errors, childPath, webhook.clientConfig)
  validateWebhookReviewVersions(
    errors,
    `${field}.conversionReviewVersions`,
    webhook?.conversionReviewVersions ?? [],
    '',
  )
}
