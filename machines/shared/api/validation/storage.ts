/** Rules for the storage fields that the scheduler reads (pkg/apis/core/validation, pkg/apis/storage/validation). */

import type { core, storage } from '#protocol/objects'
import type { Features } from '../versions/features.ts'
import { validateDns1123Subdomain } from './common/formats.ts'
import { validateLabelName, validateLabelSelector } from './common/labels.ts'
import { checkNodeSelector } from './core/pod/affinity.ts'
import { validateResourceQuantityValue } from './core/resources.ts'
import {
  addInvalidFieldErrors,
  type ErrorList,
  fieldDuplicate,
  fieldRequired,
  validateImmutableField,
} from './field-errors.ts'

export function validateVolumeNodeAffinity(
  errors: ErrorList,
  affinity: core.VolumeNodeAffinity,
  features: Features,
): void {
  const field = 'spec.nodeAffinity.required'
  if (affinity.required === undefined) errors.push(fieldRequired(field, 'must specify required node constraints'))
  else checkNodeSelector(errors, field, affinity.required, features)
}

export function validateAllowedTopologies(errors: ErrorList, terms: readonly core.TopologySelectorTerm[]): void {
  // Upstream compares each term with a preallocated list, so an empty term is always a duplicate.
  const seen = new Set([''])
  for (const [i, { matchLabelExpressions: expressions = [] }] of terms.entries()) {
    const field = `allowedTopologies[${i}].matchLabelExpressions`
    for (const [j, { key, values }] of expressions.entries()) {
      if (!values?.length) errors.push(fieldRequired(`${field}[${j}].values`))
      for (const [k, value] of (values ?? []).entries())
        if (values.indexOf(value) < k) errors.push(fieldDuplicate(`${field}[${j}].values[${k}]`, value))
      validateLabelName(errors, `${field}[${j}].key`, key)
      if (expressions.findIndex((expression) => expression.key === key) < j)
        errors.push(fieldDuplicate(`${field}[${j}].key`, key))
    }
    const identity = expressions
      .map(({ key, values }) => JSON.stringify([key, values?.toSorted()]))
      .sort()
      .join()
    if (seen.has(identity)) errors.push(fieldDuplicate(field, ''))
    seen.add(identity)
  }
}

type StorageCapacity = storage.CSIStorageCapacity

/** Ports `ValidateCSIStorageCapacity`. */
export function validateCsiStorageCapacity(
  errors: ErrorList,
  { nodeTopology, storageClassName, capacity }: StorageCapacity,
): void {
  validateLabelSelector(errors, 'nodeTopology', nodeTopology)
  addInvalidFieldErrors(errors, 'storageClassName', storageClassName, validateDns1123Subdomain(storageClassName))
  if (capacity !== undefined) validateResourceQuantityValue(errors, 'capacity', 'storage', capacity)
}

export function validateCsiStorageCapacityUpdate(
  errors: ErrorList,
  next: StorageCapacity,
  previous: StorageCapacity,
): void {
  validateCsiStorageCapacity(errors, next)
  validateImmutableField(errors, 'nodeTopology', next.nodeTopology, previous.nodeTopology, 'v1.LabelSelector')
  validateImmutableField(errors, 'storageClassName', next.storageClassName, previous.storageClassName)
}
