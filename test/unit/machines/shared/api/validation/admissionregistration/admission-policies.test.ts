import { expect, test } from 'vitest'
import {
  validateAdmissionPolicy,
  validateAdmissionPolicyBinding,
} from '#api/validation/admissionregistration/admission-policies'
import { collectObjectValidationErrors } from '../collect-object-errors.ts'

const rule = { operations: ['CREATE'], apiGroups: [''], apiVersions: ['v1'], resources: ['pods'] }
const matchConstraints = { matchPolicy: 'Exact', namespaceSelector: {}, objectSelector: {}, resourceRules: [rule] }
const policy = (spec: object) =>
  collectObjectValidationErrors(validateAdmissionPolicy, {
    metadata: { name: 'p' },
    spec: { failurePolicy: 'Fail', matchConstraints, validations: [{ expression: 'true' }], ...spec },
  })
const binding = (spec: object) =>
  collectObjectValidationErrors(validateAdmissionPolicyBinding, {
    spec: { policyName: 'p', validationActions: ['Deny'], ...spec },
  })

test('validates the match constraints, validations, paramKind and match conditions of a policy', () => {
  expect(policy({})).toEqual([])
  expect(policy({ validations: [], matchConstraints: { ...matchConstraints, resourceRules: [] } })).toEqual([
    'spec.matchConstraints.resourceRules: Required value',
    'spec.validations: Required value: validations or auditAnnotations must contain at least one item',
    'spec.auditAnnotations: Required value: validations or auditAnnotations must contain at least one item',
  ])
  expect(policy({ validations: [{ expression: ' ', message: 'a\nb', reason: 'X' }] })).toHaveLength(3)
  expect(policy({ paramKind: { apiVersion: 'a/b/c' } })).toEqual([
    'spec.paramKind.apiVersion: Invalid value: "a/b/c": unexpected GroupVersion string: a/b/c',
    'spec.paramKind.kind: Required value',
  ])
  expect(
    policy({ matchConditions: [{}, { name: 'a', expression: 'true' }, { name: 'a', expression: 'true' }] }),
  ).toEqual([
    'spec.matchConditions[0].expression: Required value',
    'spec.matchConditions[0].name: Required value',
    'spec.matchConditions[2].name: Duplicate value: "a"',
  ])
})
test('validates the actions and paramRef of a binding', () => {
  expect(binding({})).toEqual([])
  expect(binding({ validationActions: [] })).toEqual([
    'spec.validationActions: Required value: at least one validation action is required',
  ])
  expect(binding({ validationActions: ['Deny', 'Warn', 'Deny'] })).toHaveLength(2)
  expect(binding({ paramRef: {} })).toEqual([
    'spec.paramRef: Required value: one of name or selector must be specified',
    'spec.paramRef.parameterNotFoundAction: Required value',
  ])
})
