/**
 * Ports the calls that act on a named object: `explain`, positional namespaces, the fault methods that are gone, and in
 * faults `end()`, `code` and `{ labels }`.
 */
import ts from 'typescript'
import { type Editor, getCalledName, type PortingRule } from '../rule.ts'

/** The kind and the positional fields of each fault method that is gone. */
const FAULT_METHODS: Readonly<Record<string, readonly [kind: string, ...fields: string[]]>> = {
  reset: ['reset', 'from', 'to'],
  delay: ['delay', 'from', 'to', 'latency'],
  skew: ['skew', 'host', 'offset'],
  fillDisk: ['fill-disk', 'host'],
  zoneOutage: ['zone-outage', 'zone'],
}
const REPAIR_METHODS = ['freeDisk', 'restoreZone']
const KINDS_WITH_STATUS = /^['"`](fail-request|fail-http|break-watch)['"`]/
/** Matches code that yields the handle of a fault or an `always`, or a list of such handles. */
const HANDLE_SOURCE = /\b(inject|always)\(|\bfaults\.list\(/

const getReceiver = ({ expression }: ts.CallExpression): string =>
  ts.isPropertyAccessExpression(expression) ? expression.expression.getText() : ''

function findProperty({ properties }: ts.ObjectLiteralExpression, name: string) {
  return properties.find((property) => property.name?.getText().replaceAll(/['"]/g, '') === name)
}

function portFaultMethod(call: ts.CallExpression, method: string, editor: Editor): void {
  const values = call.arguments.map((argument) => argument.getText())
  const isRepair = REPAIR_METHODS.includes(method) || (['delay', 'skew'].includes(method) && values.at(-1) === '0')
  if (isRepair) return editor.report(call, `in place of ${method}, call stop() on the result of faults.inject`)
  if (!Object.hasOwn(FAULT_METHODS, method)) return
  const [kind, ...fields] = FAULT_METHODS[method] ?? []
  if (fields[0] === 'from' && values[0]?.includes('/')) fields[0] = 'pods'
  else if (fields[0] === 'from' && !/^['"`]/.test(values[0] ?? ''))
    editor.report(call, 'if "from" names pods, rename it to "pods"')
  const properties = values.map((value, i) => (value === fields[i] ? value : `${fields[i]}: ${value}`))
  editor.replace(call, `${getReceiver(call)}.inject({ kind: '${kind}', ${properties.join(', ')} })`)
}

function portCall(call: ts.CallExpression, editor: Editor): void {
  const name = getCalledName(call) ?? ''
  const receiver = getReceiver(call)
  const [first, second, third] = call.arguments
  if (/\bfaults$/.test(receiver)) return portFaultMethod(call, name, editor)
  if (name === 'explain' && ts.isPropertyAccessExpression(call.expression) && call.arguments.length === 1)
    return editor.replace(call.expression.name, 'explainScheduling')
  if (name === 'explain' && receiver === '' && /^['"`].*\bpods?\//.test(first?.getText() ?? ''))
    return editor.report(call, 'explain is now explainScheduling')
  const isLoad = name === 'load' && (/\/.*['"`]$/.test(first?.getText() ?? '') || second?.getText().startsWith('{'))
  const isRemoval = name === 'remove' && /\bstaticPods$/.test(receiver)
  if (third === undefined || ts.isObjectLiteralExpression(third) || !(isLoad || isRemoval)) return
  editor.replace(third, third.getText() === 'namespace' ? '{ namespace }' : `{ namespace: ${third.getText()} }`)
}

/** Finds the code that gives a name its value: a declaration, an assignment, a loop, or the list of a callback. */
function findSource(name: string, scope: ts.Node): ts.Node | undefined {
  const bindsName = (node: ts.Node): boolean =>
    node
      .getText()
      .split(/[^\w$]+/)
      .includes(name)
  const visit = (node: ts.Node): ts.Node | undefined => {
    if (ts.isForOfStatement(node) && bindsName(node.initializer)) return node.expression
    if (ts.isVariableDeclaration(node) && node.initializer && bindsName(node.name)) return node.initializer
    if (ts.isParameter(node) && bindsName(node.name) && ts.isCallExpression(node.parent.parent))
      return node.parent.parent.expression
    const isAssignment = ts.isBinaryExpression(node) && node.operatorToken.kind === ts.SyntaxKind.EqualsToken
    if (isAssignment && node.left.getText() === name) return node.right
    return ts.forEachChild(node, visit)
  }
  return visit(scope) ?? (scope.parent && findSource(name, scope.parent))
}

/** Sockets and HTTP responses have `end` too, so only a value that visibly is a handle is ported. */
function portEnd(access: ts.PropertyAccessExpression, editor: Editor): void {
  const { expression, parent } = access
  const source = ts.isIdentifier(expression) ? findSource(expression.text, parent) : expression
  if (HANDLE_SOURCE.test(source?.getText() ?? '')) return editor.replace(access.name, 'stop')
  const isPlainCall = ts.isCallExpression(parent) && parent.expression === access && parent.arguments.length === 0
  if (isPlainCall && HANDLE_SOURCE.test(access.getSourceFile().text))
    editor.report(access, 'if this ends a fault or an always, write stop()')
}

function portStatus(object: ts.ObjectLiteralExpression, editor: Editor): void {
  const code = findProperty(object, 'code')
  if (code?.name === undefined) return
  const kind = findProperty(object, 'kind')
  const kindText = kind !== undefined && ts.isPropertyAssignment(kind) ? kind.initializer.getText() : ''
  const isInjected = ts.isCallExpression(object.parent) && getCalledName(object.parent) === 'inject'
  if (KINDS_WITH_STATUS.test(kindText) || isInjected)
    return editor.replace(code.name, ts.isShorthandPropertyAssignment(code) ? 'status: code' : 'status')
  const mayBeFault = object.properties.some(ts.isSpreadAssignment) || (kind !== undefined && !/^['"`]/.test(kindText))
  if (mayBeFault && /fail-request|fail-http|break-watch/.test(object.getSourceFile().text))
    editor.report(code, 'if this is a fault, write status in place of code')
}

function portLabels(object: ts.ObjectLiteralExpression, editor: Editor): void {
  const labels = findProperty(object, 'labels')
  const { parent } = object
  const isField = ts.isPropertyAssignment(parent) && ['pods', 'to'].includes(parent.name.getText())
  const isArgument = ts.isCallExpression(parent) && /\bfaults$/.test(getReceiver(parent))
  if (labels === undefined || !(isField || isArgument)) return
  const value = ts.isPropertyAssignment(labels) ? labels.initializer : undefined
  const entries = value !== undefined && ts.isObjectLiteralExpression(value) ? value.properties : undefined
  const pairs = entries?.map((entry) => {
    const isLiteral = ts.isPropertyAssignment(entry) && ts.isStringLiteral(entry.initializer)
    return isLiteral
      ? entry
          .getText()
          .replaceAll(/['"]/g, '')
          .replace(/\s*:\s*/, '=')
      : undefined
  })
  if (pairs === undefined || pairs.includes(undefined))
    return editor.report(labels, "write a selector as text, such as labelSelector: 'app=web'")
  editor.replace(labels, `labelSelector: '${pairs.join(',')}'`)
}

export const rule: PortingRule = (node, editor) => {
  if (ts.isCallExpression(node)) portCall(node, editor)
  if (ts.isPropertyAccessExpression(node) && node.name.text === 'end') portEnd(node, editor)
  const destructuresEnd = ts.isBindingElement(node) && (node.propertyName ?? node.name).getText() === 'end'
  if (destructuresEnd && HANDLE_SOURCE.test(node.getSourceFile().text))
    editor.report(node, 'if this ends a fault or an always, write stop')
  if (ts.isPropertyAccessExpression(node) && ['servers', 'server'].includes(node.name.text)) {
    const isTrafficResult = /\b(request\(|traffic|requests)/.test(node.expression.getText())
    if (isTrafficResult) editor.report(node, "a pod that responds is now named 'shop/pod/NAME'")
  }
  if (!ts.isObjectLiteralExpression(node)) return
  portStatus(node, editor)
  portLabels(node, editor)
}
