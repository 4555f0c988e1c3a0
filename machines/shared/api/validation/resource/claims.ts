/** Validation of the specs of ResourceClaims and ResourceClaimTemplates (pkg/apis/resource/validation). */

import type { ObjectMeta, resource } from '#protocol/objects'
import type { Features } from '../../versions/features.ts'
import { validateDns1123Subdomain, validateLabelValue } from '../common/formats.ts'
import { validateLabelName } from '../common/labels.ts'
import { validateTemplateMetadata } from '../common/metadata.ts'
import type { ErrorList } from '../field-errors.ts'
import {
  addInvalidFieldErrors,
  fieldInvalid,
  fieldRequired,
  validateImmutableField,
  validateNested,
  validateOptionalEnum,
  validateRequiredEnum,
} from '../field-errors.ts'
import {
  validateAttributeName,
  validateBoundedList,
  validateDeviceConfiguration,
  validateDeviceSelectors,
  validateLabelFormat,
} from './device-parts.ts'

type DeviceRequirements = Partial<resource.ExactDeviceRequest>
type DeviceRequest = Partial<resource.DeviceRequest>
export interface ResourceClaimSpec {
  readonly devices?: resource.DeviceClaim
}
interface ResourceClaim {
  readonly spec?: ResourceClaimSpec
}
interface ResourceClaimTemplate {
  readonly spec?: ResourceClaim & { readonly metadata?: ObjectMeta }
}

export function validateResourceClaim(errors: ErrorList, { spec = {} }: ResourceClaim, features: Features): void {
  const { requests, constraints, config } = spec.devices ?? {}
  validateBoundedList(
    errors,
    'spec.devices.requests',
    requests,
    (field, request) => validateRequest(errors, field, request, features),
    { key: 'name' },
  )
  validateBoundedList(errors, 'spec.devices.constraints', constraints, (field, constraint) => {
    validateRequestReferences(errors, `${field}.requests`, constraint.requests, spec)
    const kind =
      constraint.matchAttribute === undefined && constraint.distinctAttribute !== undefined
        ? 'distinctAttribute'
        : 'matchAttribute'
    const name = constraint[kind]
    if (name === undefined) return void errors.push(fieldRequired(`${field}.${kind}`))
    validateAttributeName(errors, `${field}.${kind}`, name)
    if (name !== '' && !name.includes('/')) errors.push(fieldInvalid(`${field}.${kind}`, name, 'must include a domain'))
  })
  validateBoundedList(errors, 'spec.devices.config', config, (field, entry) => {
    validateRequestReferences(errors, `${field}.requests`, entry.requests, spec)
    validateDeviceConfiguration(errors, field, entry)
  })
}

export function validateResourceClaimUpdate(
  errors: ErrorList,
  next: ResourceClaim,
  previous: ResourceClaim,
  features: Features,
): void {
  validateResourceClaim(errors, next, features)
  validateImmutableField(errors, 'spec', next.spec, previous.spec, 'resource.ResourceClaimSpec')
}

export function validateResourceClaimTemplate(
  errors: ErrorList,
  { spec = {} }: ResourceClaimTemplate,
  features: Features,
): void {
  validateTemplateMetadata(errors, 'spec.metadata', spec.metadata)
  validateNested(errors, 'spec', (causes) => validateResourceClaim(causes, spec, features))
}

export function validateResourceClaimTemplateUpdate(
  errors: ErrorList,
  next: ResourceClaimTemplate,
  previous: ResourceClaimTemplate,
  features: Features,
): void {
  validateResourceClaimTemplate(errors, next, features)
  validateImmutableField(errors, 'spec', next.spec, previous.spec, 'resource.ResourceClaimTemplateSpec')
}

const EXACTLY_ONE_MESSAGE = 'exactly one of `exactly` or `firstAvailable` is required'

function validateRequest(
  errors: ErrorList,
  field: string,
  { name, exactly, firstAvailable }: DeviceRequest,
  features: Features,
): void {
  validateLabelFormat(errors, `${field}.name`, name)
  if (!exactly && !firstAvailable) errors.push(fieldRequired(field, EXACTLY_ONE_MESSAGE))
  if (exactly && firstAvailable)
    errors.push(fieldInvalid(field, undefined, `${EXACTLY_ONE_MESSAGE}, but multiple fields are set`))
  const validateSubrequest = (path: string, subrequest: DeviceRequirements & { readonly name?: string }): void => {
    validateLabelFormat(errors, `${path}.name`, subrequest.name)
    validateRequirements(errors, path, subrequest, features)
  }
  validateBoundedList(errors, `${field}.firstAvailable`, firstAvailable, validateSubrequest, { max: 8, key: 'name' })
  if (exactly) validateRequirements(errors, `${field}.exactly`, exactly, features)
}

function validateRequirements(errors: ErrorList, field: string, request: DeviceRequirements, features: Features): void {
  const { deviceClassName: className, allocationMode: mode, count = 0 } = request
  if (className)
    addInvalidFieldErrors(errors, `${field}.deviceClassName`, className, validateDns1123Subdomain(className))
  else errors.push(fieldRequired(`${field}.deviceClassName`))
  validateDeviceSelectors(errors, `${field}.selectors`, request.selectors, features)
  validateOptionalEnum(errors, `${field}.allocationMode`, mode, ['All', 'ExactCount'])
  if (mode === 'All' && count !== 0)
    errors.push(fieldInvalid(`${field}.count`, count, "must not be specified when allocationMode is 'All'"))
  if (mode === 'ExactCount' && count <= 0)
    errors.push(fieldInvalid(`${field}.count`, count, 'must be greater than zero'))
  for (const [i, { key, operator, value = '', effect }] of (request.tolerations ?? []).entries()) {
    const childPath = `${field}.tolerations[${i}]`
    if (key) validateLabelName(errors, `${childPath}.key`, key)
    validateRequiredEnum(errors, `${childPath}.operator`, operator, ['Equal', 'Exists'])
    if (operator === 'Equal') addInvalidFieldErrors(errors, `${childPath}.value`, value, validateLabelValue(value))
    if (operator === 'Exists' && value !== '')
      errors.push(fieldInvalid(`${childPath}.value`, value, 'must be empty for operator `Exists`'))
    validateOptionalEnum(errors, `${childPath}.effect`, effect, ['NoExecute', 'NoSchedule'])
  }
}

export const validateRequestReferences = (
  errors: ErrorList,
  field: string,
  names: readonly string[] | undefined,
  spec: ResourceClaimSpec,
): void =>
  validateBoundedList(errors, field, names, (path, name) => validateRequestReference(errors, path, name, spec), {
    key: '',
  })

/** A reference has the form `request` or `request/subrequest`. */
export function validateRequestReference(
  errors: ErrorList,
  field: string,
  name: string,
  { devices }: ResourceClaimSpec,
): void {
  const [parent, child, ...rest] = name.split('/')
  for (const part of rest.length > 0 ? [] : name.split('/')) validateLabelFormat(errors, field, part)
  const request = devices?.requests?.findLast((each) => (each.name ?? '') === parent)
  const exists =
    child === undefined ? request !== undefined : request?.firstAvailable?.some((each) => each.name === child)
  if (exists && rest.length === 0) return
  const detail = "must be the name of a request in the claim or the name of a request and a subrequest separated by '/'"
  errors.push(fieldInvalid(field, name, detail))
}
