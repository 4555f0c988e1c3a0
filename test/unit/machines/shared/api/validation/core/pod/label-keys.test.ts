import { expect, test } from 'vitest'
import {
  type SelectorWithLabelKeys,
  validateAffinityTermLabelKeys,
  validateTopologySpreadLabelKeys,
} from '#api/validation/core/pod/label-keys'
import { collectValidationErrors, FEATURES_1_32 } from '#test/unit/machines/shared/api/validation/collect-errors'

const labelSelector = { matchLabels: { a: 'b' } }
const term = (input: SelectorWithLabelKeys) =>
  collectValidationErrors((errors) => validateAffinityTermLabelKeys(errors, 't', input))
const spread = (input: SelectorWithLabelKeys) =>
  collectValidationErrors((errors) => validateTopologySpreadLabelKeys(errors, 's', input, FEATURES_1_32))

test('matchLabelKeys requires a labelSelector', () => {
  expect(term({ labelSelector, matchLabelKeys: ['k'] })).toEqual([])
  expect(term({ matchLabelKeys: ['k'] })).toEqual([
    't.matchLabelKeys: Forbidden: must not be specified when labelSelector is not set',
  ])
  expect(spread({ matchLabelKeys: ['k'] })).toEqual([
    's.matchLabelKeys: Forbidden: must not be specified when labelSelector is not set',
  ])
})
test('a matchLabelKeys entry may not also be in mismatchLabelKeys or the selector', () => {
  expect(term({ labelSelector, matchLabelKeys: ['k'], mismatchLabelKeys: ['k'] })).toEqual([
    't.matchLabelKeys[0]: Invalid value: "k": exists in both matchLabelKeys and mismatchLabelKeys',
  ])
  expect(spread({ labelSelector, matchLabelKeys: ['a'] })).toEqual([
    's.matchLabelKeys[0]: Invalid value: "a": exists in both matchLabelKeys and labelSelector',
  ])
})
