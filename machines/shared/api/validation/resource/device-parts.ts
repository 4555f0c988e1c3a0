/** The parts that the kinds of resource.k8s.io share (pkg/apis/resource/validation). */

import type { resource } from '#protocol/objects'
import { getKubernetesCelEnvironment } from '../../cel/kubernetes.ts'
import { getJsonKind } from '../../schema/unmarshal-error.ts'
import { type Features, isEnabled } from '../../versions/features.ts'
import { validateCIdentifier, validateDns1123Label, validateDns1123Subdomain } from '../common/formats.ts'
import type { ErrorList } from '../field-errors.ts'
import {
  addInvalidFieldErrors,
  fieldDuplicate,
  fieldInvalid,
  fieldRequired,
  fieldTooLong,
  fieldTooMany,
} from '../field-errors.ts'
import { validateCsiDriverName } from '../storage/csi-drivers.ts'

type DeviceSelector = resource.DeviceSelector
type DeviceConfiguration = resource.DeviceClassConfiguration

const MAX_ITEMS = 32

/**
 * Ports `validateSlice` and `validateSet`. The items of a list that is too long are not checked.
 *
 * @param options.key The field that must be unique, or `''` for the items themselves.
 */
export function validateBoundedList<T>(
  errors: ErrorList,
  field: string,
  items: readonly T[] | null | undefined,
  validate: (field: string, item: T) => void,
  { max = MAX_ITEMS, key }: { readonly max?: number; readonly key?: (keyof T & string) | '' } = {},
): void {
  const list = items ?? []
  if (list.length > max) return void errors.push(fieldTooMany(field, list.length, max))
  for (const [i, item] of list.entries()) validate(`${field}[${i}]`, item)
  if (key === undefined) return
  const keys = list.map((item) => (key === '' ? item : item[key]))
  for (const [i, value] of keys.entries())
    if (keys.indexOf(value) < i) errors.push(fieldDuplicate(`${field}[${i}]${key && `.${key}`}`, value))
}

export const validateLabelFormat = (errors: ErrorList, field: string, name = ''): void =>
  addInvalidFieldErrors(errors, field, name, validateDns1123Label(name))

export function validatePoolName(errors: ErrorList, field: string, name = ''): void {
  if (name === '') return void errors.push(fieldRequired(field))
  if (name.length > 253) errors.push(fieldTooLong(field, 253))
  for (const part of name.split('/')) addInvalidFieldErrors(errors, field, part, validateDns1123Subdomain(part))
}

/** The name of an attribute or a capacity: a C identifier, optionally after a driver's name and a slash. */
export function validateAttributeName(errors: ErrorList, field: string, name: string): void {
  const parts = name.split('/')
  if (name === '') errors.push(fieldRequired(field, 'name required'))
  if (name === '' || parts.length > 2) return
  const [identifier = '', domain] = parts.toReversed()
  if (domain !== undefined) validateCsiDriverName(errors, field, domain)
  if (identifier.length > 32) errors.push(fieldTooLong(field, 32))
  addInvalidFieldErrors(errors, field, identifier, validateCIdentifier(identifier))
}

const MAX_TEXT_BYTES = 10 * 1_024
const DEVICE_TYPE = {
  driver: 'string',
  attributes: 'map<string, map<string, dyn>>',
  capacity: 'map<string, map<string, dyn>>',
}

/** Selectors are compiled, but never evaluated. */
export function validateDeviceSelectors(
  errors: ErrorList,
  field: string,
  selectors: readonly DeviceSelector[] | undefined,
  features: Features,
): void {
  const isShareable = isEnabled(features, 'DRAConsumableCapacity')
  const device = isShareable ? { ...DEVICE_TYPE, allowMultipleAllocations: 'bool' } : DEVICE_TYPE
  validateBoundedList(errors, field, selectors, (path, { cel }) => {
    if (cel === undefined) return void errors.push(fieldRequired(`${path}.cel`))
    const { expression = '' } = cel
    const expressionPath = `${path}.cel.expression`
    if (expression.length > MAX_TEXT_BYTES) return void errors.push(fieldTooLong(expressionPath, MAX_TEXT_BYTES))
    const program = getKubernetesCelEnvironment(features).withVariables({ device }).compile(expression)
    if ('problem' in program)
      errors.push(fieldInvalid(expressionPath, expression, `compilation failed: ${program.problem}`))
    else if (program.type !== 'bool' && program.type !== 'dyn')
      errors.push(
        fieldInvalid(expressionPath, expression, `must evaluate to bool or the unknown type, not ${program.type}`),
      )
  })
}

export function validateDeviceConfiguration(errors: ErrorList, field: string, { opaque }: DeviceConfiguration): void {
  if (opaque === undefined) return void errors.push(fieldRequired(`${field}.opaque`))
  validateCsiDriverName(errors, `${field}.opaque.driver`, opaque.driver ?? '')
  validateRawObject(errors, `${field}.opaque.parameters`, opaque.parameters)
}

export function validateRawObject(errors: ErrorList, field: string, value: unknown): void {
  if (value === undefined || value === null) errors.push(fieldRequired(field))
  else if (JSON.stringify(value).length > MAX_TEXT_BYTES) errors.push(fieldTooLong(field, MAX_TEXT_BYTES))
  else if (getJsonKind(value) !== 'object')
    errors.push(fieldInvalid(field, '<value omitted>', 'must be a valid JSON object'))
}
