/**
 * `drawComponent` becomes `drawStatechart`, and a comparison with `cluster.state(address)` reads the actor's snapshot.
 * The addresses of components remain valid names, so they stay.
 */
import ts from 'typescript'
import { type Editor, getCalledName, type PortingRule } from '../rule.ts'

const RENAMED: ReadonlyMap<string, string> = new Map([
  ['drawComponent', 'drawStatechart'],
  ['DrawComponentOptions', 'DrawStatechartOptions'],
])
const CLUSTER = /^(c|s|t|base|fork)$|[cC]luster(\(\))?$/
const ELECTION = /kube-scheduler\//
const ELECTION_ADVICE =
  "the scheduler's name now gives its work; for the election, use actors({ machine: 'leading-process' })"

export const rule: PortingRule = (node, editor) => {
  if (ts.isIdentifier(node)) return rename(node, editor)
  if (!ts.isCallExpression(node) || node.arguments.length !== 1) return
  const name = getCalledName(node)
  const namesElection = ELECTION.test(node.arguments[0]?.getText() ?? '')
  if ((name === 'actor' || name === 'state') && namesElection) return editor.report(node, ELECTION_ADVICE)
  const { expression } = node
  if (name !== 'state' || !ts.isPropertyAccessExpression(expression)) return
  if (!CLUSTER.test(expression.expression.getText())) return
  const read = portComparison(node, editor) ?? portExpectation(node, editor)
  if (read === undefined) return editor.report(node, 'state is gone; use actor(name).getSnapshot()')
  editor.replace(expression.name, 'actor')
  editor.replaceRange(node.getEnd(), node.getEnd(), `.getSnapshot()${read}`)
}

function rename(node: ts.Identifier, editor: Editor): void {
  const name = RENAMED.get(node.text)
  if (name === undefined) return
  const { parent } = node
  const siblings = ts.isImportSpecifier(parent) ? parent.parent.elements : undefined
  if (!siblings?.some((other) => other.name.text === name)) return editor.replace(node, name)
  const next = siblings[siblings.indexOf(parent as ts.ImportSpecifier) + 1]
  editor.replaceRange(parent.getStart(), next?.getStart() ?? parent.getEnd(), '')
}

/** A dotted path is a nested value, which only `matches` can compare. */
const isTopLevelState = (node: ts.Node | undefined): boolean =>
  node !== undefined && ts.isStringLiteralLike(node) && !node.text.includes('.')

/** Returns the field of the snapshot that takes the place of the state in `state(…) === …`. */
function portComparison({ parent }: ts.CallExpression, editor: Editor): string | undefined {
  if (!ts.isBinaryExpression(parent) || !/^[=!]==$/.test(parent.operatorToken.getText())) return undefined
  if (isTopLevelState(parent.right)) return '.value'
  if (parent.right.getText() !== 'undefined') return undefined
  // A process that has ended may have the status 'stopped', 'done' or 'error'.
  editor.replace(parent.operatorToken, parent.operatorToken.getText() === '===' ? '!==' : '===')
  editor.replace(parent.right, "'active'")
  return '.status'
}

/** The same for `expect(state(…)).toBe(…)`, `toBeUndefined()` and `toBeDefined()`. */
function portExpectation({ parent }: ts.CallExpression, editor: Editor): string | undefined {
  if (!ts.isCallExpression(parent) || getCalledName(parent) !== 'expect') return undefined
  const assertion = parent.parent.parent
  if (!ts.isCallExpression(assertion) || !ts.isPropertyAccessExpression(assertion.expression)) return undefined
  const matcher = assertion.expression.name
  if (matcher.text === 'toBe') return isTopLevelState(assertion.arguments[0]) ? '.value' : undefined
  if (matcher.text !== 'toBeUndefined' && matcher.text !== 'toBeDefined') return undefined
  const negation = matcher.text === 'toBeDefined' ? '' : 'not.'
  editor.replaceRange(matcher.getStart(), assertion.getEnd(), `${negation}toBe('active')`)
  return '.status'
}
