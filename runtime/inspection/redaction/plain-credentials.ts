/**
 * Lists the credentials that manifests and commands have outside Secrets: in variables, arguments, headers, annotations
 * and ConfigMaps. The redactor uses this rule, and through it Save as test and lessons.
 */

import { tryCall } from '#actor-model/base/try-call'
import { memoizeByText } from '#base/collections/memoize'
import { isObjectLike, isRecord } from '#base/collections/records'
import { CREDENTIAL_WORD, type Credential } from '#base/credential-settings'
import { decodeBase64, decodeUtf8 } from '#base/encoding/base64'
import { listLineCredentials, listTextCredentials, TEXT_HINT } from './credential-text.ts'

/** The maps whose keys users choose. Labels are left out, because they identify objects. */
const SETTING_MAPS = new Set(['annotations', 'data', 'env', 'headers', 'options', 'parameters', 'volumeAttributes'])
/** Only custom resources have such fields. Their fields named `secret` or `secretKey` mostly refer to a Secret. */
const CREDENTIAL_FIELD = /(?:password|token|apiKey)$/i
const SKIPPED_FIELDS = new Set(['labels', 'managedFields', 'openAPIV3Schema', 'ownerReferences', 'status'])
const FLAG = /^-[\w.-]+$/
const FLAG_WITH_VALUE = /^(-[\w.-]+)=((?:(?! -).)*)$/
/** `kubectl apply` and similar tools copy a whole manifest into an annotation. */
const COPIED_MANIFEST = /^\{"apiVersion":/
const MAX_CACHED_BYTES = 16 * 2 ** 20

/** Each pod repeats the settings of its template, and each run of a search repeats them all. */
const listCachedCredentials = memoizeByText((setting): readonly Credential[] => {
  const name = setting.slice(0, setting.indexOf('\n'))
  const value = setting.slice(name.length + 1)
  const manifest: unknown = COPIED_MANIFEST.test(value) ? tryCall(() => JSON.parse(value)) : undefined
  if (manifest !== undefined && name.includes('/')) return listPlainCredentials(manifest)
  return [...listLineCredentials(name, value.split('\n')), ...listTextCredentials(value, name)]
}, MAX_CACHED_BYTES)

function listSetting(name: string, value: unknown): readonly Credential[] {
  // The API server refuses a number, and its error may quote it.
  const text = typeof value === 'string' || typeof value === 'number' ? String(value) : ''
  const mayHaveCredential = text !== '' && (CREDENTIAL_WORD.test(name) || TEXT_HINT.test(text))
  return mayHaveCredential ? listCachedCredentials(`${name}\n${text}`) : []
}

/** Lists the credentials in the words of a command, any of which may be a script. */
export function listArgumentCredentials(words: readonly unknown[]): Credential[] {
  return words.flatMap((word, i) => {
    const text = isObjectLike(word) ? '' : String(word)
    const [, flag, value] = FLAG_WITH_VALUE.exec(text) ?? []
    if (flag !== undefined) return listSetting(flag, value)
    const previous = words[i - 1]
    const followsFlag = typeof previous === 'string' && FLAG.test(previous) && !text.startsWith('-')
    return listSetting(followsFlag ? previous : '', text)
  })
}

function listFieldCredentials(field: string, value: unknown): readonly Credential[] {
  if (!isObjectLike(value)) {
    if (CREDENTIAL_FIELD.test(field)) return listSetting(field, value)
    // The path of a probe may have a query.
    return field === 'path' || field === 'url' ? listSetting('', value) : []
  }
  if (Array.isArray(value)) return /(?:args|command)$/i.test(field) ? listArgumentCredentials(value) : []
  if (field === 'binaryData')
    return Object.entries(value).flatMap(([key, encoded]) =>
      listSetting(key, decodeUtf8(decodeBase64(String(encoded)).bytes)),
    )
  return SETTING_MAPS.has(field) ? Object.entries(value).flatMap(([key, each]) => listSetting(key, each)) : []
}

/** Lists the credentials in an object, a list of objects or a patch, which need not be valid. */
export function listPlainCredentials(manifest: unknown): Credential[] {
  const found: (readonly Credential[])[] = []
  // The loop also visits the entries that it adds, and each only once, even if a YAML alias forms a cycle.
  const pending = new Set([manifest])
  for (const holder of pending) {
    if (!isObjectLike(holder)) continue
    const fields = holder as Readonly<Record<string, unknown>>
    // This is a variable, a header or a parameter.
    if (typeof fields['name'] === 'string') found.push(listSetting(fields['name'], fields['value']))
    for (const field of Object.keys(fields)) {
      const value = fields[field]
      if (SKIPPED_FIELDS.has(field) || (field === 'data' && isRecord(value) && fields['kind'] === 'Secret')) continue
      const credentials = listFieldCredentials(field, value)
      if (credentials.length > 0) found.push(credentials)
      if (isObjectLike(value)) pending.add(value)
    }
  }
  return found.flat()
}
