/** Validation of admission webhook configurations (pkg/apis/admissionregistration/validation). */

import type { ApiObject, admission } from '#protocol/objects'
import type { Features } from '../../versions/features.ts'
import { validateDns1035Label, validateDns1123Subdomain } from '../common/formats.ts'
import { validateLabelSelector } from '../common/labels.ts'
import {
  addInvalidFieldErrors,
  type ErrorList,
  fieldDuplicate,
  fieldInvalid,
  fieldNotSupported,
  fieldRequired,
} from '../field-errors.ts'
import { toGoStringSlice } from '../go-values.ts'
import { ADMISSION_MATCH_POLICIES, validateMatchConditions, validateRuleWithOperations } from './match-rules.ts'
import { validateWebhookClientConfig } from './webhook-client-config.ts'

type Webhook = Partial<admission.MutatingWebhook>

/**
 * Ports `ValidateValidatingWebhookConfiguration` and `ValidateMutatingWebhookConfiguration`. The caller validates
 * ObjectMeta first.
 */
export function validateWebhookConfiguration(
  errors: ErrorList,
  { webhooks = [] }: ApiObject & { readonly webhooks?: readonly Webhook[] },
  features: Features,
) {
  const names = new Set<string>()
  for (const [i, hook] of webhooks.entries()) {
    const [field, { name = '' }] = [`webhooks[${i}]`, hook]
    validateWebhook(errors, field, hook, features)
    const versions = hook.admissionReviewVersions ?? []
    validateWebhookReviewVersions(
      errors,
      `${field}.admissionReviewVersions`,
      versions,
      `must specify one of ${REVIEW_VERSIONS.join(', ')}`,
    )
    if (name !== '' && names.has(name)) errors.push(fieldDuplicate(`${field}.name`, name))
    names.add(name)
  }
}

export const ADMISSION_FAILURE_POLICIES = ['Fail', 'Ignore']
const NO_SIDE_EFFECTS = ['None', 'NoneOnDryRun']

function validateWebhook(errors: ErrorList, field: string, hook: Webhook, features: Features): void {
  const { sideEffects, timeoutSeconds = 10 } = hook
  validateFullyQualifiedName(errors, `${field}.name`, hook.name ?? '')
  for (const [i, rule] of (hook.rules ?? []).entries()) validateRuleWithOperations(errors, `${field}.rules[${i}]`, rule)
  const validateEnum = (
    name: 'failurePolicy' | 'matchPolicy' | 'sideEffects' | 'reinvocationPolicy',
    supported: readonly string[],
  ) => {
    const value = hook[name]
    if (value !== undefined && !supported.includes(value))
      errors.push(fieldNotSupported(`${field}.${name}`, value, supported))
  }
  validateEnum('failurePolicy', ADMISSION_FAILURE_POLICIES)
  validateEnum('matchPolicy', ADMISSION_MATCH_POLICIES)
  if (sideEffects === undefined)
    errors.push(fieldRequired(`${field}.sideEffects`, `must specify one of ${NO_SIDE_EFFECTS.join(', ')}`))
  validateEnum('sideEffects', NO_SIDE_EFFECTS)
  if (timeoutSeconds < 1 || timeoutSeconds > 30) {
    const detail = 'the timeout value must be between 1 and 30 seconds'
    errors.push(fieldInvalid(`${field}.timeoutSeconds`, timeoutSeconds, detail))
  }
  validateLabelSelector(errors, `${field}.namespaceSelector`, hook.namespaceSelector)
  validateLabelSelector(errors, `${field}.objectSelector`, hook.objectSelector)
  validateEnum('reinvocationPolicy', ['IfNeeded', 'Never'])
  validateWebhookClientConfig(errors, `${field}.clientConfig`, hook.clientConfig ?? {})
  validateMatchConditions(errors, `${field}.matchConditions`, hook.matchConditions ?? [], {
    features,
    params: false,
    authorizer: true,
  })
}

/** Ports upstream's `IsFullyQualifiedName`. */
function validateFullyQualifiedName(errors: ErrorList, field: string, name: string): void {
  const messages = validateDns1123Subdomain(name)
  if (name === '') errors.push(fieldRequired(field))
  else if (messages.length > 0) errors.push(fieldInvalid(field, name, messages.join(',')))
  else if (name.split('.').length < 3)
    errors.push(fieldInvalid(field, name, 'should be a domain with at least three segments separated by dots'))
}

const REVIEW_VERSIONS = ['v1', 'v1beta1']

/**
 * Validates a webhook's `admissionReviewVersions` or `conversionReviewVersions`.
 *
 * @param emptyMessage The error detail for an empty list.
 */
export function validateWebhookReviewVersions(
  errors: ErrorList,
  field: string,
  versions: readonly string[],
  emptyMessage: string,
): void {
  if (versions.length === 0) {
    errors.push(fieldRequired(field, emptyMessage))
    return
  }
  for (const [i, version] of versions.entries()) {
    if (versions.indexOf(version) < i) errors.push(fieldInvalid(`${field}[${i}]`, version, 'duplicate version'))
    else addInvalidFieldErrors(errors, `${field}[${i}]`, version, validateDns1035Label(version))
  }
  if (!versions.some((version) => REVIEW_VERSIONS.includes(version)))
    errors.push(
      fieldInvalid(field, toGoStringSlice(versions), `must include at least one of ${REVIEW_VERSIONS.join(', ')}`),
    )
}
