import { expect, test } from 'vitest'
import { validateCsrStatusUpdate } from '#api/validation/certificates/signing-request-status'
import { collectValidationErrors } from '../collect-errors.ts'

const approved = { type: 'Approved', status: 'True' }
const pem = (type: string) => btoa(`-----BEGIN ${type}-----\nYWJj\n-----END ${type}-----\n`)
const validateUpdate = (status: object, previous: object = {}) =>
  collectValidationErrors((errors) =>
    validateCsrStatusUpdate(errors, { status } as never, { status: previous } as never),
  )

test('status.certificate must be a PEM certificate and can be set only once', () => {
  expect(validateUpdate({ certificate: pem('CERTIFICATE') })).toEqual([])
  expect(validateUpdate({ certificate: btoa('abc') })).toEqual([
    'status.certificate: Invalid value: "<certificate data>": must contain at least one CERTIFICATE PEM block',
  ])
  expect(validateUpdate({ certificate: pem('KEY') })[0]).toMatch(
    /only CERTIFICATE PEM blocks are allowed, found "KEY"$/,
  )
  expect(validateUpdate({ certificate: pem('CERTIFICATE') }, { certificate: btoa('x') })).toEqual([
    'status.certificate: Forbidden: updates may not modify existing certificate content',
  ])
})
test('a status update cannot add or remove the Approved condition', () => {
  const conditions = [approved]
  expect(validateUpdate({ conditions }, { conditions })).toEqual([])
  expect(validateUpdate({ conditions })).toEqual([
    'status.conditions: Forbidden: updates may not add a condition of type "Approved"',
  ])
  expect(validateUpdate({}, { conditions })).toEqual([
    'status.conditions: Forbidden: updates may not remove a condition of type "Approved"',
  ])
})
test('conditions need a unique type and a valid status', () => {
  const conditions = [{ type: 'Failed', status: 'False' }, { type: 'Mine' }, { type: 'Mine', status: 'Maybe' }]
  expect(validateUpdate({ conditions })).toEqual([
    'status.conditions[0].status: Unsupported value: "False": supported values: "True"',
    'status.conditions[1].status: Required value',
    'status.conditions[2].status: Unsupported value: "Maybe": supported values: "False", "True", "Unknown"',
    'status.conditions[2].type: Duplicate value: "Mine"',
  ])
})
