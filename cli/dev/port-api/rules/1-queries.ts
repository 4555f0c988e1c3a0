/**
 * A positional namespace of `get`, `object`, `exists`, `events`, `watch$` and a controller's `client.get` becomes
 * `{ namespace }`, `object` becomes `get`, and `matchingLabels` becomes `labelSelector`.
 */
import ts from 'typescript'
import { type Editor, getCalledName, type PortingRule } from '../rule.ts'

/** Other objects with a method `get` or `object`, such as Valibot, YAML nodes, web servers and the simulator's readers. */
const OTHER_RECEIVERS = /^(v|z|fc|yup|Joi|Reflect|https?|axios|app|router|api|node|list|this|snapshot|reader|queries)$/
const CLUSTER_RECEIVERS = /^(c|.*[cC]luster|fork|copy)$/
/** The position of the namespace in the old calls. */
const NAMESPACE_POSITIONS: Readonly<Record<string, number>> = { get: 1, object: 2, exists: 2, events: 1, watch$: 1 }

export const rule: PortingRule = (node, editor) => {
  if (ts.isPropertyAssignment(node) && node.name.getText() === 'matchingLabels') portMatchingLabels(node, editor)
  if (ts.isShorthandPropertyAssignment(node) && node.name.text === 'matchingLabels')
    editor.report(node, "write labelSelector as text, such as 'app=web'")
  if (ts.isCallExpression(node)) portCall(node, editor)
}

function portCall(call: ts.CallExpression, editor: Editor): void {
  const method = getCalledName(call) ?? ''
  if (!Object.hasOwn(NAMESPACE_POSITIONS, method) || !isQuery(call, method)) return
  const { expression } = call
  const isClient = /[cC]lient$/.test(getReceiverName(call) ?? '')
  if (method === 'object') {
    if (ts.isPropertyAccessExpression(expression)) editor.replace(expression.name, 'get')
    else editor.report(call, 'take get in place of object from the cluster, and call it')
  }

  const namespace = call.arguments[isClient ? 2 : (NAMESPACE_POSITIONS[method] as number)]
  if (namespace === undefined || isOptionsOrFunction(namespace) || /^(true|false|\d+)$/.test(namespace.getText()))
    return
  if (namespace.getText() === 'namespace') editor.replace(namespace, '{ namespace }')
  else {
    // Two insertions leave room for the edits of a nested call.
    editor.replaceRange(namespace.getStart(), namespace.getStart(), '{ namespace: ')
    editor.replaceRange(namespace.getEnd(), namespace.getEnd(), ' }')
  }
  const [first] = call.arguments
  if (method === 'events' && first?.getText() === 'undefined')
    editor.replaceRange(first.getStart(), namespace.getStart(), '')
}

function isQuery(call: ts.CallExpression, method: string): boolean {
  const [first] = call.arguments
  if (first === undefined || isOptionsOrFunction(first)) return false
  const receiver = getReceiverName(call)
  if (receiver === undefined) return isDestructured(call, method)
  if (OTHER_RECEIVERS.test(receiver)) return false
  if (method !== 'get' || CLUSTER_RECEIVERS.test(receiver)) return true
  // A controller's `client.get` has three arguments, and an HTTP client's begins with a URL.
  if (ts.isStringLiteralLike(first)) return /^[a-zA-Z][\w.-]*$/.test(first.text)
  return /[cC]lient$/.test(receiver) && !/url|path/i.test(first.getText())
}

/** Returns `cluster` for `run.cluster.get()`, `fork` for `cluster.fork().get()`, and undefined for `get()`. */
function getReceiverName({ expression }: ts.CallExpression): string | undefined {
  if (!ts.isPropertyAccessExpression(expression)) return undefined
  let receiver: ts.Expression = expression.expression
  if (ts.isNewExpression(receiver)) return 'this'
  if (ts.isCallExpression(receiver)) receiver = receiver.expression
  return ts.isPropertyAccessExpression(receiver) ? receiver.name.text : receiver.getText()
}

/** Whether a function around the call takes `name` from its parameter, as the body of a scenario does. */
function isDestructured(call: ts.Node, name: string): boolean {
  const bindsName = ({ name: pattern }: ts.ParameterDeclaration): boolean =>
    ts.isObjectBindingPattern(pattern) && pattern.elements.some((element) => element.name.getText() === name)
  return ts.findAncestor(call, (node) => ts.isFunctionLike(node) && node.parameters.some(bindsName)) !== undefined
}

function isOptionsOrFunction(node: ts.Expression): boolean {
  if (ts.isAsExpression(node)) return isOptionsOrFunction(node.expression)
  return ts.isObjectLiteralExpression(node) || ts.isFunctionLike(node) || ts.isSpreadElement(node)
}

function portMatchingLabels(property: ts.PropertyAssignment, editor: Editor): void {
  const { initializer } = property
  const labels = ts.isObjectLiteralExpression(initializer) ? initializer.properties.map(formatLabel) : [undefined]
  if (labels.includes(undefined)) return editor.report(property, "write labelSelector as text, such as 'app=web'")
  const text = labels.join(',')
  editor.replace(property, text.includes('${') ? `labelSelector: \`${text}\`` : `labelSelector: '${text}'`)
}

function formatLabel(label: ts.ObjectLiteralElementLike): string | undefined {
  if (ts.isShorthandPropertyAssignment(label)) return `${label.name.text}=\${${label.name.text}}`
  if (!ts.isPropertyAssignment(label) || ts.isComputedPropertyName(label.name)) return undefined
  const { name, initializer } = label
  if (ts.isStringLiteralLike(initializer)) return `${name.text}=${initializer.text}`
  return `${name.text}=\${${initializer.getText()}}`
}
