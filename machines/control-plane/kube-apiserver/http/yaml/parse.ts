/**
 * Parses a YAML request body like `YAMLToJSON` in sigs.k8s.io/yaml, and detects duplicate keys like `YAMLToJSONStrict`.
 */

import { LineCounter, type YAMLParseError } from 'yaml'
import { MAX_NESTING_DEPTH } from '#api/meta/request-limits'
import { parseYamlDocuments } from '#base/encoding/go-yaml'
import { YamlRefusalError, type YamlRefusalReason } from '#base/encoding/yaml/errors'
import type { RepeatedKey } from '#base/encoding/yaml/resolve'
import { formatGoYamlError } from './errors.ts'

export interface ParsedYamlBody {
  readonly value: unknown
  /** One message for each duplicate key, such as `line 8: key "a" already set in map`. The last value wins. */
  readonly duplicateKeyErrors: readonly string[]
}

export function parseYamlBody(text: string): ParsedYamlBody | { readonly error: string } {
  try {
    const lineCounter = new LineCounter()
    const [document] = parseYamlDocuments(text, { lineCounter, maxDepth: MAX_NESTING_DEPTH })
    if (document.errors.length > 0) return { error: formatErrors(text, document.errors, lineCounter) }
    const duplicateKeyErrors = document.repeatedKeys.map((entry) => formatDuplicateKey(entry, lineCounter))
    return { value: document.toJS(), duplicateKeyErrors }
  } catch (error) {
    // The stack may be too small for the nesting that Go allows.
    return { error: `yaml: ${(error as Error).message}` }
  }
}

/** Reports a duplicate key at the line of its value (`setMapIndex` in goyaml.v2's decode.go). */
function formatDuplicateKey({ key, value }: RepeatedKey, lines: LineCounter): string {
  const { line } = lines.linePos((value ?? key).range?.[0] ?? 0)
  // A key that was written as a number or a boolean has been replaced by a scalar without a style.
  const name = key.type === undefined ? String(key.value) : JSON.stringify(key.value)
  return `line ${line}: key ${name} already set in map`
}

function formatErrors(text: string, errors: readonly YAMLParseError[], lines: LineCounter): string {
  const [first] = errors
  if (!(first instanceof YamlRefusalError)) return formatGoYamlError(text, errors)
  const source = text.slice(...first.pos)
  const { line } = lines.linePos(first.pos[0])
  const messages: Partial<Record<YamlRefusalReason, string>> = {
    'unknown-anchor': `unknown anchor '${source.slice(1)}' referenced`,
    'circular-alias': `anchor '${source.slice(1)}' value contains itself`,
    'excessive-aliasing': 'document contains excessive aliasing',
    'aliased-values': 'document contains excessive aliasing',
    'aliased-size': 'document contains excessive aliasing',
    'too-deep': `${line === 1 ? '' : `line ${line}: `}exceeded max depth of ${MAX_NESTING_DEPTH}`,
    'collection-key': 'invalid map key: a mapping or sequence cannot be a key',
    'bad-merge': 'map merge requires map or sequence of maps as the value',
    'nul-character': 'control characters are not allowed',
  }
  return `yaml: ${messages[first.reason] ?? first.message}`
}
