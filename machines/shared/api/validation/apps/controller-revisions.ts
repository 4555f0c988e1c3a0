/** Validation of ControllerRevisions and PodTemplates. */

import { deepEqual } from '#base/collections/equality'
import type { ApiObject, core } from '#protocol/objects'
import { getJsonKind } from '../../schema/unmarshal-error.ts'
import { type Features, isEnabled } from '../../versions/features.ts'
import { validatePodTemplateSpec } from '../core/pod/pod.ts'
import {
  type ErrorList,
  FIELD_IMMUTABLE_MESSAGE,
  fieldInvalid,
  fieldRequired,
  GoLiteral,
  validateNonNegativeField,
} from '../field-errors.ts'

export interface ControllerRevision extends ApiObject {
  readonly revision?: number
  readonly data?: unknown
}

export function validateControllerRevision(
  errors: ErrorList,
  { revision, data }: ControllerRevision,
  features: Features,
): void {
  validateNonNegativeField(errors, 'revision', revision)
  if (data === undefined || data === null) errors.push(fieldRequired('data', 'data is mandatory'))
  else if (getJsonKind(data) !== 'object' && isEnabled(features, 'ValidateRevisionData'))
    errors.push(fieldRequired('data', 'data must be a valid JSON object'))
}

export function validateControllerRevisionUpdate(
  errors: ErrorList,
  next: ControllerRevision,
  previous: ControllerRevision,
  features: Features,
): void {
  validateControllerRevision(errors, next, features)
  if (!deepEqual(next.data ?? null, previous.data ?? null))
    errors.push(fieldInvalid('data', new GoLiteral('{...}'), FIELD_IMMUTABLE_MESSAGE))
}

export const validatePodTemplate = (
  errors: ErrorList,
  { template }: { readonly template?: core.PodTemplateSpec },
  features: Features,
): void => validatePodTemplateSpec(errors, 'template', template, features)
