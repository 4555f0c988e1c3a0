/** The cel-js syntax tree, and helpers that format error positions and type names like cel-go. */
import { getOwnProperty } from '#base/collections/own-property'

export interface CelAstNode {
  readonly op: string
  readonly args: unknown
  readonly start: number
  readonly end: number
  readonly checkedType?: CelType
}
export interface CelType {
  readonly kind: string
  readonly name: string
  readonly keyType?: CelType
  readonly valueType?: CelType
}
/** An error thrown by cel-js. */
export interface CelJsError {
  readonly code?: string
  readonly summary?: string
  readonly message: string
  readonly node?: CelAstNode
  readonly range?: { readonly start: number; readonly end: number }
}

/** Returns the direct subexpressions of a syntax tree node. */
export function getCelChildNodes({ op, args }: CelAstNode): readonly CelAstNode[] {
  if (op === 'call') return (args as [string, CelAstNode[]])[1]
  if (op === 'rcall') {
    const [, receiver, callArgs] = args as [string, CelAstNode, CelAstNode[]]
    return [receiver, ...callArgs]
  }
  return (Array.isArray(args) ? args.flat() : [args]).filter(isNode)
}
const isNode = (part: unknown): part is CelAstNode => typeof part === 'object' && part !== null && 'op' in part

/** Returns the name of the function that a node calls, or `''` if the node is not a call. */
export const getCelFunctionName = ({ op, args }: CelAstNode): string =>
  op === 'call' || op === 'rcall' ? stripCelOverridePrefix((args as [string])[0]) : ''

/** The prefix under which overrides of cel-js functions are registered. Error messages omit it. */
const OVERRIDE_PREFIX = 'own_'
export const addCelOverridePrefix = (name: string): string => `${OVERRIDE_PREFIX}${name}`
export const stripCelOverridePrefix = (name: string): string =>
  name.startsWith(OVERRIDE_PREFIX) ? name.slice(OVERRIDE_PREFIX.length) : name

/** A CEL compilation error and its character offset in the expression. */
export interface CelIssue {
  readonly offset: number
  readonly message: string
}

/**
 * Formats issues in source order like cel-go: `ERROR: <input>:1:5: undefined field 'nope'`, then the source line and a
 * caret.
 */
export function formatCelIssues(expression: string, issues: readonly CelIssue[]): string {
  const lines = expression.split('\n')
  const sorted = [...issues].sort((a, b) => a.offset - b.offset)
  return sorted
    .map(({ offset, message }) => {
      const before = expression.slice(0, offset)
      const line = before.split('\n').length
      const column = Array.from(before.slice(before.lastIndexOf('\n') + 1)).length
      return `ERROR: <input>:${line}:${column + 1}: ${message}\n | ${lines[line - 1]}\n | ${'.'.repeat(column)}^`
    })
    .join('\n')
}

/**
 * Returns the offset at which cel-go reports a node: its operator, the parenthesis of a call or the dot of a field
 * selection.
 */
export function getCelNodeErrorOffset(expression: string, node: CelAstNode): number {
  const { op, start, end } = node
  const [first] = getCelChildNodes(node)
  if (op === 'call') return expression.indexOf('(', start)
  if (op === 'rcall') return expression.indexOf('(', expression.indexOf(getCelFunctionName(node), first?.end))
  if (first === undefined || op.endsWith('_') || op === 'list' || op === 'map') return start
  const token = op === '?:' ? '?' : op === '[]' ? '[' : op === '.?' ? '.' : op
  const offset = expression.indexOf(token, first.end)
  return offset < 0 || offset > end ? start : offset
}

/** Maps cel-js type names to cel-go's. For example, `object.request` is the type of the `request` variable. */
const CEL_GO_TYPE_NAMES: Readonly<Record<string, string>> = {
  null: 'null_type',
  'object.request': 'kubernetes.AdmissionRequest',
  'object.request.kind': 'kubernetes.GroupVersionKind',
  'object.request.resource': 'kubernetes.GroupVersionResource',
  'object.request.userInfo': 'kubernetes.UserInfo',
  'object.namespaceObject': 'kubernetes.Namespace',
}
/** Formats a type in cel-go's notation, such as `list(string)`. */
export function formatCelType(type: CelType | undefined): string {
  if (type === undefined) return 'dyn'
  const { kind, name, keyType, valueType } = type
  if (kind === 'list') return `list(${formatCelType(valueType)})`
  if (kind === 'map') return `map(${formatCelType(keyType)}, ${formatCelType(valueType)})`
  if (kind === 'optional') return `optional_type(${formatCelType(valueType)})`
  return kind === 'dyn' || kind === 'param' ? 'dyn' : (getOwnProperty(CEL_GO_TYPE_NAMES, name) ?? name)
}
/** The short type names that cel-go's type checker uses in errors. */
const CHECKER_TYPE_NAMES: Readonly<Record<string, string>> = {
  'google.protobuf.Timestamp': 'timestamp',
  'google.protobuf.Duration': 'duration',
  null_type: 'null',
}
export const formatCelCheckerType = (type: CelType | undefined): string => {
  const text = formatCelType(type)
  return getOwnProperty(CHECKER_TYPE_NAMES, text) ?? text
}
