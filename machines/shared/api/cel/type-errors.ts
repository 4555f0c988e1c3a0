/** Translates cel-js type errors into the messages of cel-go (checker/errors.go). */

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
import { CEL_ITERATION_COSTS } from './call-cost.ts'
import { isCelMacro } from './hooks.ts'

/** The access to the CEL environment that error translation needs. */
export interface CelTypeCheckContext {
  /** Type-checks a subexpression and returns its error, if any. */
  findError(child: CelAstNode): unknown
  readonly functions: ReadonlySet<string>
}

export const formatCelTypeErrors = (expression: string, root: CelAstNode, context: CelTypeCheckContext): string =>
  formatCelIssues(expression, collectIssues(expression, root, context))

/** Collects the innermost type errors. Errors that only follow from an invalid subexpression are omitted. */
function collectIssues(expression: string, node: CelAstNode, context: CelTypeCheckContext): readonly CelIssue[] {
  const error = context.findError(node) as CelJsError | undefined
  if (error === undefined) return []
  const childIssues = getCheckableChildren(node).flatMap((child) => collectIssues(expression, child, context))
  const name = getCelFunctionName(node)
  if (name !== '' && !isDeclared(node, context))
    return [
      ...childIssues,
      { offset: getCelNodeErrorOffset(expression, node), message: formatUndeclaredReference(name) },
    ]
  if (childIssues.length > 0) return childIssues
  const culprit = error.code === 'invalid_condition_type' && node.op === '?:' ? node : (error.node ?? node)
  return translateError(expression, error, culprit, context)
}

/** With other argument counts than the environment's, these names are undeclared. */
const MACRO_NAMES: ReadonlySet<string> = new Set([...CEL_ITERATION_COSTS.keys(), 'has', 'optMap', 'optFlatMap'])
const isMacro = (node: CelAstNode): boolean => MACRO_NAMES.has(getCelFunctionName(node)) && isCelMacro(node)
const isDeclared = (node: CelAstNode, { functions }: CelTypeCheckContext): boolean =>
  isMacro(node) || (functions.has(getCelFunctionName(node)) && !MACRO_NAMES.has(getCelFunctionName(node)))

/**
 * Returns the children that can be type-checked in isolation. Macro arguments cannot, because they may use the macro's
 * variable.
 */
function getCheckableChildren(node: CelAstNode): readonly CelAstNode[] {
  if (!isMacro(node)) return getCelChildNodes(node)
  return node.op === 'rcall' ? getCelChildNodes(node).slice(0, 1) : []
}

function translateError(
  expression: string,
  { code, summary, message }: CelJsError,
  node: CelAstNode,
  context: CelTypeCheckContext,
): readonly CelIssue[] {
  const offset = getCelNodeErrorOffset(expression, node)
  const children = getCelChildNodes(node)
  const types = children.map(({ checkedType }) => formatCelCheckerType(checkedType))
  switch (code) {
    case 'unknown_variable':
      return [{ offset, message: formatUndeclaredReference(node.args as string) }]
    case 'no_such_key':
      return [{ offset, message: `undefined field '${(node.args as [CelAstNode, string])[1]}'` }]
    case 'cannot_index_type':
      return [{ offset, message: `type '${types[0]}' does not support field selection` }]
    case 'invalid_macro_argument':
      return [{ offset: node.start, message: 'invalid argument to has() macro' }]
    case 'invalid_logical_operand':
      return children.filter(isNonBoolean).map((child) => ({
        offset: getCelNodeErrorOffset(expression, child),
        message: `expected type 'bool' but found '${formatCelCheckerType(child.checkedType)}'`,
      }))
    case 'no_such_overload':
    case 'invalid_index_type':
    case 'invalid_condition_type':
    case 'incompatible_ternary_branches':
      return [{ offset, message: formatNoOverload(operatorName(node), `(${types.join(', ')})`) }]
    case 'no_matching_overload':
      return [{ offset, message: formatCallError(node, types, context) }]
    default:
      return [{ offset, message: summary ?? message }]
  }
}

export const formatUndeclaredReference = (name: string): string => `undeclared reference to '${name}' (in container '')`
export const formatNoOverload = (name: string, argumentTypes: string): string =>
  `found no matching overload for '${name}' applied to '${argumentTypes}'`
const isNonBoolean = ({ checkedType }: CelAstNode): boolean =>
  checkedType !== undefined && checkedType.kind !== 'dyn' && checkedType.name !== 'bool'

function formatCallError(node: CelAstNode, types: readonly string[], context: CelTypeCheckContext): string {
  const name = getCelFunctionName(node)
  if (!isDeclared(node, context)) return formatUndeclaredReference(name)
  const [receiver, ...argumentTypes] = types
  return formatNoOverload(
    name,
    node.op === 'rcall' ? `${receiver}.(${argumentTypes.join(', ')})` : `(${types.join(', ')})`,
  )
}

const OPERATORS: Readonly<Record<string, string>> = { '?:': '_?_:_', in: '@in', '[]': '_[_]' }
const operatorName = ({ op }: CelAstNode): string => OPERATORS[op] ?? (op.endsWith('_') ? op : `_${op}_`)
