/** Hooks into the syntax tree of cel-js, which has no public API for observing evaluation. They depend on its pinned version. */

import { parseDuration } from '#base/time/duration'
import { type CelAstNode, type CelType, getCelChildNodes, getCelFunctionName } from './ast.ts'
import type { CelChecker, CelMacro } from './macro.ts'
import { mergeUnordered } from './unordered-lists.ts'
import { areCelValuesEqual } from './values.ts'

interface Evaluable {
  evaluate(evaluator: unknown, self: unknown, context: unknown): unknown
}
interface Macro extends Evaluable {
  typeCheck(checker: { check(node: CelAstNode, context: unknown): unknown }, self: Macro, context: unknown): unknown
  /** For `has`: the field selections from the outermost inwards, then the expression that they start from. */
  macroHasProps?: readonly CelAstNode[]
}
interface TemplateType extends CelType {
  readonly hasPlaceholderType: boolean
  templated(registry: unknown, bindings: ReadonlyMap<string, string>): TemplateType
}
interface InternalNode extends CelAstNode, Evaluable {
  readonly meta: Evaluable & { readonly alternate?: Evaluable; readonly macro?: Macro }
  /** Applies the function or operator to its evaluated operands. The type checker sets it. */
  handle?: (...parameters: unknown[]) => unknown
  check(checker: CelChecker, self: CelAstNode, scope: unknown): TemplateType
  setMeta(key: string, value: unknown): void
}

/** Makes `macro` check and evaluate a node. It must be called before type checking. */
export const setCelMacro = (node: CelAstNode, macro: CelMacro): void => (node as InternalNode).setMeta('macro', macro)

export function isCelMacro(node: CelAstNode): boolean {
  const { alternate, macro } = (node as InternalNode).meta
  return (alternate ?? macro) !== undefined
}

/** Calls `listener` each time a type-checked node is about to be evaluated. */
export function addCelEvaluationHook(node: CelAstNode, listener: () => void): void {
  const internal = node as InternalNode
  const { meta } = internal
  const expansion = meta.alternate ?? meta.macro
  internal.evaluate = (evaluator, _, context) => {
    listener()
    return (expansion ?? meta).evaluate(evaluator, expansion ?? node, context)
  }
}

const BINARY_OPERATORS: ReadonlySet<string> = new Set('== != in + - * / % < <= > >='.split(' '))

/** Calls `listener` with the operands of a type-checked function call or binary operator. Other nodes are ignored. */
export function addCelCallHook(node: CelAstNode, listener: (operands: unknown[]) => void): void {
  const internal = node as InternalNode
  const { handle } = internal
  const isBinary = BINARY_OPERATORS.has(node.op)
  if (handle === undefined || (!isBinary && getCelFunctionName(node) === '')) return
  internal.handle = (first, second, third, fourth) => {
    listener(isBinary ? [first, second] : (first as unknown[]))
    return handle(first, second, third, fourth)
  }
}

/** Lets `has` test a field of any expression, as in `has(self[0].name)`. It must be called before type checking. */
export function allowCelHasOnAnyExpression(node: CelAstNode): void {
  const parts = getCelChildNodes(node)
  for (const part of parts) allowCelHasOnAnyExpression(part)
  const { macro } = (node as InternalNode).meta
  if (macro === undefined || getCelFunctionName(node) !== 'has' || parts[0]?.op !== '.') return
  const chain = selectionChain(parts[0])
  const typeCheck = macro.typeCheck.bind(macro)
  macro.macroHasProps = chain
  macro.typeCheck = (checker, self, context) => {
    checker.check(chain.at(-1) as CelAstNode, context)
    return typeCheck(checker, self, context)
  }
}
const selectionChain = (node: CelAstNode): readonly CelAstNode[] =>
  node.op === '.' || node.op === '.?' ? [node, ...selectionChain(getCelChildNodes(node)[0] as CelAstNode)] : [node]

const DYNAMIC_BINDINGS = new Map([['A', 'dyn']])

/**
 * Makes the element type `dyn` in the result of a list method whose receiver is `dyn`, as in `object.items.first()`.
 * cel-js leaves it a type parameter, whose fields cannot be selected. It must be called before type checking.
 */
export function bindCelTypeParameters(node: CelAstNode): void {
  const parts = getCelChildNodes(node)
  for (const part of parts) bindCelTypeParameters(part)
  if (node.op !== 'rcall') return
  const internal = node as InternalNode
  const check = internal.check.bind(internal)
  internal.check = (checker, self, scope) => {
    const type = check(checker, self, scope)
    const isUnbound = type.hasPlaceholderType && parts[0]?.checkedType?.kind === 'dyn'
    return isUnbound ? type.templated(checker.registry, DYNAMIC_BINDINGS) : type
  }
}

/** Validates arguments of `duration` up front, because cel-js takes cubic time to reject a long run of digits. */
export function guardCelDurationCalls(node: CelAstNode): void {
  for (const part of getCelChildNodes(node)) guardCelDurationCalls(part)
  if (getCelFunctionName(node) !== 'duration') return
  addCelCallHook(node, (operands) => {
    const [text] = operands
    if (typeof text !== 'string') return
    if (parseDuration(text) === undefined)
      throw new Error("type conversion error from 'string' to 'google.protobuf.Duration'")
    // Go also accepts the Greek letter mu, which cel-js does not know.
    operands[0] = text.replaceAll('\u03bc', 'u')
  })
}

const isCollection = (value: unknown): boolean =>
  Array.isArray(value) || (value as object | null)?.constructor === Object

/** Each returns undefined for the operands that it leaves to cel-js. */
const COLLECTION_OPERATORS = new Map<string, (left: unknown, right: unknown) => unknown>([
  ['==', (left, right) => (isCollection(left) && areCelValuesEqual(left, right) ? true : undefined)],
  ['!=', (left, right) => (isCollection(left) && areCelValuesEqual(left, right) ? false : undefined)],
  ['in', (left, right) => (isCollection(left) && contains(right, left) ? true : undefined)],
  ['+', (left, right) => (Array.isArray(left) && Array.isArray(right) ? mergeUnordered(left, right) : undefined)],
])
const contains = (list: unknown, item: unknown): boolean =>
  Array.isArray(list) && list.some((element) => areCelValuesEqual(element, item))

/** Makes the operators of a type-checked expression respect set and map lists, at any depth of their operands. */
export function respectCelListTypes(node: CelAstNode): void {
  for (const part of getCelChildNodes(node)) respectCelListTypes(part)
  const internal = node as InternalNode
  const { handle } = internal
  const operator = COLLECTION_OPERATORS.get(node.op)
  if (handle === undefined || operator === undefined) return
  internal.handle = (left, right, third, fourth) => operator(left, right) ?? handle(left, right, third, fourth)
}
