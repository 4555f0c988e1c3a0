/** The formats of `--output` that print a whole object (k8s.io/cli-runtime/pkg/printers). */
import { type ScalarTag, stringify } from 'yaml'
import { stringifyString, stringTag } from 'yaml/util'
import { evaluateJsonPath } from '#api/jsonpath/evaluate'
import { JsonPathError, parseJsonPath } from '#api/jsonpath/parse'
import { escapeHtmlInJson, marshalGoJson, sortKeysDeep } from '#base/encoding/go-format'
import { isLargeInteger, stringifyExactJson } from '#base/encoding/int64'
import type { ApiObject } from '#protocol/objects'
import { renderGoTemplate } from './go-template/render.ts'
import { CommandError } from './session.ts'

/**
 * @param output `json`, `yaml`, `jsonpath=TEMPLATE` or `go-template=TEMPLATE`.
 * @throws {CommandError} For another format, or an invalid template.
 */
export function formatObject(output: string, object: object): string {
  if (output === 'json') return `${escapeHtmlInJson(stringifyExactJson(sortKeysDeep(omitManagedFields(object)), 4))}\n`
  if (output === 'yaml') return formatYaml(omitManagedFields(object))
  if (/^(?:jsonpath|go-template)=?$/.test(output))
    throw new CommandError('template format specified but no template given')
  if (output.startsWith('jsonpath=')) return renderTemplate(parseTemplate(output.slice('jsonpath='.length)), object)
  if (output.startsWith('go-template=')) return renderGoTemplate(output.slice('go-template='.length), object)
  throw new CommandError(`unable to match a printer suitable for the output format "${output}"`)
}

function omitManagedFields(object: object): object {
  const { kind, metadata, items } = object as ApiObject & { readonly items: readonly object[] }
  if (kind === 'List') return { ...object, items: items.map(omitManagedFields) }
  return metadata === undefined ? object : { ...object, metadata: { ...metadata, managedFields: undefined } }
}

const formatYaml = (object: object): string =>
  stringify(object, (_, value) => (isLargeInteger(value) ? BigInt(value) : value), {
    version: '1.1',
    customTags: (tags) => [{ ...stringTag, stringify: formatString }, ...tags],
    sortMapEntries: true,
    indentSeq: false,
    lineWidth: 0,
    singleQuote: true,
    blockQuote: 'literal',
    aliasDuplicateObjects: false,
  })

const YAML_WIDTH = 80

/** go-yaml puts double quotes around what would be read as another type, and folds at the first space past the width. */
const formatString: NonNullable<ScalarTag['stringify']> = (item, context) => {
  const text = stringifyString(item, context)
  if (item.value === '' || text !== stringifyString(item, { ...context, actualString: true })) return `"${item.value}"`
  if (context.implicitKey || text.includes('\n')) return text
  if (text.includes('\t')) return JSON.stringify(item.value)
  // `indentAtStart` is the width of the key, its colon and a space, which stand one level further out.
  let column = context.indent.length + (context.indentAtStart ?? 2) - 2
  const words = text.split(/(?<=\S) (?=\S.)/).map((word, i) => {
    const isFolded = i > 0 && column > YAML_WIDTH
    const separator = i > 0 ? ' ' : ''
    column = (isFolded ? context.indent.length : column + separator.length) + word.length
    return (isFolded ? `\n${context.indent}` : separator) + word
  })
  return words.join('')
}

/** Text, or an expression. The expression of a `range` has a body. */
type TemplateNode = string | { readonly expression: string; readonly body?: TemplateNode[] }
const TEMPLATE_ACTION = /\{((?:"(?:\\.|[^"\\])*"|'[^']*'|[^}"'])*)\}/

function parseTemplate(template: string): TemplateNode[] {
  const root: TemplateNode[] = []
  const ranges: TemplateNode[][] = []
  const toError = (problem: string) => new CommandError(`error parsing jsonpath ${template}, ${problem}`)
  for (const [i, part] of template.split(TEMPLATE_ACTION).entries()) {
    const nodes = ranges.at(-1) ?? root
    const [, expression] = /^\s*range\b(.*)$/s.exec(part) ?? []
    if (i % 2 === 0) {
      if (part.includes('{')) throw toError('unclosed action')
      nodes.push(part)
    } else if (part.trim() === 'end') {
      if (ranges.pop() === undefined) throw toError('not in range, nothing to end')
    } else if (expression !== undefined) {
      const body: TemplateNode[] = []
      nodes.push({ expression, body })
      ranges.push(body)
    } else nodes.push({ expression: part })
  }
  return root
}

function renderTemplate(nodes: readonly TemplateNode[], current: unknown): string {
  const texts = nodes.map((node) => {
    if (typeof node === 'string') return node
    const { expression, body } = node
    const values = selectValues(expression, current)
    if (body !== undefined) return values.map((value) => renderTemplate(body, value)).join('')
    return values.map((value) => (typeof value === 'object' ? marshalGoJson(value) : formatScalar(value))).join(' ')
  })
  return texts.join('')
}

const formatScalar = (value: unknown): string => String(isLargeInteger(value) ? BigInt(value) : value)

function selectValues(expression: string, root: unknown): readonly unknown[] {
  try {
    return evaluateJsonPath(parseJsonPath(expression), root)
  } catch (error) {
    if (!(error instanceof JsonPathError)) throw error
    throw new CommandError(`error executing jsonpath "{${expression}}": ${error.message}`)
  }
}

/**
 * Returns the values at a path whose braces and first dot are optional (`RelaxedJSONPathExpression`).
 *
 * @throws {CommandError} When the path is malformed, or does not fit the object.
 */
export const selectField = (path: string, object: object): readonly unknown[] =>
  selectValues(path.replace(/^\{?\.?(.*?)\}?$/s, '.$1'), object)
