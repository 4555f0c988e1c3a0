/**
 * Validation of container resource requests and limits (`validateResourceRequirements` in pkg/apis/core/validation).
 */

import { getOwnProperty } from '#base/collections/own-property'
import type { core } from '#protocol/objects'
import {
  compareQuantities,
  formatQuantity,
  parseQuantity,
  parseQuantityValue,
  type Quantity,
} from '../../meta/quantity.ts'
import { validateQualifiedName } from '../common/formats.ts'
import {
  addInvalidFieldErrors,
  type ErrorList,
  fieldForbidden,
  fieldInvalid,
  fieldRequired,
  GoLiteral,
  memoizeValidator,
} from '../field-errors.ts'
import { toGoQuantity } from '../go-values.ts'

type ResourceList = Readonly<Record<string, string>>

const CONTAINER_RESOURCES: ReadonlySet<string> = new Set(['cpu', 'memory', 'ephemeral-storage'])
/** The names without a domain that upstream's `isStandardResourceName` accepts. */
export const STANDARD_RESOURCE_NAMES: ReadonlySet<string> = new Set([
  ...CONTAINER_RESOURCES,
  'pods',
  'services',
  'replicationcontrollers',
  'resourcequotas',
  'secrets',
  'configmaps',
  'persistentvolumeclaims',
  'storage',
  'requests.cpu',
  'requests.memory',
  'requests.ephemeral-storage',
  'requests.storage',
  'limits.cpu',
  'limits.memory',
  'limits.ephemeral-storage',
  'services.nodeports',
  'services.loadbalancers',
])
const isHugePages = (name: string): boolean => name.startsWith('hugepages-')
/** A native resource has no domain or a kubernetes.io domain. */
const isNative = (name: string): boolean => !name.includes('/') || name.includes('kubernetes.io/')
const mayOvercommit = (name: string): boolean => isNative(name) && !isHugePages(name)
const isExtended = (name: string): boolean => !isNative(name) && !name.startsWith('requests.')

export const validateResourceRequirements = memoizeValidator<core.ResourceRequirements>((errors, field, resources) =>
  validateRequirements(errors, field, resources, validateContainerResourceName),
)

export function validateRequirements(
  errors: ErrorList,
  field: string,
  resources: core.ResourceRequirements,
  validateName: (errors: ErrorList, field: string, name: string) => void,
): void {
  const { limits = {}, requests = {} } = resources as { limits?: ResourceList; requests?: ResourceList }
  const validateEntry = (path: string, name: string, text: string): void => {
    validateName(errors, path, name)
    validateResourceQuantityValue(errors, path, name, text)
    if (isHugePages(name)) validateHugePagesMultiple(errors, path, name, text)
  }
  for (const name in limits) validateEntry(`${field}.limits[${name}]`, name, limits[name] as string)
  for (const name in requests) {
    validateEntry(`${field}.requests[${name}]`, name, requests[name] as string)
    validateRequestWithinLimit(errors, field, name, requests[name] as string, getOwnProperty(limits, name))
  }
  const names = [...Object.keys(limits), ...Object.keys(requests)]
  if (names.some(isHugePages) && !names.some((name) => name === 'cpu' || name === 'memory')) {
    errors.push(fieldForbidden(field, 'HugePages require cpu or memory'))
  }
}

function validateHugePagesMultiple(errors: ErrorList, field: string, name: string, text: string): void {
  const pageSize = parseQuantityValue(name.slice('hugepages-'.length))
  if (pageSize <= 0 || parseQuantityValue(text) % pageSize !== 0)
    errors.push(fieldInvalid(field, text, `${text} is not positive integer multiple of ${name}`))
}

/** @param displayName The name as printed in errors. Pass a `GoLiteral` where upstream prints it unquoted. */
export function validateContainerResourceName(
  errors: ErrorList,
  field: string,
  name: string,
  displayName: string | GoLiteral = name,
): void {
  validateResourceName(errors, field, name, displayName)
  if (!name.includes('/')) {
    if (!CONTAINER_RESOURCES.has(name) && !isHugePages(name))
      errors.push(fieldInvalid(field, displayName, 'must be a standard resource for containers'))
  } else if (!isNative(name) && !isExtended(name)) {
    errors.push(fieldInvalid(field, displayName, "doesn't follow extended resource name standard"))
  }
}

export function validateResourceName(
  errors: ErrorList,
  field: string,
  name: string,
  displayName: string | GoLiteral,
): void {
  const messages = validateQualifiedName(name)
  addInvalidFieldErrors(errors, field, displayName, messages)
  const isKnown = name.includes('/') || STANDARD_RESOURCE_NAMES.has(name) || isHugePages(name)
  if (messages.length === 0 && !isKnown)
    errors.push(fieldInvalid(field, displayName, 'must be a standard resource type or fully qualified'))
}

export function validateResourceQuantityValue(errors: ErrorList, field: string, name: string, text: string): void {
  const quantity = parseQuantity(text)
  if (quantity === undefined) return
  if (quantity.nano < 0n)
    errors.push(fieldInvalid(field, formatQuantity(quantity), 'must be greater than or equal to 0'))
  if (isIntegerResource(name) && quantity.nano % 1_000_000_000n !== 0n)
    errors.push(fieldInvalid(field, toGoQuantity(text), 'must be an integer'))
}
const OBJECT_COUNT_RESOURCES: ReadonlySet<string> = new Set([
  'pods',
  'services',
  'replicationcontrollers',
  'resourcequotas',
  'secrets',
  'configmaps',
  'persistentvolumeclaims',
  'services.nodeports',
  'services.loadbalancers',
])
const isIntegerResource = (name: string): boolean => OBJECT_COUNT_RESOURCES.has(name) || isExtended(name)

function validateRequestWithinLimit(
  errors: ErrorList,
  field: string,
  name: string,
  request: string,
  limit: string | undefined,
): void {
  if (limit === undefined) {
    if (!mayOvercommit(name))
      errors.push(fieldRequired(`${field}.limits`, 'Limit must be set for non overcommitable resources'))
    return
  }
  const [requestQuantity, limitQuantity] = [parseQuantity(request), parseQuantity(limit)] as [Quantity, Quantity]
  const order = compareQuantities(requestQuantity, limitQuantity)
  const [requestText, limitText] = [formatQuantity(requestQuantity), formatQuantity(limitQuantity)]
  if (order !== 0 && !mayOvercommit(name)) {
    errors.push(fieldInvalid(`${field}.requests`, requestText, `must be equal to ${name} limit of ${limitText}`))
  } else if (order > 0) {
    errors.push(
      fieldInvalid(`${field}.requests`, requestText, `must be less than or equal to ${name} limit of ${limitText}`),
    )
  }
}
