/**
 * Warnings for TLS Secrets: the PEM checks of Go's `tls.X509KeyPair`. Whether the key matches the certificate is not
 * checked.
 */
import { decodeBase64 } from '#base/encoding/base64'

const PEM_BLOCK = /-----BEGIN ([A-Z0-9 ]+)-----\s[^-]*-----END \1-----/g
const listPemBlockTypes = (encoded: string): readonly string[] =>
  [...String.fromCharCode(...decodeBase64(encoded).bytes).matchAll(PEM_BLOCK)].map(([, type = '']) => type)

export function getTlsSecretWarnings(data: Readonly<Record<string, string>>): readonly string[] {
  const [certificate, key] = [listPemBlockTypes(data['tls.crt'] ?? ''), listPemBlockTypes(data['tls.key'] ?? '')]
  const reason = findCertificateError(certificate) ?? findKeyError(key)
  return reason === undefined ? [] : [`tls: ${reason}`]
}

const SKIPPED_BLOCKS_MESSAGE = 'after skipping PEM blocks of the following types'
function findCertificateError(types: readonly string[]): string | undefined {
  if (types.includes('CERTIFICATE')) return undefined
  if (types.length === 0) return 'failed to find any PEM data in certificate input'
  if (types.length === 1 && types[0]?.endsWith('PRIVATE KEY') === true)
    return 'failed to find certificate PEM data in certificate input, but did find a private key; PEM inputs may have been switched'
  return `failed to find "CERTIFICATE" PEM block in certificate input ${SKIPPED_BLOCKS_MESSAGE}: [${types.join(' ')}]`
}

function findKeyError(types: readonly string[]): string | undefined {
  if (types.some((type) => type.endsWith('PRIVATE KEY'))) return undefined
  if (types.length === 0) return 'failed to find any PEM data in key input'
  if (types.length === 1 && types[0] === 'CERTIFICATE')
    return 'found a certificate rather than a key in the PEM for the private key'
  return `failed to find PEM block with type ending in "PRIVATE KEY" in key input ${SKIPPED_BLOCKS_MESSAGE}: [${types.join(' ')}]`
}
