import { expect, test } from 'vitest'
import { validateCertificateSigningRequest } from '#api/validation/certificates/signing-requests'
import { encodeBase64 } from '#base/encoding/base64'
import { collectObjectValidationErrors } from '../collect-object-errors.ts'

const request = encodeBase64('-----BEGIN CERTIFICATE REQUEST-----\nYQ==\n-----END CERTIFICATE REQUEST-----\n')
const validate = (spec: object) =>
  collectObjectValidationErrors(validateCertificateSigningRequest, {
    spec: { request, signerName: 'a.b/c', usages: ['client auth'], ...spec },
  })

test('requires a PEM certificate request, known usages and a minimum expiration', () => {
  expect(validate({})).toEqual([])
  expect(validate({ request: 'YQ==' })).toEqual([
    'spec.request: Invalid value: []byte{0x61}: PEM block type must be CERTIFICATE REQUEST',
  ])
  expect(validate({ usages: ['x', 'x'], expirationSeconds: 5 })).toHaveLength(4)
})
test('signerName must have a fully qualified domain', () => {
  expect(validate({ signerName: 'a' })).toEqual([
    `spec.signerName: Invalid value: "a": must be a fully qualified domain and path of the form 'example.com/signer-name'`,
  ])
  expect(validate({ signerName: 'a/b' })).toEqual([
    'spec.signerName: Invalid value: "a": should be a domain with at least two segments separated by dots',
  ])
})
