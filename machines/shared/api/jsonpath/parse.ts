/** Parses the JSONPath dialect of client-go (`util/jsonpath`): one expression, without the surrounding braces. */

export type JsonPath = readonly JsonPathSegment[]
export type JsonPathSegment =
  | { readonly kind: 'field' | 'identifier'; readonly name: string }
  | { readonly kind: 'wildcard' | 'descendants' }
  | { readonly kind: 'literal'; readonly value: string | number | boolean }
  | { readonly kind: 'union'; readonly paths: readonly JsonPath[] }
  | JsonPathSlice
  | JsonPathFilter
export interface JsonPathSlice {
  readonly kind: 'slice'
  readonly start: number
  readonly end: number | undefined
  readonly step: number
}
export interface JsonPathFilter {
  readonly kind: 'filter'
  readonly left: JsonPath
  /** Absent when the filter only tests that `left` exists. */
  readonly comparison?: { readonly operator: string; readonly right: JsonPath }
}

/** The path is malformed, or does not fit the value that it is applied to. */
export class JsonPathError extends Error {
  override name = 'JsonPathError'
}

/** Tried in order at the start of the remaining input. Each parser receives the first capture group. */
const TOKENS: readonly (readonly [pattern: RegExp, parse: (text: string) => JsonPath])[] = [
  [/^[ @$]/, () => []],
  [/^\[\?\(((?:"(?:\\.|[^"\\])*"|'(?:\\.|[^'\\])*'|[^"')])*)\)\]/, (text) => [parseFilter(text)]],
  [/^\[([^\]\n]*)\]/, parseSubscript],
  // In `..name`, the second dot is left to start the field.
  [/^\.(?=\.[\p{L}\d_])|^\.\.(?!\.\.)/u, () => [{ kind: 'descendants' }]],
  [
    /^\.(?!\.)((?:\\.|[^\\\s.,[\]$@{}])*)/,
    (name) => [name === '*' ? { kind: 'wildcard' } : { kind: 'field', name: name.replaceAll('\\', '') }],
  ],
  [/^"((?:\\.|[^"\\])*)"/, parseString],
  [/^'((?:\\.|[^'\\])*)'/, parseString],
  [/^([+-]?\d+(?:\.\d*)?)(?![\d.])/, (text) => [{ kind: 'literal', value: Number(text) }]],
  [/^(true|false)\b/, (text) => [{ kind: 'literal', value: text === 'true' }]],
  [/^([\p{L}_][^\s.,[\]$@{}]*)/u, (name) => [{ kind: 'identifier', name }]],
]

/**
 * @throws {JsonPathError} If the expression is malformed.
 * @example parseJsonPath('.status.conditions[?(@.type=="Ready")].status')
 */
export function parseJsonPath(expression: string): JsonPath {
  const segments: JsonPathSegment[] = []
  let rest = expression
  while (rest !== '' && !rest.startsWith('}')) {
    const [length, parsed] = readToken(rest)
    segments.push(...parsed)
    rest = rest.slice(length)
  }
  return segments
}

function readToken(input: string): readonly [length: number, segments: JsonPath] {
  for (const [pattern, parse] of TOKENS) {
    const match = pattern.exec(input)
    if (match !== null) return [match[0].length, parse(match[1] ?? '')]
  }
  throw new JsonPathError(`invalid JSONPath syntax at ${input}`)
}

function parseFilter(text: string): JsonPathFilter {
  const [, left = text, operator, right = ''] = /^([^!<>=]+)([!<>=]+)(.+)$/.exec(text) ?? []
  const filter = { kind: 'filter', left: parseJsonPath(left) } as const
  return operator === undefined ? filter : { ...filter, comparison: { operator, right: parseJsonPath(right) } }
}

function parseSubscript(text: string): JsonPath {
  if (text.includes(',')) return [{ kind: 'union', paths: text.split(',').map((part) => parseSubscript(part.trim())) }]
  // As in client-go, quotes do not protect dots: `['a.b']` means `.a.b`.
  if (/^'[^']*'$/.test(text)) return parseJsonPath(`.${text.slice(1, -1)}`)
  const parts = (text === '*' ? ':' : text).split(':')
  if (parts.length > 3 || !parts.every((part) => /^(-?\d+)?$/.test(part)))
    throw new JsonPathError(`invalid array index ${text}`)
  const [start = 0, end, step = 1] = parts.map((part) => (part === '' ? undefined : Number(part)))
  return [{ kind: 'slice', start, end: parts.length === 1 && start !== -1 ? start + 1 : end, step }]
}

function parseString(body: string): JsonPath {
  const json = body.replace(/\\.|"/g, (match) => JSON_ESCAPES[match] ?? match)
  try {
    return [{ kind: 'literal', value: JSON.parse(`"${json}"`) as string }]
  } catch {
    throw new JsonPathError(`invalid escape sequence in ${body}`)
  }
}

const JSON_ESCAPES: Readonly<Record<string, string>> = {
  '"': '\\"',
  "\\'": "'",
  '\\x': '\\u00',
  '\\a': '\\u0007',
  '\\v': '\\u000b',
}
