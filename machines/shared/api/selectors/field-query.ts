/** Parses field selector strings (k8s.io/apimachinery/pkg/fields). */
import type { SelectorParseResult } from './requirement.ts'

export interface FieldSelectorTerm {
  readonly field: string
  readonly value: string
  readonly equal: boolean
}
export interface ParsedFieldSelector {
  readonly terms: readonly FieldSelectorTerm[]
  /** Tests an object, given a function that returns its fields as strings. */
  readonly matches: (getField: (field: string) => string) => boolean
}

/**
 * Parses a selector such as `spec.nodeName=node-1,status.phase!=Failed` (`fields.ParseSelector`). A backslash escapes
 * `,`, `=` and itself.
 */
export function parseFieldSelector(text: string): SelectorParseResult<ParsedFieldSelector> {
  const terms: FieldSelectorTerm[] = []
  for (const part of [...splitTerms(text)].sort()) {
    if (part === '') continue
    const match = /^(.*?)(!=|==|=)([\s\S]*)$/.exec(part)
    if (match === null) return { error: `invalid selector: '${text}'; can't understand '${part}'` }
    const [, field = '', operator, raw = ''] = match
    const value = unescapeValue(raw)
    if (value.error !== undefined) return { error: value.error }
    terms.push({ field, value: value.value, equal: operator !== '!=' })
  }
  const matches: ParsedFieldSelector['matches'] = (getField) =>
    terms.every(({ field, value, equal }) => (getField(field) === value) === equal)
  return { value: { terms, matches } }
}

const splitTerms = (text: string): readonly string[] => text.match(/(?:\\.|[^,\\]|\\$)+/g) ?? []

function unescapeValue(raw: string): SelectorParseResult<string> {
  let value = ''
  for (let i = 0; i < raw.length; i++) {
    const ch = raw[i] as string
    if (ch === ',' || ch === '=')
      return { error: `invalid field selector: unescaped character in value: ${ch.charCodeAt(0)}` }
    if (ch !== '\\') value += ch
    else {
      const next = raw[++i] ?? ''
      if (next === '' || !'\\,='.includes(next))
        return { error: `invalid field selector: invalid escape sequence: \\${next}` }
      value += next
    }
  }
  return { value }
}
