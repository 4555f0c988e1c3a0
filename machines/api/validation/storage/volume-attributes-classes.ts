/** Validation of VolumeAttributesClasses (pkg/apis/storage/validation). */
import { deepEqual } from '#base/collections/equality'
import type { storage } from '#protocol/objects'
import { type ErrorList, fieldForbidden, fieldRequired } from '../field-errors.ts'
import { validateCsiDriverName } from './csi-drivers.ts'

export function validateVolumeAttributesClass(
  errors: ErrorList,
  { driverName, parameters }: storage.VolumeAttributesClass,
): void {
  if (driverName === '') errors.push(fieldRequired('driverName'))
  else validateCsiDriverName(errors, 'driverName', driverName)
  if (parameters === undefined) errors.push(fieldRequired('parameters', 'must contain at least one key/value pair'))
}

export function validateVolumeAttributesClassUpdate(
  errors: ErrorList,
  next: storage.VolumeAttributesClass,
  previous: storage.VolumeAttributesClass,
): void {
  for (const field of ['driverName', 'parameters'] as const)
    if (!deepEqual(next[field], previous[field]))
      errors.push(fieldForbidden(field, `updates to ${field} are forbidden.`))
}
