/**
 * Hides a value only beside its key, because a report needs the same word or number for its own sentences. That suits
 * the ordinary settings in a Secret, such as `DB_PORT=5432`, and a plain password in a manifest, such as `postgres`.
 */
import { isRecord } from '#base/collections/records'
import { MIN_INDEXED_LENGTH, SubstringIndex, type TextRange } from '#base/collections/substring-index'
import { rateCredentialName } from '#base/credential-settings'

/** The list is fixed, because a value of a Secret that is merely short or plain may well be a weak password. */
const ORDINARY_WORDS = new Set(['http', 'https', 'memory', 'error', 'secret', 'password'])
const PORT = /^\d{4,5}$/
/** Matches `DB_PORT`, `db.port` and `dbPort`, but not `passport`. */
const PORT_KEY = /(?:^|[-_.])(?:port|PORT)$|Port$/
const PLAIN_VALUE = /^(?:[A-Za-z][a-z]{0,14}|[A-Z]{1,15}|\d{1,15}|\w{1,3})$/
const SHORT_WORD = /\b\w{1,3}\b/g

/** What stands between a key and its value in a file, a command line or a list. Quotes and line breaks may be escaped. */
const GAP = String.raw`(?:(?<=: ?)\w{1,20}(?= =)|(?<=\) )or|[\s"'\\:=>,|?){\]+-]|\\[nrt]|\\u003e|(?:<|\\u003c)(?:/name|!\[CDATA\[)?){1,120}`
const KEY_BEFORE = new RegExp(String.raw`(?<=(\\?[\w.-]{0,253}\w)(${GAP}))`, 'y')
/** The `name` of a variable or a header may follow its `value`. */
const NAME_AFTER = /[\s"'\\,]{1,120}name[\s"'\\:]{1,9}([\w.-]+)/y
const ENDS_VALUE = /(?![\w-]|:\/\/)/y
/** A Secret holds only strings, so a bare number after a colon belongs to another object, as a Service's `port` does. */
const ENTRY_GAP = /^\\*["']?(?:=\\*["']?|: ?\\*["'])$/
const WORD_ENTRY_GAP = /^\\*["']?: ?$/

export const isOrdinaryWord = (text: string): boolean => ORDINARY_WORDS.has(text)

export const isPortSetting = (key: string, value: string): boolean => PORT_KEY.test(key) && PORT.test(value)

/** Whether a text is a number or a plain word. */
export const isPlainValue = (text: string): boolean => PLAIN_VALUE.test(text)

/** Omits the prefix of an annotation, the dashes of a flag, and an escape sequence that a search has taken along. */
const formatSetting = (key: string, value: string): string =>
  `${key.slice(key.lastIndexOf('/') + 1).replace(/^(?:\\(?:u003c|[nrt])?)?-*/, '')}=${value}`

export function matchAt(pattern: RegExp, text: string, index: number): RegExpExecArray | null {
  pattern.lastIndex = index
  return pattern.exec(text)
}

/** Returns what names a field of JSON data in place of its key: the `name` beside a `value`, or the previous argument. */
export function findNeighbourName(holder: object, key: string): string | undefined {
  const isPair = key === 'value' && isRecord(holder)
  const name: unknown = Array.isArray(holder) ? holder[Number(key) - 1] : isPair && holder['name']
  return typeof name === 'string' ? name : undefined
}

export class SettingIndex {
  private readonly settings = new Set<string>()
  private readonly values = new Set<string>()
  private readonly index = new SubstringIndex()
  private hasShortValue = false

  /** The settings, as `key=value`. */
  get all(): ReadonlySet<string> {
    return this.settings
  }

  add(key: string, value: string): void {
    this.settings.add(formatSetting(key, value))
    this.values.add(value)
    this.index.add(value)
    this.hasShortValue ||= value.length < MIN_INDEXED_LENGTH
  }

  /** @param settings The result of `all`. */
  merge(settings: Iterable<string>): void {
    for (const setting of settings) {
      const separator = setting.lastIndexOf('=')
      this.add(setting.slice(0, separator), setting.slice(separator + 1))
    }
  }

  /** Whether a string of JSON data is the value of a setting. See `findNeighbourName`. */
  hasField(key: string, text: string, neighbourName?: string): boolean {
    const value = text.trim()
    if (!this.values.has(value)) return false
    return this.isBeside(key, '=', value) || (neighbourName !== undefined && this.isBeside(neighbourName, ' ', value))
  }

  /** Finds the values that stand beside their keys, as they do where a manifest or an environment is printed. */
  find(text: string): TextRange[] {
    const candidates = this.index.find(text)
    for (const { 0: word, index } of this.hasShortValue ? text.matchAll(SHORT_WORD) : [])
      if (this.values.has(word)) candidates.push({ start: index, end: index + word.length })
    return candidates.filter((range) => this.isSettingAt(text, range))
  }

  private isSettingAt(text: string, { start, end }: TextRange): boolean {
    const [, key = '', gap = ''] = matchAt(KEY_BEFORE, text, start) ?? []
    // With only a hyphen between them, the two are one name.
    if (key === '' || gap === '-' || matchAt(ENDS_VALUE, text, end) === null) return false
    const value = text.slice(start, end)
    if (this.isBeside(key, gap, value)) return true
    if (key !== 'value') return false
    const names = [matchAt(KEY_BEFORE, text, start - gap.length - key.length), matchAt(NAME_AFTER, text, end)]
    return names.some((match) => match?.[1] !== undefined && this.isBeside(match[1], ' ', value))
  }

  private isBeside(key: string, gap: string, value: string): boolean {
    const isOwnKey = this.settings.has(formatSetting(key, value))
    // A variable passes its value on to other keys, as in `--password=$(DB_PASSWORD)`.
    if (!isOwnKey) return (gap.includes('=') || key.startsWith('-')) && rateCredentialName(key) === 'certain'
    const isOrdinary = (isOrdinaryWord(value) || isPortSetting(key, value)) && rateCredentialName(key) !== 'certain'
    return !isOrdinary || ENTRY_GAP.test(gap) || (isOrdinaryWord(value) && WORD_ENTRY_GAP.test(gap))
  }
}
