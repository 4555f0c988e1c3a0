import { expect, test } from 'vitest'
import { type AdmissionCelScope, validateCelExpression } from '#api/validation/admissionregistration/expressions'
import { resolveFeatures } from '#api/versions/features'
import { collectValidationErrors } from '../collect-errors.ts'

const scope: Omit<AdmissionCelScope, 'features'> = { params: false, authorizer: true }
const validate = (expression: string, celScope: Omit<AdmissionCelScope, 'features'> = scope, types = ['bool']) =>
  collectValidationErrors((errorList) =>
    validateCelExpression(
      errorList,
      'e',
      expression,
      { ...celScope, features: resolveFeatures({ kubernetesVersion: '1.32' }) },
      types,
    ),
  )

test('an expression must compile to the required type', () => {
  expect(validate('object.spec.replicas <= 3')).toEqual([])
  expect(validate('object.spec.replicas')).toEqual([
    'e: Invalid value: "object.spec.replicas": must evaluate to bool but got dyn',
  ])
  expect(validate('1', scope, ['string', 'null_type'])).toEqual([
    'e: Invalid value: "1": must evaluate to one of [string null_type] but got int',
  ])
  expect(validate('object.')).toEqual([expect.stringContaining('compilation failed: ERROR: <input>:1:8: Syntax error')])
})
test('an expression may reference only the variables in its scope', () => {
  expect(validate('params.a == 1')).toEqual([expect.stringContaining("undeclared reference to 'params'")])
  expect(validate('params.a == 1', { ...scope, params: true })).toEqual([])
  expect(validate("authorizer.path('/').check('get').allowed()")).toEqual([])
  expect(validate("authorizer.path('/').check('get').allowed()", { params: false, authorizer: false })).toHaveLength(1)
  const variables = { count: 'int' }
  expect(validate('variables.count > 1', { ...scope, variables })).toEqual([])
  expect(validate('variables.sum > 1', { ...scope, variables })).toEqual([expect.stringContaining("field 'sum'")])
  expect(validate('variables.count > 1')).toEqual([expect.stringContaining("reference to 'variables'")])
})
