/** Recognizes the settings that applications keep in a Secret, and that a diagnosis needs for its own sentences. */
import type { TextRange } from '#base/collections/substring-index'

/** The list is fixed, because a value that is merely short or plain may well be a weak password. */
const ORDINARY_WORDS = new Set(['http', 'https', 'memory', 'error', 'secret', 'password'])
const PORT = /^\d{4,5}$/
/** Matches `DB_PORT`, `db.port` and `dbPort`, but not `passport`. */
const PORT_KEY = /(?:^|[-_.])(?:port|PORT)$|Port$/
/**
 * Matches `key=value`, and an entry in YAML, JSON or JavaScript, whose quotes may be escaped. A Secret holds only
 * strings, so a bare number after a colon belongs to another object, as the `port` of a Service does.
 */
const ENTRY = /(?<![\w.-])([\w.-]+)\\*["']?(?:=|: ?(?!\d))\\*["']?(\w+)(?![\w-]|:\/\/)/g

export const isOrdinaryWord = (text: string): boolean => ORDINARY_WORDS.has(text)

export const isPortSetting = (key: string, value: string): boolean => PORT_KEY.test(key) && PORT.test(value)

export const formatSetting = (key: string, value: string): string => `${key}=${value}`

/** Finds the values that stand beside their keys, as they do where a Secret or an environment is printed. */
export function findSettingValues(text: string, settings: ReadonlySet<string>): TextRange[] {
  if (settings.size === 0) return []
  const ranges: TextRange[] = []
  const pattern = new RegExp(ENTRY)
  for (let match = pattern.exec(text); match !== null; match = pattern.exec(text)) {
    const [, key = '', value = ''] = match
    const end = pattern.lastIndex
    const start = end - value.length
    if (settings.has(formatSetting(key, value))) ranges.push({ start, end })
    // The value may begin another entry, as in `--from-literal=PORT=8080`.
    pattern.lastIndex = start
  }
  return ranges
}
