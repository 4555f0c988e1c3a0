import { expect, test } from 'vitest'
import { getTlsSecretWarnings } from '#api/warnings/certificates'
import { encodeBase64 } from '#base/encoding/base64'

const pem = (type: string) => encodeBase64(`-----BEGIN ${type}-----\nYQ==\n-----END ${type}-----\n`)
const warnings = (certificate: string, key: string) => getTlsSecretWarnings({ 'tls.crt': certificate, 'tls.key': key })

test('warns about a missing or swapped TLS certificate and key', () => {
  const [certificate, key] = [pem('CERTIFICATE'), pem('RSA PRIVATE KEY')]
  expect(warnings(certificate, key)).toEqual([])
  expect(warnings('YQ==', key)).toEqual(['tls: failed to find any PEM data in certificate input'])
  expect(warnings(key, certificate)[0]).toMatch(/PEM inputs may have been switched$/)
  expect(warnings(certificate, certificate)[0]).toMatch(/^tls: found a certificate rather than a key/)
  expect(warnings(certificate, '')).toEqual(['tls: failed to find any PEM data in key input'])
})
