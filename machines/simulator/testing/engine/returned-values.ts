/** Reads a condition's source text. The answer is a guess, so it may cause a warning, but never a verdict. */
import { type Expression, type Function as FunctionNode, type Node, parseExpressionAt } from 'acorn'
import { recursive } from 'acorn-walk'
import { LRUCache } from 'lru-cache'

/** The name may be qualified or extended, as in `(0, import_vitest.expect)(…)` and `assertReady(…)`. */
const ASSERTION_NAME = /\b(?:assert|expect)(?![a-z])/

/** A script creates its functions anew in each run, so the key is their text. */
const answers = new LRUCache<string, boolean>({ max: 500, memoMethod: (source) => analyze(source) })

/**
 * Whether a function is written to return a value other than an assertion's result, so that `undefined` from it
 * probably means that something is missing. False if the source cannot be parsed, as for a bound function.
 */
export const returnsValue = (source: string): boolean => answers.memo(source)

function analyze(source: string): boolean {
  // The text of a method is not an expression, unless it is put into an object.
  for (const text of [source, `{${source}}`]) {
    const body = parseFunction(text)?.body
    if (body === undefined) continue
    const isValue = (result: Expression): boolean => !isAssertionResult(result, text)
    if (body.type !== 'BlockStatement') return isValue(body)
    const lastStatementStart = body.body.at(-1)?.start ?? 0
    // An early exit such as `if (!pod) return false` may precede a block of assertions.
    const isEarlyExit = (result: Expression): boolean => result.start < lastStatementStart && isNeverUndefined(result)
    return listReturnedExpressions(body).some((result) => isValue(result) && !isEarlyExit(result))
  }
  return false
}

function parseFunction(text: string): FunctionNode | undefined {
  let found: FunctionNode | undefined
  try {
    const expression = parseExpressionAt(text, 0, { ecmaVersion: 'latest', sourceType: 'module' })
    recursive(expression, undefined, {
      Function(node) {
        found = node
      },
    })
  } catch (error) {
    if (!(error instanceof SyntaxError)) throw error
  }
  return found
}

function listReturnedExpressions(body: Node): Expression[] {
  const results: Expression[] = []
  recursive(body, undefined, {
    Function() {
      // What a nested function returns is not the condition's result.
    },
    ReturnStatement({ argument }) {
      if (argument) results.push(argument)
    },
  })
  return results
}

const isNeverUndefined = (node: Expression): boolean =>
  node.type === 'Literal' ||
  node.type === 'BinaryExpression' ||
  (node.type === 'UnaryExpression' && node.operator === '!')

function isAssertionResult(node: Expression, text: string): boolean {
  const nodeText = text.slice(node.start, node.end)
  switch (node.type) {
    case 'AwaitExpression':
    case 'UnaryExpression':
      return isAssertionResult(node.argument, text)
    case 'SequenceExpression':
      return isAssertionResult(node.expressions.at(-1) as Expression, text)
    case 'LogicalExpression':
      return isAssertionResult(node.right, text)
    case 'ConditionalExpression':
      return isAssertionResult(node.consequent, text) || isAssertionResult(node.alternate, text)
    case 'ChainExpression':
      return nodeText.includes('.forEach(')
    case 'CallExpression':
      // If the function names no assertion at all, then it has made them through a helper, such as this call.
      return ASSERTION_NAME.test(nodeText) || !ASSERTION_NAME.test(text)
    default:
      return false
  }
}
