/**
 * Adds the CEL syntax that cel-js lacks: message initializers such as `Object{a: 1}`, and optional entries such as
 * `[?a]` and `{?'a': b}`. The source is masked so that they parse as plain literals at the same offsets, and macros
 * then take over those literals.
 */
import { getOwnProperty, setOwnProperty } from '#base/collections/own-property'
import { type CelAstNode, type CelType, formatCelCheckerType, getCelChildNodes } from './ast.ts'
import { setCelMacro } from './hooks.ts'
import type { CelChecker, CelMacro, CelScope } from './macro.ts'

/** The value of a message initializer. */
export class CelMessage {
  readonly typeName: string
  readonly fields: Readonly<Record<string, unknown>>
  constructor(typeName: string, fields: Readonly<Record<string, unknown>>) {
    this.typeName = typeName
    this.fields = fields
  }
}
export interface CelMessageType {
  /** The type of each field. If absent, the message has any field, of any type. */
  readonly fields?: Readonly<Record<string, string>>
}

interface Literal {
  readonly typeName?: string
  /** The indexes of the entries that start with `?`. */
  readonly optionalEntries: number[]
  readonly fieldNames: string[]
  entryIndex: number
}
export interface MaskedCelSource {
  readonly text: string
  /** The list, map and message literals, by the offset of their opening bracket. */
  readonly literals: ReadonlyMap<number, Literal>
}

const RAW_STRING = /[bB]?[rR](?:'''.*?'''|""".*?"""|'[^']*'|"[^"]*")/
const STRING = /'''(?:\\.|[^\\])*?'''|"""(?:\\.|[^\\])*?"""|'(?:\\.|[^\\'])*'|"(?:\\.|[^\\"])*"/
const TOKEN = new RegExp(`//[^\\n]*|${RAW_STRING.source}|${STRING.source}|\\w[\\w.]*|\\S`, 'gs')

const isName = (token: string): boolean => /^[A-Za-z_][\w.]*$/.test(token) && token !== 'in'
const endsOperand = (token: string): boolean => /[\w'")\]}]$/.test(token) && token !== 'in'

export function maskCelInitializers(expression: string): MaskedCelSource {
  const tokens = [...expression.matchAll(TOKEN)].filter(([token]) => !token.startsWith('//'))
  const characters = expression.split('')
  const literals = new Map<number, Literal>()
  /** The enclosing brackets; undefined stands for a call, group or index. */
  const open: (Literal | undefined)[] = []
  for (const [i, { 0: token, index }] of tokens.entries()) {
    const [previous = '', next = ''] = [tokens[i - 1]?.[0], tokens[i + 1]?.[0]]
    const mask = (text: string) => characters.splice(index, token.length, ...text.padEnd(token.length))
    const literal = open.at(-1)
    if (token === '{' || (token === '[' && !endsOperand(previous))) {
      const opened = {
        optionalEntries: [],
        fieldNames: [],
        entryIndex: 0,
        ...(isName(previous) && { typeName: previous }),
      }
      literals.set(index, opened)
      open.push(opened)
    } else if (token === '(' || token === '[') open.push(undefined)
    else if (')]}'.includes(token)) open.pop()
    else if (isName(token) && next === '{') mask('')
    else if (literal === undefined) continue
    else if (token === ',') literal.entryIndex++
    else if (token === '?' && '[{,'.includes(previous)) {
      literal.optionalEntries.push(literal.entryIndex)
      mask('')
    } else if (literal.typeName !== undefined && literal.fieldNames.length === literal.entryIndex && isName(token)) {
      literal.fieldNames.push(token)
      mask('0')
    }
  }
  return { text: characters.join(''), literals }
}

/** A message type with the class of its values. */
export type ResolvedCelMessageType = CelMessageType & { readonly ctor: typeof CelMessage }

/** Gives the masked literals their meaning. It must be called before type checking. */
export function restoreCelInitializers(
  node: CelAstNode,
  source: MaskedCelSource,
  types: ReadonlyMap<string, ResolvedCelMessageType>,
): void {
  for (const part of getCelChildNodes(node)) restoreCelInitializers(part, source, types)
  const literal = node.op === 'list' || node.op === 'map' ? source.literals.get(node.start) : undefined
  if (literal === undefined || (literal.typeName === undefined && literal.optionalEntries.length === 0)) return
  const entries = (node.args as (CelAstNode | [CelAstNode, CelAstNode])[]).map(
    (entry, i): Entry => ({
      key: Array.isArray(entry) ? entry[0] : undefined,
      value: Array.isArray(entry) ? entry[1] : entry,
      field: literal.fieldNames[i] ?? '',
      isOptional: literal.optionalEntries.includes(i),
    }),
  )
  const { typeName } = literal
  setCelMacro(
    node,
    typeName === undefined ? createCollection(entries) : createMessage(node, entries, typeName, types.get(typeName)),
  )
}

interface Entry {
  readonly key: CelAstNode | undefined
  readonly value: CelAstNode
  readonly field: string
  readonly isOptional: boolean
}

function checkValue(checker: CelChecker, { value, isOptional }: Entry, scope: CelScope): CelType {
  const type = checker.check(value, scope)
  if (!isOptional || type.kind === 'dyn') return type
  if (type.kind === 'optional') return type.valueType as CelType
  const message = `expected type 'optional_type(dyn)' but found '${formatCelCheckerType(type)}'`
  throw checker.createError('invalid_entry', message, value)
}

/** Returns undefined for an optional entry without a value. */
const toEntryValue = ({ isOptional }: Entry, value: unknown): unknown =>
  isOptional ? (value as { orValue(fallback: undefined): unknown }).orValue(undefined) : value

function toRecord(entries: readonly (readonly [unknown, unknown])[]): Record<string, unknown> {
  const record = {}
  for (const [key, value] of entries) if (value !== undefined) setOwnProperty(record, String(key), value)
  return record
}

/** @param entries At least one. */
const createCollection = (entries: readonly Entry[]): CelMacro => ({
  typeCheck(checker, _, scope) {
    const unify = ([first, ...others]: CelType[]) =>
      first !== undefined && others.every((type) => type === first) ? first : checker.getType('dyn')
    const keys = entries.flatMap(({ key }) => (key === undefined ? [] : checker.check(key, scope)))
    const value = unify(entries.map((entry) => checkValue(checker, entry, scope)))
    return keys.length === 0 ? checker.registry.getListType(value) : checker.registry.getMapType(unify(keys), value)
  },
  evaluate(evaluator, _, scope) {
    const values = entries.map((entry) => toEntryValue(entry, evaluator.run(entry.value, scope)))
    const keys = entries.flatMap(({ key }) => (key === undefined ? [] : [evaluator.run(key, scope)]))
    if (keys.length === 0) return values.filter((value) => value !== undefined)
    return toRecord(keys.map((key, i) => [key, values[i]]))
  },
})

const createMessage = (
  node: CelAstNode,
  entries: readonly Entry[],
  typeName: string,
  type: ResolvedCelMessageType | undefined,
): CelMacro => ({
  typeCheck(checker, _, scope) {
    if (type === undefined)
      throw checker.createError('unknown_type', `undeclared reference to '${typeName}' (in container '')`, node)
    for (const entry of entries) {
      const error = checkField(type, entry.field, formatCelCheckerType(checkValue(checker, entry, scope)))
      if (error === undefined) continue
      // cel-go points at the colon after the name.
      const key = entry.key as CelAstNode
      throw checker.createError('invalid_entry', error, { ...key, start: key.start + entry.field.length })
    }
    return checker.getType(typeName)
  },
  evaluate(evaluator, _, scope) {
    const fields = entries.map(
      (entry) => [entry.field, toEntryValue(entry, evaluator.run(entry.value, scope))] as const,
    )
    return new (type as ResolvedCelMessageType).ctor(typeName, toRecord(fields))
  },
})

function checkField({ fields }: CelMessageType, field: string, actual: string): string | undefined {
  if (field === '') return 'Syntax error: expected a field name'
  const expected = fields === undefined ? 'dyn' : (getOwnProperty(fields, field) ?? '')
  if (expected === actual || expected === 'dyn' || (actual === 'dyn' && expected !== '')) return undefined
  return `expected type of field '${field}' is '${expected}' but provided type is '${actual}'`
}
