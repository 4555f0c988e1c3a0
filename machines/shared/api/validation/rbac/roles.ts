/** Validation of RBAC roles and bindings (pkg/apis/rbac/validation). */

import { deepEqual } from '#base/collections/equality'
import type { ApiObject, LabelSelector, rbac } from '#protocol/objects'
import { validateDns1123Subdomain, validatePathSegmentName } from '../common/formats.ts'
import { isValidLabelSelector, validateLabelSelector } from '../common/labels.ts'
import {
  addInvalidFieldErrors,
  type ErrorList,
  fieldInvalid,
  fieldNotSupported,
  fieldRequired,
  GoLiteral,
} from '../field-errors.ts'
import { toGoStringSlice } from '../go-values.ts'

interface PolicyRule extends Omit<rbac.PolicyRule, 'verbs'> {
  /** Go serializes a missing required list as null. */
  readonly verbs?: readonly string[] | null
}
type Subject = Partial<rbac.Subject>
type RoleRef = Partial<rbac.RoleRef>
type Role = ApiObject & {
  readonly rules?: readonly PolicyRule[]
  readonly aggregationRule?: { readonly clusterRoleSelectors?: readonly LabelSelector[] }
}
type RoleBinding = ApiObject & { readonly roleRef?: RoleRef; readonly subjects?: readonly Subject[] }

const RBAC_GROUP = 'rbac.authorization.k8s.io'
const isNamespaced = ({ metadata }: ApiObject): boolean => (metadata.namespace ?? '') !== ''

export function validateRole(errors: ErrorList, role: Role): void {
  for (const [i, rule] of (role.rules ?? []).entries())
    validatePolicyRule(errors, `rules[${i}]`, rule, isNamespaced(role))
  if (role.aggregationRule === undefined) return
  const field = 'aggregationRule.clusterRoleSelectors'
  const selectors = role.aggregationRule.clusterRoleSelectors ?? []
  if (selectors.length === 0)
    errors.push(fieldRequired(field, 'at least one clusterRoleSelector required if aggregationRule is non-nil'))
  for (const [i, selector] of selectors.entries()) {
    validateLabelSelector(errors, `${field}[${i}]`, selector)
    if (!isValidLabelSelector(selector))
      errors.push(fieldInvalid(`${field}[${i}]`, undefined, 'invalid label selector.'))
  }
}

function validatePolicyRule(errors: ErrorList, field: string, rule: PolicyRule, namespaced: boolean): void {
  const [verbs, apiGroups, resources] = [rule.verbs ?? [], rule.apiGroups ?? [], rule.resources ?? []]
  const [resourceNames, nonResourceURLs] = [rule.resourceNames ?? [], rule.nonResourceURLs ?? []]
  if (verbs.length === 0) errors.push(fieldRequired(`${field}.verbs`, 'verbs must contain at least one value'))
  if (nonResourceURLs.length > 0) {
    const addError = (detail: string): void =>
      void errors.push(fieldInvalid(`${field}.nonResourceURLs`, toGoStringSlice(nonResourceURLs), detail))
    if (namespaced) addError('namespaced rules cannot apply to non-resource URLs')
    if (apiGroups.length + resources.length + resourceNames.length > 0)
      addError('rules cannot apply to both regular resources and non-resource URLs')
    return
  }
  if (apiGroups.length === 0)
    errors.push(fieldRequired(`${field}.apiGroups`, 'resource rules must supply at least one api group'))
  if (resources.length === 0)
    errors.push(fieldRequired(`${field}.resources`, 'resource rules must supply at least one resource'))
}

export function validateRoleBinding(errors: ErrorList, binding: RoleBinding): void {
  const { apiGroup = '', kind = '', name = '' } = binding.roleRef ?? {}
  const namespaced = isNamespaced(binding)
  const kinds = namespaced ? ['Role', 'ClusterRole'] : ['ClusterRole']
  if (apiGroup !== RBAC_GROUP) errors.push(fieldNotSupported('roleRef.apiGroup', apiGroup, [RBAC_GROUP]))
  if (!kinds.includes(kind)) errors.push(fieldNotSupported('roleRef.kind', kind, kinds))
  if (name === '') errors.push(fieldRequired('roleRef.name'))
  else addInvalidFieldErrors(errors, 'roleRef.name', name, validatePathSegmentName(name))
  for (const [i, subject] of (binding.subjects ?? []).entries())
    validateSubject(errors, `subjects[${i}]`, subject, namespaced)
}

export function validateRoleBindingUpdate(errors: ErrorList, next: RoleBinding, previous: RoleBinding): void {
  validateRoleBinding(errors, next)
  if (deepEqual(next.roleRef ?? null, previous.roleRef ?? null)) return
  const { apiGroup = '', kind = '', name = '' } = next.roleRef ?? {}
  const [quotedGroup, quotedKind, quotedName] = [apiGroup, kind, name].map((text) => JSON.stringify(text))
  const goValue = new GoLiteral(`rbac.RoleRef{APIGroup:${quotedGroup}, Kind:${quotedKind}, Name:${quotedName}}`)
  errors.push(fieldInvalid('roleRef', goValue, 'cannot change roleRef'))
}

function validateSubject(errors: ErrorList, field: string, subject: Subject, namespaced: boolean): void {
  const { kind = '', apiGroup = '', name = '', namespace = '' } = subject
  if (name === '') errors.push(fieldRequired(`${field}.name`))
  if (kind === 'ServiceAccount') {
    if (name !== '') addInvalidFieldErrors(errors, `${field}.name`, name, validateDns1123Subdomain(name))
    if (apiGroup !== '') errors.push(fieldNotSupported(`${field}.apiGroup`, apiGroup, ['']))
    if (!namespaced && namespace === '') errors.push(fieldRequired(`${field}.namespace`))
  } else if (kind === 'User' || kind === 'Group') {
    if (apiGroup !== RBAC_GROUP) errors.push(fieldNotSupported(`${field}.apiGroup`, apiGroup, [RBAC_GROUP]))
  } else errors.push(fieldNotSupported(`${field}.kind`, kind, ['ServiceAccount', 'User', 'Group']))
}
