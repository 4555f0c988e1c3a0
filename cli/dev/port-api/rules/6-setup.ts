/** `kubectl.apply(manifests, flags)` becomes `kubectl('apply -f - FLAGS', { stdin: manifests })`, and `create` likewise. */
import ts from 'typescript'
import type { PortingRule } from '../rule.ts'

/** Returns undefined for an option that is not a literal flag, such as `within` or a variable. */
function toFlag(property: ts.ObjectLiteralElementLike): string | undefined {
  if (!ts.isPropertyAssignment(property) || property.name.getText() === 'within') return undefined
  const flag = `--${property.name.getText().replace(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`)}`
  const value = property.initializer
  if (value.kind === ts.SyntaxKind.TrueKeyword) return flag
  return ts.isStringLiteral(value) ? `${flag}=${value.text}` : undefined
}

function listFlags(options: ts.Expression | undefined): (string | undefined)[] {
  if (options === undefined) return []
  return ts.isObjectLiteralExpression(options) ? options.properties.map(toFlag) : [undefined]
}

export const rule: PortingRule = (node, editor) => {
  if (!ts.isCallExpression(node) || !ts.isPropertyAccessExpression(node.expression)) return
  const { expression: kubectl, name } = node.expression
  const [manifests, options] = node.arguments
  if (!['apply', 'create'].includes(name.text) || !/\bkubectl$/.test(kubectl.getText()) || manifests === undefined)
    return
  const flags = listFlags(options)
  if (flags.includes(undefined))
    return editor.report(node, `write kubectl('${name.text} -f - FLAGS', { stdin: manifests })`)

  const line = [name.text, '-f', '-', ...flags].join(' ')
  const { parent } = node
  const readsStdout = ts.isPropertyAccessExpression(parent) && parent.name.text === 'stdout'
  editor.replaceRange(kubectl.getEnd(), manifests.getStart(), `('${line}', { stdin: `)
  editor.replaceRange(manifests.getEnd(), (readsStdout ? parent : node).getEnd(), ' })')
  const isResultUnused = ts.isExpressionStatement(parent) || ts.isVoidExpression(parent) || ts.isArrowFunction(parent)
  if (!readsStdout && !isResultUnused)
    editor.report(node, 'a command line returns only stdout; for the whole result, use kubectl.attempt')
}
