/** Validation of ObjectMeta on create and update (apimachinery/pkg/api/validation/objectmeta.go). */

import type { ApiObject, ObjectMeta } from '#protocol/objects'
import type { Features } from '../../versions/features.ts'
import { isEnabled } from '../../versions/features.ts'
import {
  addInvalidFieldErrors,
  type ErrorList,
  FIELD_IMMUTABLE_MESSAGE,
  fieldForbidden,
  fieldInvalid,
  fieldRequired,
  validateNonNegativeField,
} from '../field-errors.ts'
import {
  formatGoStringSlice,
  toGoOwnerReference,
  toGoOwnerReferences,
  toGoStringSlice,
  toGoTimeLiteral,
} from '../go-values.ts'
import { validateDns1035Label, validateDns1123Label, validateQualifiedName } from './formats.ts'
import { validateAnnotations, validateLabels } from './labels.ts'

/** Returns the format errors of an object name. The trailing dash of a `generateName` is masked before the call. */
export type NameValidator = (name: string) => readonly string[]

export interface ObjectMetaValidationOptions {
  readonly namespaced: boolean
  readonly name: NameValidator
  /** Whether a finalizer without a domain must be a standard one, as built-in core kinds require. */
  readonly standardFinalizers: boolean
}

/**
 * Ports `ValidateObjectMeta`.
 *
 * @param previous The stored metadata, on update. Unchanged labels, annotations and owner references are not
 *   revalidated.
 */
export function validateObjectMeta(
  errors: ErrorList,
  metadata: ObjectMeta,
  { namespaced, name, standardFinalizers }: ObjectMetaValidationOptions,
  previous?: ObjectMeta,
): void {
  if (metadata === previous) return
  const { generateName } = metadata
  if (generateName)
    addInvalidFieldErrors(errors, 'metadata.generateName', generateName, name(maskTrailingDash(generateName)))
  if (!metadata.name) errors.push(fieldRequired('metadata.name', 'name or generateName is required'))
  else addInvalidFieldErrors(errors, 'metadata.name', metadata.name, name(metadata.name))
  validateNamespace(errors, metadata.namespace ?? '', namespaced)
  validateNonNegativeField(errors, 'metadata.generation', metadata.generation)
  validateChangedFields(errors, metadata, previous)
  validateFinalizers(errors, metadata.finalizers ?? [])
  if (standardFinalizers) validateStandardFinalizers(errors, 'metadata.finalizers', metadata.finalizers)
}

function validateChangedFields(errors: ErrorList, metadata: ObjectMeta, previous: ObjectMeta | undefined): void {
  const { labels, annotations, ownerReferences } = metadata
  if (labels !== previous?.labels) validateLabels(errors, 'metadata.labels', labels)
  if (annotations !== previous?.annotations) validateAnnotations(errors, 'metadata.annotations', annotations)
  if (ownerReferences !== previous?.ownerReferences) validateOwnerReferences(errors, metadata)
}

/** A `generateName` may end in a dash, because a suffix will be appended. */
const maskTrailingDash = (generateName: string): string =>
  generateName.length > 1 && generateName.endsWith('-') ? `${generateName.slice(0, -2)}a` : generateName

function validateNamespace(errors: ErrorList, namespace: string, namespaced: boolean): void {
  if (!namespaced) {
    if (namespace !== '') errors.push(fieldForbidden('metadata.namespace', 'not allowed on this type'))
  } else if (namespace === '') errors.push(fieldRequired('metadata.namespace'))
  else addInvalidFieldErrors(errors, 'metadata.namespace', namespace, validateDns1123Label(namespace))
}

function validateOwnerReferences(errors: ErrorList, { ownerReferences }: ObjectMeta): void {
  const field = 'metadata.ownerReferences'
  let controller = ''
  for (const owner of ownerReferences ?? []) {
    const { apiVersion = '', kind = '', name = '', uid = '' } = owner
    if (apiVersion === '' || apiVersion.indexOf('/') !== apiVersion.lastIndexOf('/')) {
      errors.push(fieldInvalid(`${field}.apiVersion`, apiVersion, 'version must not be empty'))
    }
    if (kind === '') errors.push(fieldInvalid(`${field}.kind`, kind, 'kind must not be empty'))
    if (name === '') errors.push(fieldInvalid(`${field}.name`, name, 'name must not be empty'))
    if (uid === '') errors.push(fieldInvalid(`${field}.uid`, uid, 'uid must not be empty'))
    if (apiVersion === 'v1' && kind === 'Event') {
      errors.push(fieldInvalid(field, toGoOwnerReference(owner), '/v1, Kind=Event is disallowed from being an owner'))
    }
  }
  for (const { controller: isController, kind, name } of ownerReferences ?? []) {
    if (isController !== true) continue
    const current = `${kind}/${name}`
    if (controller !== '') {
      const detail = `Only one reference can have Controller set to true. Found "true" in references for ${controller} and ${current}`
      errors.push(fieldInvalid(field, toGoOwnerReferences(ownerReferences ?? []), detail))
    } else controller = current
  }
}

function validateFinalizers(errors: ErrorList, finalizers: readonly string[]): void {
  for (const finalizer of finalizers)
    addInvalidFieldErrors(errors, 'metadata.finalizers', finalizer, validateQualifiedName(finalizer))
  if (finalizers.includes('orphan') && finalizers.includes('foregroundDeletion')) {
    const detail = 'finalizer orphan and foregroundDeletion cannot be both set'
    errors.push(fieldInvalid('metadata.finalizers', toGoStringSlice(finalizers), detail))
  }
}

const STANDARD_FINALIZERS: readonly string[] = ['kubernetes', 'orphan', 'foregroundDeletion']
const NON_STANDARD_FINALIZER_MESSAGE = 'name is neither a standard finalizer name nor is it fully qualified'
function validateStandardFinalizers(errors: ErrorList, field: string, finalizers: readonly string[] | undefined): void {
  for (const [i, finalizer] of (finalizers ?? []).entries()) {
    if (!finalizer.includes('/') && !STANDARD_FINALIZERS.includes(finalizer))
      errors.push(fieldInvalid(`${field}[${i}]`, finalizer, NON_STANDARD_FINALIZER_MESSAGE))
  }
}
export function validateNamespaceFinalizers(errors: ErrorList, finalizers: readonly string[] | undefined): void {
  for (const finalizer of finalizers ?? []) {
    addInvalidFieldErrors(errors, 'spec.finalizers', finalizer, validateQualifiedName(finalizer))
    if (!finalizer.includes('/') && !STANDARD_FINALIZERS.includes(finalizer))
      errors.push(fieldInvalid('spec.finalizers', finalizer, NON_STANDARD_FINALIZER_MESSAGE))
  }
}

export function validateObjectMetaUpdate(
  errors: ErrorList,
  next: ApiObject,
  previous: ApiObject,
  standardFinalizers: boolean,
): void {
  const newMeta = next.metadata
  const oldMeta = previous.metadata
  if (newMeta === oldMeta && newMeta.resourceVersion) return
  if (oldMeta.deletionTimestamp !== undefined) validateNoNewFinalizers(errors, newMeta, oldMeta)
  if (!newMeta.resourceVersion) {
    errors.push(
      fieldInvalid('metadata.resourceVersion', newMeta.resourceVersion ?? '', 'must be specified for an update'),
    )
  }
  if ((newMeta.generation ?? 0) < (oldMeta.generation ?? 0)) {
    errors.push(fieldInvalid('metadata.generation', newMeta.generation ?? 0, 'must not be decremented'))
  }
  for (const field of ['name', 'namespace', 'uid'] as const) {
    if (newMeta[field] !== oldMeta[field])
      errors.push(fieldInvalid(`metadata.${field}`, newMeta[field] ?? '', FIELD_IMMUTABLE_MESSAGE))
  }
  for (const field of ['creationTimestamp', 'deletionTimestamp'] as const) {
    if ((newMeta[field] ?? null) !== (oldMeta[field] ?? null)) {
      errors.push(
        fieldInvalid(
          `metadata.${field}`,
          toGoTimeLiteral(newMeta[field] as string | undefined),
          FIELD_IMMUTABLE_MESSAGE,
        ),
      )
    }
  }
  if (newMeta.deletionGracePeriodSeconds !== oldMeta.deletionGracePeriodSeconds) {
    errors.push(
      fieldInvalid('metadata.deletionGracePeriodSeconds', newMeta.deletionGracePeriodSeconds, FIELD_IMMUTABLE_MESSAGE),
    )
  }
  validateChangedFields(errors, newMeta, oldMeta)
  if (standardFinalizers) validateStandardFinalizers(errors, 'metadata.finalizers', newMeta.finalizers)
}

function validateNoNewFinalizers(errors: ErrorList, newMeta: ObjectMeta, oldMeta: ObjectMeta): void {
  const added = (newMeta.finalizers ?? []).filter((finalizer) => !oldMeta.finalizers?.includes(finalizer))
  if (added.length === 0) return
  const detail = `no new finalizers can be added if the object is being deleted, found new finalizers ${formatGoStringSlice([...added].sort())}`
  errors.push(fieldForbidden('metadata.finalizers', detail))
}

/** The template of a claim may have only labels and annotations (`ValidateTemplateObjectMeta`). */
export function validateTemplateMetadata(errors: ErrorList, field: string, metadata: Partial<ObjectMeta> = {}): void {
  const { labels, annotations, ...others } = metadata
  validateAnnotations(errors, `${field}.annotations`, annotations)
  validateLabels(errors, `${field}.labels`, labels)
  // Upstream derives these paths from the Go names of the fields.
  for (const [name, value] of Object.entries(others))
    if (value !== null) errors.push(fieldForbidden(`${field}.${name === 'uid' ? 'uID' : name}`, 'cannot be set'))
}

export const getServiceNameValidator = (features: Features): NameValidator =>
  isEnabled(features, 'RelaxedServiceNameValidation') ? validateDns1123Label : validateDns1035Label
