/** Validation of ResourceQuotas (`ValidateResourceQuota` in pkg/apis/core/validation). */

import { deepEqual } from '#base/collections/equality'
import type { ApiObject, core } from '#protocol/objects'
import type { Features } from '../../versions/features.ts'
import { validateQualifiedName } from '../common/formats.ts'
import {
  addInvalidFieldErrors,
  type ErrorList,
  FIELD_IMMUTABLE_MESSAGE,
  fieldInvalid,
  GoLiteral,
} from '../field-errors.ts'
import {
  CONFLICTING_QUOTA_SCOPES,
  isQuotaScopeValidForResource,
  isStandardQuotaScope,
  toGoQuotaScopes,
} from './quota-scopes.ts'
import { STANDARD_RESOURCE_NAMES, validateResourceQuantityValue } from './resources.ts'
import { validateQuotaScopeSelector } from './scope-selectors.ts'

type ResourceList = Readonly<Record<string, string>>
export interface ResourceQuota extends ApiObject {
  readonly spec?: core.ResourceQuotaSpec
  readonly status?: { readonly hard?: ResourceList; readonly used?: ResourceList }
}

export function validateResourceQuota(errors: ErrorList, { spec = {} }: ResourceQuota, features: Features): void {
  validateResourceList(errors, 'spec.hard', spec.hard)
  const resources = Object.keys(spec.hard ?? {})
  validateScopes(errors, spec.scopes ?? [], resources, features)
  if (spec.scopeSelector !== undefined)
    validateQuotaScopeSelector(errors, spec.scopeSelector, spec.scopes, resources, features)
}

export function validateResourceQuotaUpdate(
  errors: ErrorList,
  next: ResourceQuota,
  previous: ResourceQuota,
  features: Features,
): void {
  validateResourceQuota(errors, next, features)
  const scopes = ({ spec }: ResourceQuota) => [...(spec?.scopes ?? [])].sort()
  if (!deepEqual(scopes(next), scopes(previous)))
    errors.push(fieldInvalid('spec.scopes', toGoQuotaScopes(next.spec?.scopes ?? []), FIELD_IMMUTABLE_MESSAGE))
}

export function validateResourceQuotaStatus(errors: ErrorList, { status = {} }: ResourceQuota): void {
  validateResourceList(errors, 'status.hard', status.hard)
  validateResourceList(errors, 'status.used', status.used)
}

/** The standard resources that a quota may limit: compute resources and object counts. */
const QUOTA_RESOURCES = new Set([...STANDARD_RESOURCE_NAMES].filter((name) => name !== 'storage'))

function validateResourceList(errors: ErrorList, field: string, resourceList: ResourceList = {}): void {
  for (const name in resourceList) {
    const childPath = `${field}[${name}]`
    const unquotedName = new GoLiteral(name)
    const messages = validateQualifiedName(name)
    addInvalidFieldErrors(errors, childPath, unquotedName, messages)
    const isUnqualified = !name.includes('/') && !/^(requests\.)?hugepages-/.test(name)
    if (isUnqualified && messages.length === 0 && !STANDARD_RESOURCE_NAMES.has(name))
      errors.push(fieldInvalid(childPath, unquotedName, 'must be a standard resource type or fully qualified'))
    if (isUnqualified && !QUOTA_RESOURCES.has(name))
      errors.push(fieldInvalid(childPath, unquotedName, 'must be a standard resource for quota'))
    validateResourceQuantityValue(errors, childPath, name, resourceList[name] as string)
  }
}

function validateScopes(
  errors: ErrorList,
  scopes: readonly string[],
  resources: readonly string[],
  features: Features,
): void {
  const addError = (detail: string): void =>
    void errors.push(fieldInvalid('spec.scopes', toGoQuotaScopes(scopes), detail))
  for (const scope of scopes) {
    if (!isStandardQuotaScope(scope, features)) addError('unsupported scope')
    for (const resource of resources)
      if (!isQuotaScopeValidForResource(scope, resource, features)) addError('unsupported scope applied to resource')
  }
  for (const pair of CONFLICTING_QUOTA_SCOPES)
    if (pair.every((scope) => scopes.includes(scope))) addError('conflicting scopes')
}
