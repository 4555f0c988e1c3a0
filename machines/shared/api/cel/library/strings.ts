/** CEL string functions (cel-go/ext/strings.go). Indexes count Unicode code points, not UTF-16 code units. */
import type { CelLibrary } from '../engine.ts'
import { formatCelString } from './string-format.ts'

const outOfRange = (index: bigint): Error => new Error(`index out of range: ${index}`)

/** Returns the code point index of `search`, scanning forwards or backwards from `from`, or -1. */
function findIndex(text: string, search: string, from: bigint, backwards: boolean): bigint {
  const [codePoints, searchPoints] = [[...text], [...search]]
  if (from < 0n) throw outOfRange(from)
  const last = codePoints.length - searchPoints.length
  const isAt = (index: number): boolean => searchPoints.every((character, i) => codePoints[index + i] === character)
  if (backwards) {
    for (let index = Math.min(Number(from), last); index >= 0; index--) if (isAt(index)) return BigInt(index)
    return -1n
  }
  for (let index = Number(from); index <= last; index++) if (isAt(index)) return BigInt(index)
  return -1n
}

function substring(text: string, start: bigint, end?: bigint): string {
  const codePoints = [...text]
  const until = end ?? BigInt(codePoints.length)
  if (start < 0n || start > codePoints.length) throw outOfRange(start)
  if (until < 0n || until > codePoints.length) throw outOfRange(until)
  if (start > until) throw new Error(`invalid substring range. start: ${start}, end: ${until}`)
  return codePoints.slice(Number(start), Number(until)).join('')
}

function charAt(text: string, index: bigint): string {
  const codePoints = [...text]
  if (index < 0n || index > codePoints.length) throw outOfRange(index)
  return codePoints[Number(index)] ?? ''
}

/** Ports Go's `strings.Replace`: an empty search string matches before each character and at the end. */
function replace(text: string, old: string, next: string, limit = -1n): string {
  const parts = old === '' ? ['', ...text, ''] : text.split(old)
  const count = limit < 0n ? parts.length - 1 : Math.min(Number(limit), parts.length - 1)
  return parts.reduce((result, piece, i) => `${result}${i === 0 ? '' : i <= count ? next : old}${piece}`, '')
}

/** Ports Go's `strings.SplitN`. */
function split(text: string, separator: string, limit = -1n): readonly string[] {
  if (limit === 0n) return []
  const parts = separator === '' ? [...text] : text.split(separator)
  if (limit < 0n || parts.length <= limit) return parts
  const count = Number(limit) - 1
  return [...parts.slice(0, count), parts.slice(count).join(separator)]
}

const ESCAPES: Readonly<Record<string, string>> = {
  '\x07': '\\a',
  '\b': '\\b',
  '\f': '\\f',
  '\n': '\\n',
  '\r': '\\r',
  '\t': '\\t',
  '\v': '\\v',
  '\\': '\\\\',
  '"': '\\"',
}
const quote = (text: string): string => `"${[...text].map((character) => ESCAPES[character] ?? character).join('')}"`

export const CEL_STRINGS_LIBRARY: CelLibrary = {
  namespace: 'strings',
  functions: {
    'strings.quote(string): string': quote,
    'string.charAt(int): string': charAt,
    'string.indexOf(string): int': (text: string, search: string) => findIndex(text, search, 0n, false),
    'string.indexOf(string, int): int': (text: string, search: string, from: bigint) =>
      findIndex(text, search, from, false),
    'string.lastIndexOf(string): int': (text: string, search: string) =>
      findIndex(text, search, BigInt(text.length), true),
    'string.lastIndexOf(string, int): int': (text: string, search: string, from: bigint) =>
      findIndex(text, search, from, true),
    'string.lowerAscii(): string': (text: string) => text.replace(/[A-Z]/g, (character) => character.toLowerCase()),
    'string.upperAscii(): string': (text: string) => text.replace(/[a-z]/g, (character) => character.toUpperCase()),
    'string.replace(string, string): string': replace,
    'string.replace(string, string, int): string': replace,
    'string.split(string): list<string>': split,
    'string.split(string, int): list<string>': split,
    'string.substring(int): string': substring,
    'string.substring(int, int): string': substring,
    'string.trim(): string': (text: string) => text.trim(),
    'string.format(list): string': formatCelString,
    'list<string>.join(): string': (strings: readonly string[]) => strings.join(''),
    'list<string>.join(string): string': (strings: readonly string[], separator: string) => strings.join(separator),
  },
}
