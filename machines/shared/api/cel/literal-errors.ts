/**
 * The checks that cel-go runs on a well-typed expression: literal validation (cel/validator.go) and field names in
 * `has`. Also rejects the methods that cel-js has and Kubernetes lacks.
 */

import {
  type CelAstNode,
  type CelIssue,
  type CelJsError,
  formatCelCheckerType,
  formatCelIssues,
  getCelChildNodes,
  getCelFunctionName,
  getCelNodeErrorOffset,
} from './ast.ts'
import { isCelMacro } from './hooks.ts'
import { formatNoOverload, formatUndeclaredReference } from './type-errors.ts'

interface LiteralCheckContext {
  /** Returns whether evaluating an expression without variables throws. */
  fails(expression: string): boolean
  findError(part: CelAstNode): unknown
}

export function formatCelLiteralErrors(expression: string, root: CelAstNode, context: LiteralCheckContext): string {
  const issues: CelIssue[] = []
  const visit = (node: CelAstNode, allowMixedTypes: boolean): void => {
    issues.push(...checkLiteralArgument(expression, node, context), ...checkHasField(expression, node, context))
    issues.push(...checkMethod(expression, node))
    if (!allowMixedTypes && !isCelMacro(node)) issues.push(...checkHomogeneousLiteral(expression, node))
    const isFormat = node.op === 'rcall' && getCelFunctionName(node) === 'format'
    for (const [i, part] of getCelChildNodes(node).entries()) visit(part, isFormat && i > 0)
  }
  visit(root, false)
  return formatCelIssues(expression, issues)
}

const UNDECLARED_METHODS: ReadonlySet<string> = new Set(['at', 'base64', 'bind', 'hex', 'json'])

function checkMethod(expression: string, node: CelAstNode): readonly CelIssue[] {
  if (node.op !== 'rcall') return []
  const name = getCelFunctionName(node)
  const offset = getCelNodeErrorOffset(expression, node)
  if (name === 'string') return [{ offset, message: formatNoOverload(name, 'bytes.()') }]
  return UNDECLARED_METHODS.has(name) ? [{ offset, message: formatUndeclaredReference(name) }] : []
}

const VALIDATED_FUNCTIONS: ReadonlySet<string> = new Set(['timestamp', 'duration', 'matches'])
/** Rejects a string literal that is not a valid timestamp, duration or regular expression. */
function checkLiteralArgument(
  expression: string,
  node: CelAstNode,
  { fails }: LiteralCheckContext,
): readonly CelIssue[] {
  const name = getCelFunctionName(node)
  const last = VALIDATED_FUNCTIONS.has(name) ? getCelChildNodes(node).at(-1) : undefined
  if (last?.op !== 'value' || typeof last.args !== 'string') return []
  const literal = expression.slice(last.start, last.end)
  if (!fails(name === 'matches' ? `matches('', ${literal})` : `${name}(${literal})`)) return []
  return [{ offset: last.start, message: `invalid ${name} argument` }]
}

/** Rejects `has()` on an undefined field, such as `has(request.nope)`. */
function checkHasField(expression: string, node: CelAstNode, { findError }: LiteralCheckContext): readonly CelIssue[] {
  const [field] = getCelFunctionName(node) === 'has' ? getCelChildNodes(node) : []
  if (field === undefined || (findError(field) as CelJsError | undefined)?.code !== 'no_such_key') return []
  return [
    {
      offset: getCelNodeErrorOffset(expression, node),
      message: `undefined field '${(field.args as [CelAstNode, string])[1]}'`,
    },
  ]
}

/** The elements of a list literal must have the same type, as must the keys and the values of a map literal. */
function checkHomogeneousLiteral(expression: string, { op, args }: CelAstNode): readonly CelIssue[] {
  if (op === 'list') return checkSameType(expression, args as readonly CelAstNode[])
  if (op !== 'map') return []
  const entries = args as readonly (readonly [CelAstNode, CelAstNode])[]
  return [0, 1].flatMap((side) =>
    checkSameType(
      expression,
      entries.map((entry) => entry[side] as CelAstNode),
    ),
  )
}
function checkSameType(expression: string, [first, ...others]: readonly CelAstNode[]): readonly CelIssue[] {
  const expectedType = formatCelCheckerType(first?.checkedType)
  const mismatch = others.find(({ checkedType }) => {
    const actualType = formatCelCheckerType(checkedType)
    return actualType !== expectedType && !hasDynamicElements(actualType) && !hasDynamicElements(expectedType)
  })
  if (mismatch === undefined) return []
  const message = `expected type '${expectedType}' but found '${formatCelCheckerType(mismatch.checkedType)}'`
  return [{ offset: getCelNodeErrorOffset(expression, mismatch), message }]
}
/** A container of `dyn`, such as an empty list, is compatible with any other element. */
const hasDynamicElements = (type: string): boolean => /\(.*dyn\)/.test(type)
