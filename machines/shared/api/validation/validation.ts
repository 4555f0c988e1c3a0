/**
 * Validates objects, producing the causes of a 422 response. As upstream, built-in resources have hand-written
 * validators and custom resources use their structural schema. For a resource without validators, only metadata is
 * checked.
 */
import { deepEqual } from '#base/collections/equality'
import type { ApiObject } from '#protocol/objects'
import type { ResourceInfo } from '../schema/schema.ts'
import { validatePathSegmentName } from './common/formats.ts'
import { validateObjectMeta, validateObjectMetaUpdate } from './common/metadata.ts'
import {
  validateCustomResource,
  validateCustomResourceStatus,
  validateScaleFields,
  validateTypeMeta,
} from './custom-resources/validate.ts'
import type { ErrorList, FieldError } from './field-errors.ts'
import { getNameValidator, getResourceValidators, revalidatesMetadata } from './rules.ts'

export type { FieldError }

/** Returns all validation errors of a new object, in the order in which the API server reports them. */
export function validateObjectCreate(resource: ResourceInfo, object: ApiObject): readonly FieldError[] {
  const errors: ErrorList = []
  const validators = getResourceValidators(resource)
  if (resource.custom === true) validateTypeMeta(errors, resource.kind, object)
  if (errors.length > 0) return errors
  if (validators.skipsMetadata !== true) validateNewMetadata(errors, resource, object)
  if (resource.custom === true) validateCustomResource(errors, resource.schema, object)
  else validators.create?.(errors, object as never, resource.features)
  if (resource.scale !== undefined) validateScaleFields(errors, resource.scale, object)
  if (validators.skipsMetadata === true && errors.length === 0) validateCommonMetadata(errors, resource, object)
  return errors
}

function validateNewMetadata(errors: ErrorList, resource: ResourceInfo, { metadata }: ApiObject): void {
  validateObjectMeta(errors, metadata, {
    namespaced: resource.namespaced,
    name: getNameValidator(resource, getResourceValidators(resource)),
    standardFinalizers: usesCoreMetadataRules(resource),
  })
}

/** `rest.BeforeCreate` validates the metadata of every object, even if the resource's validators skip it. */
function validateCommonMetadata(errors: ErrorList, { namespaced }: ResourceInfo, { metadata }: ApiObject): void {
  validateObjectMeta(errors, metadata, { namespaced, name: validatePathSegmentName, standardFinalizers: false })
}

/**
 * Returns all validation errors of an update, using the subresource's validator if it has one.
 * Metadata is validated generically and again for the resource, so a cause can appear twice.
 */
export function validateObjectUpdate(
  resource: ResourceInfo,
  next: ApiObject,
  previous: ApiObject,
  subresource?: string,
): readonly FieldError[] {
  const errors: ErrorList = []
  const validators = getResourceValidators(resource)
  const { namespaced, custom } = resource
  if (custom === true) validateTypeMeta(errors, resource.kind, next)
  if (errors.length > 0) return errors
  validateObjectMeta(
    errors,
    next.metadata,
    { namespaced, name: validatePathSegmentName, standardFinalizers: false },
    previous.metadata,
  )
  validateObjectMetaUpdate(errors, next, previous, false)
  if (validators.skipsMetadata !== true)
    validateObjectMetaUpdate(errors, next, previous, usesCoreMetadataRules(resource))
  if (custom === true) {
    const validate = subresource === 'status' ? validateCustomResourceStatus : validateCustomResource
    validate(errors, resource.schema, next, previous)
    if (resource.scale !== undefined) validateScaleFields(errors, resource.scale, next)
  } else if (
    subresource === 'status' ||
    subresource === 'ephemeralcontainers' ||
    subresource === 'approval' ||
    subresource === 'resize'
  )
    validators[subresource]?.(errors, next as never, previous as never, resource.features)
  else {
    if (revalidatesMetadata(resource)) validateNewMetadata(errors, resource, next)
    errors.push(...findNewErrors(resource, next, previous))
  }
  return errors
}

/**
 * Validates an update, except for what the stored object has wrong already. Upstream ratchets each rule that it
 * tightens, so that controllers can still update an object from a dump or from an earlier release.
 */
function findNewErrors(resource: ResourceInfo, next: ApiObject, previous: ApiObject): readonly FieldError[] {
  const { create, update } = getResourceValidators(resource)
  const errors: ErrorList = []
  if (update === undefined) create?.(errors, next as never, resource.features)
  else update(errors, next as never, previous as never, resource.features)
  if (errors.length === 0) return errors
  const existing: ErrorList = []
  create?.(existing, previous as never, resource.features)
  return errors.filter((error) => !existing.some((other) => deepEqual(other, error)))
}

/** The core API's metadata rules apply to all built-in resources except those of a few newer groups. */
const usesCoreMetadataRules = ({ custom, group }: ResourceInfo): boolean =>
  custom !== true && !GENERIC_METADATA_GROUPS.has(group)
const GENERIC_METADATA_GROUPS: ReadonlySet<string> = new Set([
  'coordination.k8s.io',
  'node.k8s.io',
  'policy',
  'admissionregistration.k8s.io',
  'apiextensions.k8s.io',
  'apiregistration.k8s.io',
])

/**
 * Formats the message of `errors.NewInvalid`: `Deployment.apps "web" is invalid: spec.replicas: Invalid value: …`.
 * Multiple causes are listed in brackets.
 */
export function formatInvalidObjectMessage(
  kind: string,
  group: string,
  name: string,
  causes: readonly { readonly message: string; readonly field?: string }[],
): string {
  const messages = [
    ...new Set(
      causes.map(({ field, message }) => `${field === undefined || field === '' ? '<nil>' : field}: ${message}`),
    ),
  ]
  const details = messages.length === 1 ? messages[0] : `[${messages.join(', ')}]`
  return `${group === '' ? kind : `${kind}.${group}`} ${JSON.stringify(name)} is invalid: ${details}`
}
