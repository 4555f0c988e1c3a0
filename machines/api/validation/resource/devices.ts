/**
 * Validation of the objects of dynamic resource allocation (pkg/apis/resource/validation). Devices are not simulated,
 * so their attributes, CEL selectors and allocation results are stored unchecked.
 */
import type { resource } from '#protocol/objects'
import { validateDns1123Label, validateDns1123Subdomain } from '../common/formats.ts'
import {
  addInvalidFieldErrors,
  type ErrorList,
  fieldDuplicate,
  fieldInvalid,
  fieldNotSupported,
  fieldRequired,
  validateImmutableField,
  validateRequiredFields,
} from '../field-errors.ts'
import type { ResourceValidators } from '../resource-validators.ts'
import { validateCsiDriverName } from '../storage/csi-drivers.ts'

export const DEVICE_VALIDATORS: Readonly<Record<string, ResourceValidators>> = {
  'deviceclasses.resource.k8s.io': {
    create: (errors, { spec }: resource.DeviceClass) => validateSelectors(errors, 'spec', spec.selectors),
  },
  'resourceclaims.resource.k8s.io': {
    create: (errors, { spec }: resource.ResourceClaim) => validateClaimSpec(errors, 'spec', spec),
    update: (errors, next: resource.ResourceClaim, previous: resource.ResourceClaim) =>
      validateImmutableField(errors, 'spec', next.spec, previous.spec, 'resource.ResourceClaimSpec'),
    status: () => undefined,
  },
  'resourceclaimtemplates.resource.k8s.io': {
    create: (errors, { spec }: resource.ResourceClaimTemplate) => validateClaimSpec(errors, 'spec.spec', spec.spec),
    update: (errors, next: resource.ResourceClaimTemplate, previous: resource.ResourceClaimTemplate) =>
      validateImmutableField(errors, 'spec', next.spec, previous.spec, 'resource.ResourceClaimTemplateSpec'),
  },
  'resourceslices.resource.k8s.io': { create: validateResourceSlice, update: validateResourceSliceUpdate },
}

function validateSelectors(errors: ErrorList, field: string, selectors: readonly resource.DeviceSelector[] = []): void {
  for (const [i, { cel }] of selectors.entries())
    if (cel === undefined) errors.push(fieldRequired(`${field}.selectors[${i}].cel`))
}

/** Validates each item of a list whose items have unique names that are DNS labels. */
function validateNamedItems<Item extends { readonly name: string }>(
  errors: ErrorList,
  field: string,
  items: readonly Item[] | null | undefined,
  validateItem?: (errors: ErrorList, field: string, item: Item) => void,
): void {
  const names = items?.map(({ name }) => name) ?? []
  for (const [i, item] of items?.entries() ?? []) {
    addInvalidFieldErrors(errors, `${field}[${i}].name`, item.name, validateDns1123Label(item.name))
    validateItem?.(errors, `${field}[${i}]`, item)
  }
  for (const [i, name] of names.entries())
    if (names.indexOf(name) < i) errors.push(fieldDuplicate(`${field}[${i}].name`, name))
}

const validateClaimSpec = (errors: ErrorList, field: string, { devices }: resource.ResourceClaimSpec): void =>
  validateNamedItems(errors, `${field}.devices.requests`, devices?.requests, validateDeviceRequest)

function validateDeviceRequest(errors: ErrorList, field: string, request: resource.DeviceRequest): void {
  const { exactly, firstAvailable } = request
  const rule = 'exactly one of `exactly` or `firstAvailable` is required'
  if (exactly !== undefined && firstAvailable !== undefined)
    errors.push(fieldInvalid(field, null, `${rule}, but multiple fields are set`))
  else if (exactly !== undefined) validateExactRequest(errors, `${field}.exactly`, exactly)
  else if (firstAvailable === undefined) errors.push(fieldRequired(field, rule))
  else validateNamedItems(errors, `${field}.firstAvailable`, firstAvailable, validateExactRequest)
}

function validateExactRequest(errors: ErrorList, field: string, request: resource.ExactDeviceRequest): void {
  const { deviceClassName: name, allocationMode, count = 0 } = request
  if (name === '') errors.push(fieldRequired(`${field}.deviceClassName`))
  else addInvalidFieldErrors(errors, `${field}.deviceClassName`, name, validateDns1123Subdomain(name))
  validateSelectors(errors, field, request.selectors)
  if (allocationMode !== 'All' && allocationMode !== 'ExactCount')
    errors.push(fieldNotSupported(`${field}.allocationMode`, allocationMode, ['All', 'ExactCount']))
  else if (allocationMode === 'All' && count !== 0)
    errors.push(fieldInvalid(`${field}.count`, count, "must not be specified when allocationMode is 'All'"))
  else if (allocationMode === 'ExactCount' && count <= 0)
    errors.push(fieldInvalid(`${field}.count`, count, 'must be greater than zero'))
}

function validateResourceSlice(errors: ErrorList, { spec }: resource.ResourceSlice): void {
  validateCsiDriverName(errors, 'spec.driver', spec.driver)
  validateRequiredFields(errors, 'spec.pool', spec.pool, ['name'])
  const { resourceSliceCount } = spec.pool
  if (resourceSliceCount <= 0)
    errors.push(fieldInvalid('spec.pool.resourceSliceCount', resourceSliceCount, 'must be greater than zero'))
  const selections = [spec.nodeName, spec.nodeSelector, spec.allNodes, spec.perDeviceNodeSelection].filter(Boolean)
  const rule = 'exactly one of `nodeName`, `nodeSelector`, `allNodes`, `perDeviceNodeSelection` is required'
  if (selections.length === 0) errors.push(fieldRequired('spec', rule))
  if (selections.length > 1) errors.push(fieldInvalid('spec', null, `${rule}, but multiple fields are set`))
  validateNamedItems(errors, 'spec.devices', spec.devices)
}

function validateResourceSliceUpdate(
  errors: ErrorList,
  next: resource.ResourceSlice,
  previous: resource.ResourceSlice,
): void {
  validateResourceSlice(errors, next)
  validateImmutableField(errors, 'spec.pool.name', next.spec.pool.name, previous.spec.pool.name)
  validateImmutableField(errors, 'spec.driver', next.spec.driver, previous.spec.driver)
  validateImmutableField(errors, 'spec.nodeName', next.spec.nodeName, previous.spec.nodeName)
}
