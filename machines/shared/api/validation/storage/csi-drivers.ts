/** Validation of CSIDrivers and CSINodes (pkg/apis/storage/validation). */

import type { ApiObject, storage } from '#protocol/objects'
import type { Features } from '../../versions/features.ts'
import { isEnabled } from '../../versions/features.ts'
import { validateDns1123Subdomain, validateQualifiedName } from '../common/formats.ts'
import {
  addInvalidFieldErrors,
  type ErrorList,
  fieldDuplicate,
  fieldInvalid,
  fieldNotSupported,
  fieldRequired,
  validateImmutableField,
  validateNonNegativeField,
} from '../field-errors.ts'

export function validateCsiDriverName(errors: ErrorList, field: string, name: string): void {
  if (name === '') errors.push(fieldRequired(field))
  if (name.length > MAX_DRIVER_NAME_LENGTH)
    errors.push({
      reason: 'FieldValueTooLong',
      message: `Too long: may not be more than ${MAX_DRIVER_NAME_LENGTH} bytes`,
      field,
    })
  addInvalidFieldErrors(errors, field, name, validateDns1123Subdomain(name.toLowerCase()))
}
const MAX_DRIVER_NAME_LENGTH = 63

interface CSIDriver extends ApiObject {
  readonly spec?: storage.CSIDriverSpec
}
const FS_GROUP_POLICIES = ['File', 'None', 'ReadWriteOnceWithFSType']
const VOLUME_LIFECYCLE_MODES = ['Persistent', 'Ephemeral']

/** Ports `validateCSIDriverSpec`. Defaulting has already set the required fields. */
export function validateCsiDriver(errors: ErrorList, { spec = {} }: CSIDriver): void {
  const { fsGroupPolicy, volumeLifecycleModes = [], tokenRequests = [] } = spec
  if (fsGroupPolicy !== undefined && !FS_GROUP_POLICIES.includes(fsGroupPolicy))
    errors.push(fieldNotSupported('spec.fsGroupPolicy', fsGroupPolicy, FS_GROUP_POLICIES))
  const audiences = new Set<string>()
  for (const [i, { audience = '', expirationSeconds: seconds = 600 }] of tokenRequests.entries()) {
    const childPath = `spec.tokenRequests[${i}]`
    if (audiences.has(audience)) errors.push(fieldDuplicate(`${childPath}.audience`, audience))
    else if (seconds < 600)
      errors.push(
        fieldInvalid(`${childPath}.expirationSeconds`, seconds, 'may not specify a duration less than 10 minutes'),
      )
    else if (seconds > 2 ** 32)
      errors.push(
        fieldInvalid(`${childPath}.expirationSeconds`, seconds, 'may not specify a duration larger than 2^32 seconds'),
      )
    audiences.add(audience)
  }
  for (const mode of volumeLifecycleModes)
    if (!VOLUME_LIFECYCLE_MODES.includes(mode))
      errors.push(fieldNotSupported('spec.volumeLifecycleModes', mode, VOLUME_LIFECYCLE_MODES))
}

export function validateCsiDriverUpdate(errors: ErrorList, next: CSIDriver, previous: CSIDriver): void {
  validateCsiDriver(errors, next)
  validateImmutableField(errors, 'spec.attachedRequired', next.spec?.attachRequired, previous.spec?.attachRequired)
  validateImmutableField(
    errors,
    'spec.volumeLifecycleModes',
    next.spec?.volumeLifecycleModes,
    previous.spec?.volumeLifecycleModes,
  )
}

type NodeDriver = Partial<storage.CSINodeDriver>
export interface CSINode extends ApiObject {
  readonly spec?: { readonly drivers?: readonly NodeDriver[] }
}
const MAX_NODE_ID_LENGTH = 256

/** Ports upstream's `validateCSINodeSpec`. */
export function validateCsiNode(errors: ErrorList, { spec = {} }: CSINode): void {
  const names = new Set<string>()
  for (const [i, { name = '', nodeID = '', topologyKeys, allocatable }] of (spec.drivers ?? []).entries()) {
    const childPath = `spec.drivers[${i}]`
    validateCsiDriverName(errors, `${childPath}.name`, name)
    if (nodeID === '') errors.push(fieldRequired(`${childPath}.nodeID`))
    if (nodeID.length > MAX_NODE_ID_LENGTH)
      errors.push(fieldInvalid(`${childPath}.nodeID`, nodeID, `must be ${MAX_NODE_ID_LENGTH} characters or less`))
    validateNonNegativeField(errors, `${childPath}.allocatable.count`, allocatable?.count)
    if (names.has(name)) errors.push(fieldDuplicate(`${childPath}.name`, name))
    names.add(name)
    const keys = topologyKeys ?? []
    for (const [j, key] of keys.entries()) {
      if (key === '') errors.push(fieldRequired(childPath))
      if (keys.indexOf(key) < j) errors.push(fieldDuplicate(childPath, key))
      addInvalidFieldErrors(errors, childPath, key, validateQualifiedName(key))
    }
  }
}

/** Drivers can be added and removed, but not changed. */
export function validateCsiNodeUpdate(errors: ErrorList, next: CSINode, previous: CSINode, features: Features): void {
  validateCsiNode(errors, next)
  const ignored = isEnabled(features, 'MutableCSINodeAllocatableCount') ? { allocatable: null } : {}
  for (const old of previous.spec?.drivers ?? [])
    for (const driver of (next.spec?.drivers ?? []).filter(({ name }) => name === old.name))
      validateImmutableField(
        errors,
        isEnabled(features, 'CorrectValidationPaths') ? 'spec.drivers' : 'CSINodeDriver',
        { ...driver, ...ignored },
        { ...old, ...ignored },
        'storage.CSINodeDriver',
      )
}
