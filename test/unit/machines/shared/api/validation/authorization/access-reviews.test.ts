import { expect, test } from 'vitest'
import { type AccessReviewAttributes, validateAccessReview } from '#api/validation/authorization/access-reviews'
import { collectValidationErrors } from '../collect-errors.ts'

const validate = (spec: AccessReviewAttributes, hasSubject = true, namespace?: string) =>
  collectValidationErrors((errors) => validateAccessReview(errors, {} as never, spec, hasSubject, namespace))

test('a review requires a subject and either resource or non-resource attributes', () => {
  expect(validate({ resourceAttributes: { verb: 'get' } })).toEqual([])
  expect(validate({ resourceAttributes: {}, nonResourceAttributes: { path: '/' } })).toEqual([
    'spec.nonResourceAttributes: Invalid value: authorization.NonResourceAttributes{Path:"/", Verb:""}: cannot be specified in combination with resourceAttributes',
  ])
  expect(validate({}, false)).toEqual([
    'spec.resourceAttributes: Invalid value: "null": exactly one of nonResourceAttributes or resourceAttributes must be specified',
    'spec.user: Invalid value: "": at least one of user or group must be specified',
  ])
})
test('a local review must refer to a resource in its own namespace', () => {
  expect(validate({ resourceAttributes: { namespace: 'a' } }, true, 'a')).toEqual([])
  expect(validate({ resourceAttributes: {} }, true, 'a')).toEqual([
    'spec.resourceAttributes.namespace: Invalid value: "": must match metadata.namespace',
  ])
  expect(validate({ nonResourceAttributes: { path: '/' } }, true, 'a')).toHaveLength(1)
})
