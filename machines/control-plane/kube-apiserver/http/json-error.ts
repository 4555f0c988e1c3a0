/** Reproduces the syntax error messages of Go's encoding/json scanner. */
import { MAX_NESTING_DEPTH } from '#api/meta/request-limits'

/** Aborts the scan at the first syntax error. It is always caught inside this module. */
class JsonScanError extends Error {
  override name = 'JsonScanError'
}

/** Go's error for a text that nests too deeply, if it does. Call it before anything that recurses over the text. */
export function findJsonDepthError(text: string): string | undefined {
  let depth = 0
  let inString = false
  for (let offset = 0; offset < text.length; offset++) {
    const char = text[offset]
    if (char === '\\') offset++
    else if (char === '"') inString = !inString
    else if (inString) continue
    else if (char === '}' || char === ']') depth--
    else if ((char === '{' || char === '[') && ++depth > MAX_NESTING_DEPTH)
      return formatSyntaxError(text, offset, 'exceeded max depth')
  }
  return undefined
}

/** Returns Go's error message for invalid JSON, or undefined for valid JSON. */
export function findJsonSyntaxError(text: string): string | undefined {
  try {
    const end = skipWhitespace(text, scanValue(text, skipWhitespace(text, 0)))
    return end < text.length ? formatSyntaxError(text, end, 'after top-level value') : undefined
  } catch (error) {
    if (error instanceof JsonScanError) return error.message
    throw error
  }
}

const formatSyntaxError = (text: string, offset: number, errorContext: string): string =>
  offset >= text.length
    ? 'unexpected end of JSON input'
    : `invalid character ${quoteChar(text, offset)} ${errorContext}`
function fail(text: string, offset: number, errorContext: string): never {
  throw new JsonScanError(formatSyntaxError(text, offset, errorContext))
}
function quoteChar(text: string, offset: number): string {
  const char = String.fromCodePoint(text.codePointAt(offset) as number)
  if (char === "'") return "'\\''"
  return char === '"' ? `'"'` : `'${JSON.stringify(char).slice(1, -1)}'`
}

function skipWhitespace(text: string, from: number): number {
  let offset = from
  while (offset < text.length && ' \t\r\n'.includes(text[offset] as string)) offset++
  return offset
}

/** Each scan function takes the offset at which an element starts and returns the offset just after it. */
function scanValue(text: string, offset: number): number {
  const first = text[offset] ?? ''
  if (first === '{') return scanMembers(text, offset + 1, '}', 'after object key:value pair', scanKeyValuePair)
  if (first === '[') return scanMembers(text, offset + 1, ']', 'after array element', scanValue)
  if (first === '"') return scanString(text, offset + 1)
  if (first !== '' && '-0123456789'.includes(first)) return scanNumber(text, offset)
  const keyword = ['true', 'false', 'null'].find((candidate) => candidate[0] === first)
  return keyword === undefined
    ? fail(text, offset, 'looking for beginning of value')
    : scanLiteral(text, offset, keyword)
}

function scanMembers(
  text: string,
  from: number,
  end: string,
  errorContext: string,
  scanMember: typeof scanValue,
): number {
  let offset = skipWhitespace(text, from)
  if (text[offset] === end) return offset + 1
  for (;;) {
    offset = skipWhitespace(text, scanMember(text, offset))
    if (text[offset] === end) return offset + 1
    if (text[offset] !== ',') fail(text, offset, errorContext)
    offset = skipWhitespace(text, offset + 1)
  }
}

function scanKeyValuePair(text: string, offset: number): number {
  if (text[offset] !== '"') fail(text, offset, 'looking for beginning of object key string')
  const colon = skipWhitespace(text, scanString(text, offset + 1))
  if (text[colon] !== ':') fail(text, colon, 'after object key')
  return scanValue(text, skipWhitespace(text, colon + 1))
}

function scanString(text: string, from: number): number {
  let offset = from
  while (text[offset] !== '"') {
    if (offset >= text.length || text.charCodeAt(offset) < 0x20) fail(text, offset, 'in string literal')
    if (text[offset] === '\\') offset = scanEscape(text, offset + 1)
    else offset++
  }
  return offset + 1
}
function scanEscape(text: string, offset: number): number {
  if (text[offset] !== 'u')
    return 'bfnrt\\/"'.includes(text[offset] ?? ' ') ? offset + 1 : fail(text, offset, 'in string escape code')
  for (let i = 1; i <= 4; i++)
    if (!/[\da-fA-F]/.test(text[offset + i] ?? '')) fail(text, offset + i, 'in \\u hexadecimal character escape')
  return offset + 5
}

function scanLiteral(text: string, offset: number, keyword: string): number {
  for (let i = 1; i < keyword.length; i++)
    if (text[offset + i] !== keyword[i]) fail(text, offset + i, `in literal ${keyword} (expecting '${keyword[i]}')`)
  return offset + keyword.length
}

function scanNumber(text: string, from: number): number {
  const offset = text[from] === '-' ? from + 1 : from
  if (!isDigit(text, offset)) fail(text, offset, 'in numeric literal')
  let end = text[offset] === '0' ? offset + 1 : scanDigits(text, offset, '')
  if (text[end] === '.') end = scanDigits(text, end + 1, 'after decimal point in numeric literal')
  if (text[end] !== 'e' && text[end] !== 'E') return end
  const sign = text[end + 1] === '+' || text[end + 1] === '-' ? 1 : 0
  return scanDigits(text, end + 1 + sign, 'in exponent of numeric literal')
}
const isDigit = (text: string, offset: number): boolean => /\d/.test(text[offset] ?? '')
function scanDigits(text: string, from: number, errorContext: string): number {
  if (!isDigit(text, from)) fail(text, from, errorContext)
  let offset = from
  while (isDigit(text, offset)) offset++
  return offset
}
