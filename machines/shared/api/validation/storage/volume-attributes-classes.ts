/** Validation of VolumeAttributesClasses (pkg/apis/storage/validation). */

import { deepEqual } from '#base/collections/equality'
import type { storage } from '#protocol/objects'
import { validateLabelName } from '../common/labels.ts'
import { type ErrorList, fieldForbidden, fieldInvalid, fieldRequired } from '../field-errors.ts'

export function validateVolumeAttributesClass(
  errors: ErrorList,
  { driverName, parameters }: storage.VolumeAttributesClass,
): void {
  if (driverName === '') errors.push(fieldRequired('driverName'))
  else validateLabelName(errors, 'driverName', driverName.toLowerCase())
  if (parameters === undefined) errors.push(fieldRequired('parameters', 'must contain at least one key/value pair'))
  else if (Object.hasOwn(parameters, '')) errors.push(fieldInvalid('parameters', '', 'field can not be empty.'))
}

export function validateVolumeAttributesClassUpdate(
  errors: ErrorList,
  next: storage.VolumeAttributesClass,
  previous: storage.VolumeAttributesClass,
): void {
  validateVolumeAttributesClass(errors, next)
  for (const field of ['driverName', 'parameters'] as const)
    if (!deepEqual(next[field], previous[field]))
      errors.push(fieldForbidden(field, `updates to ${field} are forbidden.`))
}
