/** Runs a validator and returns its errors as `field: message` strings. */

import type { ErrorList } from '#api/validation/field-errors'
import { type Features, resolveFeatures } from '#api/versions/features'

export function collectValidationErrors(validate: (errors: ErrorList) => void): readonly string[] {
  const errors: ErrorList = []
  validate(errors)
  return errors.map(({ field, message }) => `${field}: ${message}`)
}

export const FEATURES_1_32: Features = resolveFeatures({ kubernetesVersion: '1.32' })
