/** Validation of LimitRanges (`ValidateLimitRange` in pkg/apis/core/validation). */

import { getOwnProperty } from '#base/collections/own-property'
import type { ApiObject, core } from '#protocol/objects'
import { compareQuantities, formatQuantity, parseQuantity, type Quantity } from '../../meta/quantity.ts'
import { validateQualifiedName } from '../common/formats.ts'
import {
  addInvalidFieldErrors,
  type ErrorList,
  fieldDuplicate,
  fieldForbidden,
  fieldInvalid,
  fieldRequired,
  GoLiteral,
} from '../field-errors.ts'
import { toGoQuantity } from '../go-values.ts'
import { validateContainerResourceName, validateResourceName } from './resources.ts'

type ResourceList = Readonly<Record<string, string>>
/** The limits that a LimitRange sets for one type of object. */
export type LimitRangeItem = Partial<core.LimitRangeItem>
export interface LimitRange extends ApiObject {
  readonly spec?: { readonly limits?: readonly LimitRangeItem[] | null }
}

const LIMIT_TYPES = ['Pod', 'Container', 'PersistentVolumeClaim']

export function validateLimitRange(errors: ErrorList, { spec = {} }: LimitRange): void {
  const limits = spec.limits ?? []
  for (const [i, limit] of limits.entries()) {
    const field = `spec.limits[${i}]`
    const { type = '' } = limit
    const messages = validateQualifiedName(type)
    addInvalidFieldErrors(errors, `${field}.type`, type, messages)
    if (messages.length === 0 && !type.includes('/') && !LIMIT_TYPES.includes(type))
      errors.push(fieldInvalid(`${field}.type`, type, 'must be a standard limit type or fully qualified'))
    if (limits.findIndex((other) => other.type === type) < i && messages.length === 0)
      errors.push(fieldDuplicate(`${field}.type`, type))
    else validateLimit(errors, field, limit)
  }
}

/** Pod and Container limits accept only container resource names. */
function validateResourceNames(
  errors: ErrorList,
  field: string,
  { type }: LimitRangeItem,
  resourceList: ResourceList = {},
): void {
  const check = type === 'Pod' || type === 'Container' ? validateContainerResourceName : validateResourceName
  for (const name in resourceList) check(errors, `${field}[${name}]`, name, new GoLiteral(name))
}

function validateLimit(errors: ErrorList, field: string, limit: LimitRangeItem): void {
  for (const part of ['max', 'min'] as const) validateResourceNames(errors, `${field}.${part}`, limit, limit[part])
  if (limit.type === 'Pod') {
    for (const name of ['default', 'defaultRequest'] as const) {
      if (Object.keys(limit[name] ?? {}).length > 0)
        errors.push(fieldForbidden(`${field}.${name}`, "may not be specified when `type` is 'Pod'"))
    }
  } else {
    for (const part of ['default', 'defaultRequest'] as const)
      validateResourceNames(errors, `${field}.${part}`, limit, limit[part])
  }
  if (limit.type === 'PersistentVolumeClaim' && !limit.min?.['storage'] && !limit.max?.['storage']) {
    const detail = 'either minimum or maximum storage value is required, but neither was provided'
    errors.push(fieldRequired(`${field}.limits`, detail))
  }
  validateResourceNames(errors, `${field}.maxLimitRequestRatio`, limit, limit.maxLimitRequestRatio)
  const names = new Set(
    [limit.max, limit.min, limit.default, limit.defaultRequest, limit.maxLimitRequestRatio].flatMap((resourceList) =>
      Object.keys(resourceList ?? {}),
    ),
  )
  for (const name of [...names].sort()) {
    validateOrdering(errors, field, name, limit)
    validateRatio(errors, field, name, limit)
  }
}

/** The required order of LimitRange values: min ≤ defaultRequest ≤ default ≤ max. */
const ORDERING_RULES = [
  ['min', 'min value', 'min', 'max', 'max value'],
  ['defaultRequest', 'min value', 'min', 'defaultRequest', 'default request value'],
  ['defaultRequest', 'default request value', 'defaultRequest', 'max', 'max value'],
  ['defaultRequest', 'default request value', 'defaultRequest', 'default', 'default limit value'],
  ['default', 'min value', 'min', 'default', 'default value'],
  ['default', 'default value', 'default', 'max', 'max value'],
] as const
/**
 * Which of the two compared values appears in the error message. Upstream is inconsistent; the default is the lower
 * one.
 */
const REPORTED_BOUND: Readonly<Record<string, 'lower' | 'upper'>> = {
  'defaultRequest>min': 'upper',
  'default>max': 'upper',
}

function validateOrdering(errors: ErrorList, field: string, name: string, limit: LimitRangeItem): void {
  for (const [part, lowLabel, low, high, highLabel] of ORDERING_RULES) {
    const [lower, upper] = [getOwnProperty(limit[low], name), getOwnProperty(limit[high], name)]
    if (lower === undefined || upper === undefined) continue
    const [a, b] = [parseQuantity(lower), parseQuantity(upper)] as [Quantity, Quantity]
    if (compareQuantities(a, b) <= 0) continue
    const key = `${part}>${low === part ? high : low}`
    const reportedValue = REPORTED_BOUND[key] === 'upper' ? upper : lower
    const detail = `${lowLabel} ${formatQuantity(a)} is greater than ${highLabel} ${formatQuantity(b)}`
    errors.push(fieldInvalid(`${field}.${part}[${name}]`, toGoQuantity(reportedValue), detail))
  }
}

function validateRatio(
  errors: ErrorList,
  field: string,
  name: string,
  { maxLimitRequestRatio, min, max }: LimitRangeItem,
): void {
  const ratioText = getOwnProperty(maxLimitRequestRatio, name)
  if (ratioText === undefined) return
  const childPath = `${field}.maxLimitRequestRatio[${name}]`
  const ratio = parseQuantity(ratioText) as Quantity
  if (ratio.nano < 1_000_000_000n)
    errors.push(fieldInvalid(childPath, toGoQuantity(ratioText, 1), `ratio ${formatQuantity(ratio)} is less than 1`))
  const [lower, upper] = [
    parseQuantity(getOwnProperty(min, name) ?? ''),
    parseQuantity(getOwnProperty(max, name) ?? ''),
  ]
  if (lower === undefined || upper === undefined || lower.nano === 0n) return
  const limit = (upper.nano * 1_000_000_000n) / lower.nano
  if (ratio.nano <= limit) return
  const detail = `ratio ${formatQuantity(ratio)} is greater than max/min = ${Number(limit) / 1e9}`
  errors.push(fieldInvalid(childPath, toGoQuantity(ratioText, 1), detail))
}
