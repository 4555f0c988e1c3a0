/** Decodes the values of Secrets for a comparison, and keeps them out of its messages. */
import { decodeBase64 } from '#base/encoding/base64'
import type { ApiObject } from '#protocol/objects'
import { getRedactor } from '#runtime/inspection/redaction/cluster-redactor'

const DECODER = new TextDecoder()
/** The minimum length of a value for substring matching. Shorter values may match by chance. */
export const MIN_DISTINCTIVE_LENGTH = 6
/** Matches the placeholders of normalized states, which contain no secret and may be printed. */
const PLACEHOLDER = /(<(?:another generated value|generated value \d+|[\w ]+ of (?:[A-Z]\w*\/|no object))[^<>]*>)/

const hideText = (text: string): string =>
  text
    .split(PLACEHOLDER)
    .map((part) => (part === '' || PLACEHOLDER.test(part) ? part : '<hidden>'))
    .join('')

/** Decodes base64 as UTF-8 text. Returns the input unchanged if the result is empty or not valid text. */
export function decodeText(encoded: string): string {
  const text = DECODER.decode(decodeBase64(encoded).bytes)
  return text === '' || text.includes('\ufffd') ? encoded : text
}

export const isSecret = ({ kind, apiVersion = 'v1' }: ApiObject): boolean => kind === 'Secret' && apiVersion === 'v1'

/** Returns the entries of a Secret's `data`, and none for another kind. */
export const listSecretEntries = (object: ApiObject): readonly (readonly [string, string])[] =>
  Object.entries((isSecret(object) && (object as { readonly data?: Record<string, string> }).data) || {})

/** Formats a part of a normalized Secret as JSON without its values. */
export const formatSecretField = (field: unknown): string =>
  JSON.stringify(field, (_, value: unknown) => (typeof value === 'string' ? hideText(value) : value))

/** Formats a field of any object as JSON, and redacts the values that also occur in `secrets`. */
export function formatWithoutSecrets(field: unknown, secrets: readonly ApiObject[]): string {
  const redactor = getRedactor()
  for (const secret of secrets) {
    // A normalized Secret has decoded values, and a placeholder for each generated one.
    const entries = listSecretEntries(secret).filter(([, value]) => hideText(String(value)) !== value)
    redactor.learnObject({ ...secret, data: {}, stringData: Object.fromEntries(entries) } as ApiObject)
  }
  return JSON.stringify(redactor.redactUserData(field))
}
