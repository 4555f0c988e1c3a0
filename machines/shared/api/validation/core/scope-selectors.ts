/** Validation of a ResourceQuota's scope selector (`validateScopedResourceSelectorRequirement`). */
import type { core } from '#protocol/objects'
import type { Features } from '../../versions/features.ts'
import { type ErrorList, fieldInvalid, fieldRequired, GoLiteral } from '../field-errors.ts'
import { toGoStringSlice } from '../go-values.ts'
import {
  CONFLICTING_QUOTA_SCOPES,
  isQuotaScopeValidForResource,
  isStandardQuotaScope,
  toGoQuotaScopes,
} from './quota-scopes.ts'

type Requirement = core.ScopedResourceSelectorRequirement

/** Quota scopes that take no values, unlike `PriorityClass`. */
const EXISTS_ONLY_SCOPES = ['Terminating', 'NotTerminating', 'BestEffort', 'NotBestEffort', 'CrossNamespacePodAffinity']
const EXISTS_ONLY_MESSAGE = `must be 'Exists' when scope is any of ${EXISTS_ONLY_SCOPES.slice(0, 4)
  .map((scope) => `ResourceQuotaScope${scope}`)
  .join(', ')} or ResourceQuotaScopeCrossNamespacePodAffinity`

export function validateQuotaScopeSelector(
  errors: ErrorList,
  { matchExpressions = [] }: core.ScopeSelector,
  scopes: readonly string[] | undefined,
  resources: readonly string[],
  features: Features,
): void {
  const field = 'spec.scopeSelector.matchExpressions'
  for (const requirement of matchExpressions) {
    const { scopeName = '', operator = '' } = requirement
    if (!isStandardQuotaScope(scopeName, features))
      errors.push(fieldInvalid(`${field}.scopeName`, scopeName, 'unsupported scope'))
    for (const resource of resources)
      if (!isQuotaScopeValidForResource(scopeName, resource, features))
        errors.push(fieldInvalid(field, toGoScopeSelector(matchExpressions), 'unsupported scope applied to resource'))
    if (EXISTS_ONLY_SCOPES.includes(scopeName) && operator !== 'Exists')
      errors.push(fieldInvalid(`${field}.operator`, operator, EXISTS_ONLY_MESSAGE))
    validateValues(errors, field, requirement)
  }
  const names = matchExpressions.map(({ scopeName }) => scopeName)
  for (const pair of CONFLICTING_QUOTA_SCOPES)
    if (pair.every((scope) => names.includes(scope)))
      errors.push(fieldInvalid(field, toGoQuotaScopes(scopes), 'conflicting scopes'))
}

function validateValues(errors: ErrorList, field: string, { operator = '', values = [] }: Requirement): void {
  if (operator === 'In' || operator === 'NotIn') {
    const detail = "must be at least one value when `operator` is 'In' or 'NotIn' for scope selector"
    if (values.length === 0) errors.push(fieldRequired(`${field}.values`, detail))
  } else if (operator === 'Exists' || operator === 'DoesNotExist') {
    const detail = "must be no value when `operator` is 'Exist' or 'DoesNotExist' for scope selector"
    if (values.length > 0) errors.push(fieldInvalid(`${field}.values`, toGoStringSlice(values), detail))
  } else errors.push(fieldInvalid(`${field}.operator`, operator, 'not a valid selector operator'))
}

function toGoScopeSelector(requirements: readonly Requirement[]): GoLiteral {
  const type = 'core.ScopedResourceSelectorRequirement'
  const formatted = requirements.map(({ scopeName = '', operator = '', values }) => {
    return `${type}{ScopeName:${JSON.stringify(scopeName)}, Operator:${JSON.stringify(operator)}, Values:${toGoStringSlice(values).text}}`
  })
  return new GoLiteral(`core.ScopeSelector{MatchExpressions:[]${type}{${formatted.join(', ')}}}`)
}
