/**
 * Validation of the rules that select requests for a webhook or admission policy
 * (pkg/apis/admissionregistration/validation).
 */
import type { admission } from '#protocol/objects'
import { validatePathSegmentName, validateQualifiedName } from '../common/formats.ts'
import { validateLabelSelector } from '../common/labels.ts'
import {
  addInvalidFieldErrors,
  type ErrorList,
  fieldDuplicate,
  fieldInvalid,
  fieldNotSupported,
  fieldRequired,
  validateRequiredEnum,
} from '../field-errors.ts'
import { toGoStringSlice, toGoTypedSlice } from '../go-values.ts'
import { type AdmissionCelScope, validateCelExpression } from './expressions.ts'

export type RuleWithOperations = admission.NamedRuleWithOperations

const OPERATIONS = ['*', 'CONNECT', 'CREATE', 'DELETE', 'UPDATE']
const SCOPES = ['*', 'Cluster', 'Namespaced']

export function validateRuleWithOperations(errors: ErrorList, field: string, rule: RuleWithOperations): void {
  const { operations = [], apiGroups = [], apiVersions = [], resources = [], scope } = rule
  const wildcardMessage = "if '*' is present, must not specify other"
  const hasWildcardAndOthers = (list: readonly string[]): boolean => list.length > 1 && list.includes('*')
  if (operations.length === 0) errors.push(fieldRequired(`${field}.operations`))
  if (hasWildcardAndOthers(operations)) {
    const goValue = toGoTypedSlice('admissionregistration.OperationType', operations)
    errors.push(fieldInvalid(`${field}.operations`, goValue, `${wildcardMessage} operations`))
  }
  for (const [i, operation] of operations.entries())
    if (!OPERATIONS.includes(operation))
      errors.push(fieldNotSupported(`${field}.operations[${i}]`, operation, OPERATIONS))
  if (apiGroups.length === 0) errors.push(fieldRequired(`${field}.apiGroups`))
  if (hasWildcardAndOthers(apiGroups))
    errors.push(fieldInvalid(`${field}.apiGroups`, toGoStringSlice(apiGroups), `${wildcardMessage} API groups`))
  if (apiVersions.length === 0) errors.push(fieldRequired(`${field}.apiVersions`))
  if (hasWildcardAndOthers(apiVersions))
    errors.push(fieldInvalid(`${field}.apiVersions`, toGoStringSlice(apiVersions), `${wildcardMessage} API versions`))
  for (const [i, version] of apiVersions.entries())
    if (version === '') errors.push(fieldRequired(`${field}.apiVersions[${i}]`))
  validateResources(errors, `${field}.resources`, resources)
  if (scope !== undefined && !SCOPES.includes(scope)) errors.push(fieldNotSupported(`${field}.scope`, scope, SCOPES))
}

/** Rejects resource entries that a wildcard entry already covers, such as `pods/status` after `pods/*`. */
function validateResources(errors: ErrorList, field: string, resources: readonly string[]): void {
  if (resources.length === 0) errors.push(fieldRequired(field))
  const wildcards = new Set<string>()
  for (const [i, entry] of resources.entries()) {
    if (entry === '') errors.push(fieldRequired(`${field}[${i}]`))
    const [resource = '', subresource] = splitSubresource(entry)
    if (subresource === undefined) continue
    for (const wildcard of [`${resource}/*`, `*/${subresource}`])
      if (wildcards.has(wildcard))
        errors.push(fieldInvalid(`${field}[${i}]`, entry, `if '${wildcard}' is present, must not specify ${entry}`))
    if (resource === '*' || subresource === '*') wildcards.add(entry)
  }
  const [goValue, wildcardMessage] = [toGoStringSlice(resources), 'is present, must not specify other resources']
  if (resources.length > 1 && resources.includes('*/*'))
    errors.push(fieldInvalid(field, goValue, `if '*/*' ${wildcardMessage}`))
  const last = resources.findLast((entry) => entry !== '' && !entry.includes('/'))
  if (resources.includes('*') && last !== '*')
    errors.push(fieldInvalid(field, goValue, `if '*' ${wildcardMessage} without subresources`))
}
function splitSubresource(resource: string): readonly string[] {
  const slash = resource.indexOf('/')
  return slash < 0 ? [resource] : [resource.slice(0, slash), resource.slice(slash + 1)]
}

export const ADMISSION_MATCH_POLICIES = ['Equivalent', 'Exact']

export function validateMatchResources(errors: ErrorList, field: string, match: admission.MatchResources): void {
  validateRequiredEnum(errors, `${field}.matchPolicy`, match.matchPolicy, ADMISSION_MATCH_POLICIES)
  for (const name of ['namespaceSelector', 'objectSelector'] as const) {
    if (match[name] === undefined) errors.push(fieldRequired(`${field}.${name}`))
    else validateLabelSelector(errors, `${field}.${name}`, match[name])
  }
  for (const name of ['resourceRules', 'excludeResourceRules'] as const)
    for (const [i, rule] of (match[name] ?? []).entries()) validateNamedRule(errors, `${field}.${name}[${i}]`, rule)
}

function validateNamedRule(errors: ErrorList, field: string, rule: RuleWithOperations): void {
  const names = rule.resourceNames ?? []
  for (const [i, name] of names.entries()) {
    addInvalidFieldErrors(errors, `${field}.resourceNames[${i}]`, name, validatePathSegmentName(name))
    if (names.indexOf(name) < i) errors.push(fieldDuplicate(`${field}.resourceNames[${i}]`, name))
  }
  validateRuleWithOperations(errors, field, rule)
}

export type NamedCelExpression = Partial<admission.MatchCondition>
const MAX_CONDITIONS = 64

/** Validates the `matchConditions` of a webhook or admission policy. */
export function validateMatchConditions(
  errors: ErrorList,
  field: string,
  conditions: readonly NamedCelExpression[],
  scope: AdmissionCelScope,
): void {
  if (conditions.length > MAX_CONDITIONS)
    errors.push({
      reason: 'FieldValueTooMany',
      message: `Too many: ${conditions.length}: must have at most ${MAX_CONDITIONS} items`,
      field,
    })
  const seen = new Set<string>()
  for (const [i, { name = '', expression = '' }] of conditions.entries()) {
    const childPath = `${field}[${i}].expression`
    if (expression.trim() === '') errors.push(fieldRequired(childPath))
    else validateCelExpression(errors, childPath, expression.trim(), scope, ['bool'])
    if (name === '') errors.push(fieldRequired(`${field}[${i}].name`))
    else addInvalidFieldErrors(errors, `${field}[${i}].name`, name, validateQualifiedName(name))
    if (seen.has(name) && name !== '') errors.push(fieldDuplicate(`${field}[${i}].name`, name))
    seen.add(name)
  }
}
