/** Runs a validator on an object and returns its errors as `field: message` strings. */

import type { ErrorList } from '#api/validation/field-errors'
import type { Features } from '#api/versions/features'
import { collectValidationErrors, FEATURES_1_32 } from './collect-errors.ts'

export const collectObjectValidationErrors = <T>(
  validate: (errors: ErrorList, object: T, features: Features) => void,
  object: unknown,
): readonly string[] => collectValidationErrors((errors) => validate(errors, object as T, FEATURES_1_32))
