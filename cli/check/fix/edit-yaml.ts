/**
 * Changes values in YAML or JSON text. Printing a parsed document again would reformat it, so the parser only supplies
 * positions, and the text between the changes stays as it is.
 */
import {
  Document,
  isAlias,
  isMap,
  isNode,
  isScalar,
  isSeq,
  type Node,
  stringify,
  type YAMLMap,
  type YAMLSeq,
} from 'yaml'
import { deepEqual } from '#base/collections/equality'
import { getOwnProperty } from '#base/collections/own-property'
import { isRecord, type JsonObject } from '#base/collections/records'
import { parseYamlDocuments, type YamlDocument } from '#base/encoding/go-yaml'
import { isJson } from '#base/encoding/json'
import { YamlRefusalError } from '#base/encoding/yaml/errors'

/** The text cannot be changed safely. The message says why. */
export class UnsafeEditError extends Error {
  override readonly name = 'UnsafeEditError'
}

type Splice = readonly [start: number, end: number, text: string]
type Collection = YAMLMap | YAMLSeq

/** The extent of a key with its value, or of a list item with its dash. */
interface EntryRange {
  readonly start: number
  readonly end: number
}

const MAX_EDITS_PER_DOCUMENT = 500
const QUOTE_STYLES = ['QUOTE_SINGLE', 'QUOTE_DOUBLE'] as const
const OUTPUT_OPTIONS = { version: '1.1', lineWidth: 0, aliasDuplicateObjects: false, blockQuote: false } as const

export const parseEditableYaml = (text: string): readonly YamlDocument[] =>
  parseYamlDocuments(text, { keepSourceTokens: true })

const getStart = (node: unknown): number => (node as Node).range?.[0] ?? 0

/** Finds the edits for one document. */
class YamlEditor {
  private readonly text: string
  private readonly newline: string
  private readonly indent: string
  private readonly isJson: boolean

  constructor(text: string) {
    this.text = text
    this.newline = text.includes('\r\n') ? '\r\n' : '\n'
    this.indent =
      /^([ \t]*)[^\s#-].*[:{[]\r?\n\1([ \t]+)[^\s#-]/m.exec(text)?.[2] ?? (/^\{\r?\n(\s+)/.exec(text)?.[1] || '  ')
    this.isJson = isJson(text.replace(/^---/, ''))
  }

  /** Returns the splices for the first difference between the value of `node` and `wanted`. */
  findEdit(node: Node, current: unknown, wanted: unknown): Splice[] {
    if (isMap(node) && isRecord(current) && isRecord(wanted)) return this.editMap(node, current, wanted)
    if (isSeq(node) && Array.isArray(current) && Array.isArray(wanted)) return this.editSeq(node, current, wanted)
    const start = getStart(node)
    const end = this.findEnd(node)
    const extendsAlias =
      isAlias(node) && isRecord(current) && isRecord(wanted) && Object.keys(current).every((key) => key in wanted)
    // The alias becomes a merge key, so other users of the anchor are unaffected. Later edits add the changed fields.
    if (extendsAlias) return [[start, end, `{ <<: *${node.source} }`]]
    const quotes = isScalar(node) && QUOTE_STYLES.find((style) => style === node.type)
    const value =
      quotes && typeof wanted === 'string' && !wanted.includes('\n')
        ? stringify(wanted, { ...OUTPUT_OPTIONS, defaultStringType: quotes }).trimEnd()
        : this.formatInline(wanted)
    return [this.replace(start, end, value)]
  }

  /** Replaces a value. If the old value was empty or on its own line, the new one is written next to its key. */
  private replace(start: number, end: number, value: string): Splice {
    const before = this.text.slice(0, start).trimEnd()
    if (start === end) return [before.length, before.length, ` ${value}`]
    const followsKey = this.startsLine(start) && /^[^#]*:$/.test(before.slice(this.findLineStart(before.length)))
    return followsKey ? [before.length, end, ` ${value}`] : [start, end, value]
  }

  private editMap(map: YAMLMap, current: JsonObject, wanted: JsonObject): Splice[] {
    const keys = [...Object.keys(wanted), ...Object.keys(current)]
    const key = keys.find((each) => !deepEqual(getOwnProperty(current, each), getOwnProperty(wanted, each))) ?? ''
    const index = map.items.findLastIndex((pair) => isScalar(pair.key) && String(pair.key.value) === key)
    const value = getOwnProperty(wanted, key)
    const node = map.items[index]?.value
    if (value === undefined && index < 0) throw new UnsafeEditError(`${key} is shared through a YAML anchor`)
    if (value === undefined) return this.remove(map, index)
    if (isNode(node)) return this.findEdit(node, current[key], value)
    if (index >= 0) return this.remove(map, index)
    // A short field is easier to find at the top than after a long block.
    const isShort = typeof value !== 'object' && !map.flow && this.startsLine(getStart(map.items[0]?.key))
    const hasMerge = map.items.some((pair) => this.text.startsWith('<<', getStart(pair.key)))
    const firstBlock = map.items.findIndex((pair) => isMap(pair.value) || isSeq(pair.value))
    return this.insert(map, isShort && !hasMerge && firstBlock >= 0 ? firstBlock : map.items.length, { [key]: value })
  }

  private editSeq(seq: YAMLSeq, current: readonly unknown[], wanted: readonly unknown[]): Splice[] {
    const differing = current.findIndex((item, i) => !deepEqual(item, wanted[i]))
    const index = differing < 0 ? current.length : differing
    if (wanted.length > current.length) return this.insert(seq, index, [wanted[index]])
    if (wanted.length < current.length) return this.remove(seq, index)
    return this.findEdit(seq.items[index] as Node, current[index], wanted[index])
  }

  /** @param addition A collection of the same kind, with one entry. */
  private insert(collection: Collection, index: number, addition: object): Splice[] {
    const entries = this.listEntries(collection)
    const last = entries.at(-1)
    if (last === undefined) return [[getStart(collection), this.findEnd(collection), this.formatInline(addition)]]
    // In a multi-line `{ }` map, inserting before the last entry avoids adding a comma to an existing line.
    const next =
      entries[index] ?? (isMap(collection) && collection.flow && this.startsLine(last.start) ? last : undefined)
    const { start } = next ?? last
    if (collection.flow && !this.startsLine(start)) {
      const entry = this.formatInline(addition).slice(1, -1).trim()
      return [next ? [start, start, `${entry}, `] : [last.end, last.end, `, ${entry}`]]
    }
    const margin = this.text.slice(this.findLineStart(start), start).replaceAll(/[^\t]/g, ' ')
    const lines = this.formatEntry(addition, collection.flow).join(this.newline + margin)
    const comma = collection.flow ? ',' : ''
    if (next === undefined) {
      const at = collection.flow ? last.end : this.findLineEnd(last.end)
      return [[at, at, comma + this.newline + margin + lines]]
    }
    if (!this.startsLine(start)) return [[start, start, lines + this.newline + margin]]
    const at = this.findCommentsAbove(start, entries[entries.indexOf(next) - 1]?.end ?? 0)
    return [[at, at, margin + lines + comma + this.newline]]
  }

  private remove(collection: Collection, index: number): Splice[] {
    const entries = this.listEntries(collection)
    const { start, end } = entries[index] as EntryRange
    const previous = entries[index - 1]
    const next = entries[index + 1]
    if (entries.length === 1 && !collection.flow) return [this.replace(start, end, isMap(collection) ? '{}' : '[]')]
    const lineEnd = this.findLineEnd(end)
    const hasOwnLines = this.startsLine(start) && /^\s*,?\s*(#.*)?$/.test(this.text.slice(end, lineEnd))
    if (!hasOwnLines) return [next ? [start, next.start, ''] : [previous?.end ?? start, end, '']]
    const lines: Splice = [this.findLineStart(start), this.text.indexOf('\n', lineEnd) + 1 || lineEnd, '']
    // JSON allows no comma after the last entry.
    const comma = this.isJson && previous && !next ? this.text.indexOf(',', previous.end) : -1
    return comma < 0 ? [lines] : [[comma, comma + 1, ''], lines]
  }

  private listEntries(collection: Collection): EntryRange[] {
    if (isMap(collection))
      return collection.items.map(({ key, value }) => ({ start: getStart(key), end: this.findEnd(value ?? key) }))
    const { srcToken } = collection
    const tokens = srcToken?.type === 'block-seq' ? srcToken.items.flatMap(({ start }) => start) : []
    const dashes = tokens.filter(({ type }) => type === 'seq-item-ind')
    return collection.items.map((item, i) => ({ start: dashes[i]?.offset ?? getStart(item), end: this.findEnd(item) }))
  }

  /** Returns the end offset of a node, without the trailing line breaks and comments that the parser includes. */
  private findEnd(node: unknown): number {
    if ((isMap(node) || isSeq(node)) && !node.flow) return this.listEntries(node).at(-1)?.end ?? 0
    const [start = 0, end = 0] = (node as Node).range ?? []
    return start + this.text.slice(start, end).trimEnd().length
  }

  private findLineStart(offset: number): number {
    return this.text.slice(0, offset).lastIndexOf('\n') + 1
  }

  private findLineEnd(offset: number): number {
    return offset + this.text.slice(offset).search(/\r?\n|$/)
  }

  private startsLine(offset: number): boolean {
    return this.text.slice(this.findLineStart(offset), offset).trim() === ''
  }

  /** Returns the start of the line at `offset`, or of the comments directly above it, which belong to it. */
  private findCommentsAbove(offset: number, limit: number): number {
    const start = this.findLineStart(offset)
    const above = this.findLineStart(start - 1)
    const isComment = start > 0 && above >= limit && this.text.slice(above, start).trim().startsWith('#')
    return isComment ? this.findCommentsAbove(above, limit) : start
  }

  private formatInline(value: unknown): string {
    if (this.isJson) return JSON.stringify(value, undefined, 1).replaceAll(/\n */g, ' ')
    const document = new Document([value], { ...OUTPUT_OPTIONS, flow: true })
    return document
      .toString({ ...OUTPUT_OPTIONS, collectionStyle: 'flow' })
      .trim()
      .slice(1, -1)
      .trim()
  }

  /** Returns the lines of the only entry of `addition`, in the style of the document. */
  private formatEntry(addition: object, isFlow: boolean | undefined): string[] {
    if (this.isJson) {
      const lines = JSON.stringify(addition, undefined, this.indent).split('\n')
      return lines.slice(1, -1).map((line) => line.slice(this.indent.length))
    }
    if (isFlow) return [this.formatInline(addition).slice(1, -1).trim()]
    const indentSeq = !/^( *)[^\s#-].*:\r?\n\1- /m.test(this.text)
    return stringify(addition, { ...OUTPUT_OPTIONS, indent: this.indent.length, indentSeq })
      .trimEnd()
      .split('\n')
  }
}

/** An edit of an anchored node also changes its aliases, so the text is parsed again after each one. */
function editDocument(original: string, wanted: unknown): string {
  let text = original
  for (let i = 0; i < MAX_EDITS_PER_DOCUMENT; i++) {
    const [document] = parseEditableYaml(text)
    if (document !== undefined) requireAnchors(document)
    if (!document?.written || document.errors.length > 0) break
    const current: unknown = document.toJS()
    if (deepEqual(current, wanted)) return text
    for (const [start, end, replacement] of new YamlEditor(text)
      .findEdit(document.written, current, wanted)
      .toReversed())
      text = text.slice(0, start) + replacement + text.slice(end)
  }
  throw new UnsafeEditError('the edit cannot preserve the formatting of the file')
}

function requireAnchors({ errors }: Document): void {
  if (errors.some((error) => error instanceof YamlRefusalError && error.reason === 'unknown-anchor'))
    throw new UnsafeEditError('a YAML anchor that is in use would be removed')
}

const toValue = (document: Document): unknown => document.toJS()

/**
 * Gives one document of a text another value, and checks by parsing that nothing else has changed.
 *
 * @throws {UnsafeEditError} When that is not possible.
 */
export function editYaml(text: string, index: number, wanted: unknown): string {
  const documents = parseEditableYaml(text)
  const [contentStart = 0, , end = 0] = documents[index]?.contents?.range ?? []
  const start = text.slice(0, contentStart).lastIndexOf('\n') + 1
  const edited = text.slice(0, start) + editDocument(text.slice(start, end), wanted) + text.slice(end)
  const parsed = parseEditableYaml(edited)
  const isValid = parsed.every(({ errors }) => errors.length === 0) && isJson(edited) === isJson(text)
  if (isValid && deepEqual(parsed.map(toValue), documents.map(toValue).with(index, wanted))) return edited
  throw new UnsafeEditError('the edit cannot preserve the formatting of the file')
}
