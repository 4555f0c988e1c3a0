import { expect, test } from 'vitest'
import {
  validateControllerRevision,
  validateControllerRevisionUpdate,
  validatePodTemplate,
} from '#api/validation/apps/controller-revisions'
import { collectValidationErrors, FEATURES_1_32 } from '../collect-errors.ts'
import { collectObjectValidationErrors } from '../collect-object-errors.ts'

test('a ControllerRevision requires a non-negative revision and immutable data', () => {
  expect(collectObjectValidationErrors(validateControllerRevision, { revision: 1, data: {} })).toEqual([])
  expect(collectObjectValidationErrors(validateControllerRevision, { revision: -1 })).toEqual([
    'revision: Invalid value: -1: must be greater than or equal to 0',
    'data: Required value: data is mandatory',
  ])
  const [previous, next] = [
    { revision: 1, data: { a: 1 } },
    { revision: 2, data: { a: 2 } },
  ]
  expect(
    collectValidationErrors((errors) =>
      validateControllerRevisionUpdate(errors, next as never, previous as never, FEATURES_1_32),
    ),
  ).toEqual(['data: Invalid value: {...}: field is immutable'])
})
test('validates the Pod spec of a PodTemplate', () => {
  expect(collectObjectValidationErrors(validatePodTemplate, {})).toContain('template.spec.containers: Required value')
})
