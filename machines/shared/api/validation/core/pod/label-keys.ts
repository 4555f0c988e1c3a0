/** Validation of `matchLabelKeys` and `mismatchLabelKeys`, which merge a Pod's own label values into a selector. */
import type { core, LabelSelector } from '#protocol/objects'
import { type Features, isEnabled } from '../../../versions/features.ts'
import { validateLabelName } from '../../common/labels.ts'
import { type ErrorList, fieldForbidden, fieldInvalid } from '../../field-errors.ts'

export type SelectorWithLabelKeys = Pick<core.PodAffinityTerm, 'labelSelector' | 'matchLabelKeys' | 'mismatchLabelKeys'>

/**
 * Ports `validateMatchLabelKeysAndMismatchLabelKeys`. A Pod's keys have already been merged into the selector, so one
 * occurrence is allowed.
 */
export function validateAffinityTermLabelKeys(errors: ErrorList, field: string, term: SelectorWithLabelKeys): void {
  const { labelSelector, matchLabelKeys = [], mismatchLabelKeys = [] } = term
  if (matchLabelKeys.length + mismatchLabelKeys.length === 0) return
  validateKeys(errors, `${field}.matchLabelKeys`, matchLabelKeys, labelSelector)
  validateKeys(errors, `${field}.mismatchLabelKeys`, mismatchLabelKeys, labelSelector)
  for (const [i, key] of matchLabelKeys.entries())
    if (countKeyOccurrences(labelSelector, key) > 1)
      errors.push(fieldInvalid(`${field}[${i}]`, key, KEY_IN_SELECTOR_MESSAGE))
  for (const [i, key] of matchLabelKeys.entries())
    if (mismatchLabelKeys.includes(key))
      errors.push(fieldInvalid(`${field}.matchLabelKeys[${i}]`, key, KEY_IN_BOTH_LISTS_MESSAGE))
}
const KEY_IN_SELECTOR_MESSAGE = 'exists in both matchLabelKeys and labelSelector'
const KEY_IN_BOTH_LISTS_MESSAGE = 'exists in both matchLabelKeys and mismatchLabelKeys'

const countKeyOccurrences = (
  { matchLabels = {}, matchExpressions = [] }: LabelSelector = {},
  labelKey: string,
): number =>
  (Object.hasOwn(matchLabels, labelKey) ? 1 : 0) + matchExpressions.filter(({ key }) => key === labelKey).length

/** Whether the API server, rather than the scheduler, merges the keys of a spread constraint into its selector. */
export const mergesSpreadLabelKeys = (features: Features): boolean =>
  isEnabled(features, 'MatchLabelKeysInPodTopologySpreadSelectorMerge')

/**
 * Ports `validateMatchLabelKeysInTopologySpread`. If the scheduler merges the keys later, the selector must not
 * contain them.
 */
export function validateTopologySpreadLabelKeys(
  errors: ErrorList,
  constraintField: string,
  constraint: SelectorWithLabelKeys,
  features: Features,
): void {
  if (mergesSpreadLabelKeys(features)) return validateAffinityTermLabelKeys(errors, constraintField, constraint)
  const { labelSelector, matchLabelKeys = [] } = constraint
  const field = `${constraintField}.matchLabelKeys`
  validateKeys(errors, field, matchLabelKeys, labelSelector)
  for (const [i, key] of matchLabelKeys.entries())
    if (countKeyOccurrences(labelSelector, key) > 0)
      errors.push(fieldInvalid(`${field}[${i}]`, key, KEY_IN_SELECTOR_MESSAGE))
}

function validateKeys(
  errors: ErrorList,
  field: string,
  keys: readonly string[],
  selector: LabelSelector | undefined,
): void {
  if (keys.length === 0) return
  if (selector === undefined) errors.push(fieldForbidden(field, 'must not be specified when labelSelector is not set'))
  else for (const [i, key] of keys.entries()) validateLabelName(errors, `${field}[${i}]`, key)
}
