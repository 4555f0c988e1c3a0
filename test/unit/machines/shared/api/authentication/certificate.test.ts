import { expect, test } from 'vitest'
import { PLACEHOLDER_CERTIFICATE } from '#api/authentication/certificate'

test('the placeholder certificate is a PEM block', () => {
  expect(PLACEHOLDER_CERTIFICATE).toMatch(/^-----BEGIN CERTIFICATE-----\n.+\n-----END CERTIFICATE-----\n$/)
})
