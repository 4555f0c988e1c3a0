import { expect, test } from 'vitest'
import { validateQuotaScopeSelector } from '#api/validation/core/scope-selectors'
import type { core } from '#protocol/objects'
import { collectValidationErrors, FEATURES_1_32 } from '../collect-errors.ts'

type Requirement = core.ScopedResourceSelectorRequirement

const validate = (resource: string, ...matchExpressions: Requirement[]) =>
  collectValidationErrors((errors) =>
    validateQuotaScopeSelector(errors, { matchExpressions }, undefined, [resource], FEATURES_1_32),
  )
const FIELD_PATH = 'spec.scopeSelector.matchExpressions'

test('the values of a PriorityClass scope must fit its operator', () => {
  expect(validate('pods', { scopeName: 'PriorityClass', operator: 'In', values: ['high'] })).toEqual([])
  expect(validate('pods', { scopeName: 'PriorityClass', operator: 'In' })).toEqual([
    `${FIELD_PATH}.values: Required value: must be at least one value when \`operator\` is 'In' or 'NotIn' for scope selector`,
  ])
  expect(validate('pods', { scopeName: 'PriorityClass', operator: 'Exists', values: ['a'] })).toEqual([
    `${FIELD_PATH}.values: Invalid value: []string{"a"}: must be no value when \`operator\` is 'Exist' or 'DoesNotExist' for scope selector`,
  ])
})
test('the BestEffort scope allows only Exists and Pod counts, and conflicts with NotBestEffort', () => {
  const [bestEffort, notBestEffort] = ['BestEffort', 'NotBestEffort'].map((scopeName) => ({
    scopeName,
    operator: 'Exists',
  })) as [Requirement, Requirement]
  expect(validate('pods', bestEffort, notBestEffort)).toEqual([
    `${FIELD_PATH}: Invalid value: []core.ResourceQuotaScope(nil): conflicting scopes`,
  ])
  expect(validate('cpu', bestEffort)).toEqual([
    `${FIELD_PATH}: Invalid value: core.ScopeSelector{MatchExpressions:[]core.ScopedResourceSelectorRequirement{core.ScopedResourceSelectorRequirement{ScopeName:"BestEffort", Operator:"Exists", Values:[]string(nil)}}}: unsupported scope applied to resource`,
  ])
  expect(validate('pods', { scopeName: 'BestEffort', operator: 'In', values: ['a'] })[0]).toMatch(
    /must be 'Exists' when scope is any of ResourceQuotaScopeTerminating, .* or ResourceQuotaScopeCrossNamespace/,
  )
})
test('rejects unknown scopes and operators', () => {
  expect(validate('pods', { scopeName: 'Any', operator: 'Gt' })).toEqual([
    `${FIELD_PATH}.scopeName: Invalid value: "Any": unsupported scope`,
    `${FIELD_PATH}.operator: Invalid value: "Gt": not a valid selector operator`,
  ])
})
