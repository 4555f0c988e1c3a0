/** Replaces what SOPS has encrypted, since a check has no key. */
import { isMap, isScalar, type Node, visit, type YAMLMap } from 'yaml'
import { deriveRandom } from '#actor-model/contract'
import type { ApiObject } from '#protocol/objects'
import { UNREAD_CONTENT_ANNOTATION } from './applications.ts'
import { PLACEHOLDER_ANNOTATION } from './placeholders.ts'

export const isEncryptedValue = (value: unknown): boolean => typeof value === 'string' && value.startsWith('ENC[')

/** The API server requires JSON under the keys of registry credentials. */
const JSON_KEYS: readonly unknown[] = ['.dockerconfigjson', '.dockercfg']
const VALUES = { text: ['placeholder', '{}'], base64: ['cGxhY2Vob2xkZXI=', 'e30='] } as const

/** Edits a Secret or ConfigMap in place, as decryption would. Returns the encrypted texts, if it has any. */
export function replaceEncryptedValues(node: YAMLMap): string[] | undefined {
  const kind = node.get('kind')
  if ((kind !== 'Secret' && kind !== 'ConfigMap') || !isMap(node.get('sops', true))) return undefined
  node.delete('sops')
  const encrypted: string[] = []
  const encoded = node.get(kind === 'Secret' ? 'data' : 'binaryData', true)
  visit(node as Node, {
    Pair(_, { key, value }, path) {
      if (!isScalar(value) || !isEncryptedValue(value.value)) return
      encrypted.push(String(value.value))
      const [plain, json] = path.at(-1) === encoded ? VALUES.base64 : VALUES.text
      value.value = isScalar(key) && JSON_KEYS.includes(key.value) ? json : plain
    },
  })
  return encrypted
}

export const markAsEncrypted = (object: ApiObject, encrypted: readonly string[]): ApiObject => ({
  ...object,
  metadata: {
    ...object.metadata,
    annotations: {
      ...object.metadata?.annotations,
      [PLACEHOLDER_ANNOTATION]: 'encrypted',
      [UNREAD_CONTENT_ANNOTATION]: String(deriveRandom(0, encrypted.toSorted().join())),
    },
  },
})
