/** Recognizes credentials that are in no Secret. */

/**
 * The words that make a name that of a credential. Names often run words together, as `PGPASSWORD` does, so each word
 * says where it counts:
 * - `anywhere`: in any part of the name. Only distinctive words can do this.
 * - `word`: as any word of the name or the end of one, as in `DB_PASS_2` and `dbpass`, but not in `passive`.
 * - `last`: likewise, but only for the last word, as in `apiKey`, but not in `KEY_PREFIX`.
 */
const CREDENTIAL_WORDS = {
  anywhere: ['cookie', 'credential', 'passcode', 'passphrase', 'passw', 'pwd', 'secret', 'token', 'webhook'],
  word: ['pass', 'pw', 'salt'],
  last: ['auth', 'authorization', 'dsn', 'key'],
}
/** Ordinary words that contain one of those. */
const ORDINARY_WORDS = new Set(['basalt', 'bypass', 'compass', 'hotkey', 'monkey', 'secretary', 'tokenizer', 'turkey'])
/** A name that ends with one of these only describes a credential, as `SECRET_NAME` and `TOKEN_TTL` do. */
const DESCRIBING_WORDS = new Set(['domain', 'enabled', 'length', 'name', 'port', 'seconds', 'timeout', 'ttl', 'type'])

/** The maps of built-in kinds whose keys users choose. */
export const USER_MAP_FIELDS: readonly string[] = [
  'annotations',
  'binaryData',
  'data',
  'driverData',
  'extra',
  'labels',
  'options',
  'parameters',
  'volumeAttributes',
]

/**
 * Whether a variable, flag or key is likely to hold a credential. Use it only for names that users choose: Kubernetes'
 * own fields, such as the `key` of a toleration, hold none.
 */
export function isCredentialName(name: string): boolean {
  const separated = name.replaceAll(/([a-z])([A-Z])/g, '$1 $2').toLowerCase()
  const allWords = separated.match(/[a-z]+/g) ?? []
  const lastWord = allWords.at(-1) ?? ''
  if (DESCRIBING_WORDS.has(lastWord)) return false
  const words = allWords.filter((word) => !ORDINARY_WORDS.has(word))
  const joined = words.join('')
  if (CREDENTIAL_WORDS.anywhere.some((word) => joined.includes(word))) return true
  if (words.some((word) => endsWithAny(word, CREDENTIAL_WORDS.word))) return true
  return words.includes(lastWord) && endsWithAny(lastWord, CREDENTIAL_WORDS.last)
}

const endsWithAny = (word: string, endings: readonly string[]): boolean =>
  endings.some((ending) => word.endsWith(ending) || word.endsWith(`${ending}s`))

/** Whether a text has a URL with a user or an HTTP token, or assigns to a credential's name, as `user=a;password=b` does. */
export const hasCredentials = (text: string): boolean =>
  // Neither pattern rescans a word from each of its characters, which would take minutes for a file in base64.
  /:(\/\/)?[^/\s:]*@(?!sha256:)|\bBearer \S/.test(text) ||
  (text.match(/(?<![\w-])[\w-]+(?=["']?[=: ])/g) ?? []).some(isCredentialName)
