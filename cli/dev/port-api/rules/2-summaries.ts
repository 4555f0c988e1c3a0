/**
 * Summaries take `{ namespace }` in place of a positional namespace, a pod's `node` becomes `nodeName`, and the items of
 * `pods` and `activePods` are summaries, whose `metadata`, `spec` and `status` are in `object`.
 */
import ts from 'typescript'
import { type Editor, getCalledName, type PortingRule } from '../rule.ts'

const WORKLOAD_QUERIES = ['deployment', 'statefulSet', 'daemonSet', 'job', 'cronJob', 'release']
const POD_LISTS = ['pods', 'activePods']
const OBJECT_FIELDS = ['apiVersion', 'kind', 'metadata', 'spec', 'status']
/** Only fields that stay readable replace a path, because the others throw once they have changed. */
const LASTING_FIELDS: Readonly<Record<string, string>> = {
  'metadata.name': 'name',
  'metadata.namespace': 'namespace',
  'spec.nodeName': 'nodeName',
}
const METHODS_THAT_GIVE_A_LIST = ['filter', 'slice', 'sort', 'toSorted', 'toReversed']
const METHODS_THAT_GIVE_AN_ITEM = ['at', 'find', 'findLast']
/** The positions of the callback's parameters that receive an item. */
const ITEM_PARAMETERS: Readonly<Record<string, readonly number[]>> = {
  ...Object.fromEntries(
    ['every', 'some', 'filter', 'find', 'findLast', 'findIndex', 'map', 'flatMap', 'forEach'].map((name) => [
      name,
      [0],
    ]),
  ),
  reduce: [1],
  sort: [0, 1],
  toSorted: [0, 1],
}

type Value = 'workload' | 'named pod' | 'pod list' | 'listed pod' | undefined
type Declaration = ts.VariableDeclaration | ts.ParameterDeclaration | ts.BindingElement

function findInBinding(declaration: Declaration, name: string): Declaration | undefined {
  if (ts.isIdentifier(declaration.name)) return declaration.name.text === name ? declaration : undefined
  const elements = [...declaration.name.elements].filter(ts.isBindingElement)
  return elements.map((element) => findInBinding(element, name)).find((found) => found !== undefined)
}

function listDeclarations(scope: ts.Node): readonly Declaration[] {
  if (ts.isFunctionLike(scope)) return scope.parameters
  if (ts.isForOfStatement(scope) && ts.isVariableDeclarationList(scope.initializer))
    return scope.initializer.declarations
  if (!ts.isBlock(scope) && !ts.isSourceFile(scope)) return []
  return scope.statements
    .filter(ts.isVariableStatement)
    .flatMap(({ declarationList }) => [...declarationList.declarations])
}

function findDeclaration(identifier: ts.Identifier): Declaration | undefined {
  for (let scope: ts.Node | undefined = identifier.parent; scope !== undefined; scope = scope.parent)
    for (const declaration of listDeclarations(scope)) {
      const found = findInBinding(declaration, identifier.text)
      if (found !== undefined) return found
    }
  return undefined
}

/** Many tests have a function `pod` or `deployment` that builds a manifest, so a bare name has to be destructured. */
function getQueryName(call: ts.CallExpression): string | undefined {
  if (!ts.isIdentifier(call.expression)) return getCalledName(call)
  const declaration = findDeclaration(call.expression)
  return declaration !== undefined && ts.isBindingElement(declaration) ? call.expression.text : undefined
}

const getBoundField = ({ propertyName, name }: ts.BindingElement): string => (propertyName ?? name).getText()

function classifyCall(call: ts.CallExpression): Value {
  const name = getQueryName(call) ?? ''
  if (WORKLOAD_QUERIES.includes(name)) return 'workload'
  if (name === 'pod') return 'named pod'
  if (!ts.isPropertyAccessExpression(call.expression) || classify(call.expression.expression) !== 'pod list')
    return undefined
  if (METHODS_THAT_GIVE_A_LIST.includes(name)) return 'pod list'
  return METHODS_THAT_GIVE_AN_ITEM.includes(name) ? 'listed pod' : undefined
}

/** Returns the positions of the parameters that receive a pod, if `callback` is passed to a method of a pod list. */
function listPodParameters(callback: ts.Node): readonly number[] {
  const call = callback.parent
  if (!ts.isCallExpression(call) || call.arguments[0] !== callback || !ts.isPropertyAccessExpression(call.expression))
    return []
  const { name, expression } = call.expression
  if (!Object.hasOwn(ITEM_PARAMETERS, name.text) || classify(expression) !== 'pod list') return []
  return ITEM_PARAMETERS[name.text] ?? []
}

function classifyDeclaration(declaration: Declaration): Value {
  if (ts.isParameter(declaration)) {
    const position = declaration.parent.parameters.indexOf(declaration)
    return listPodParameters(declaration.parent).includes(position) ? 'listed pod' : undefined
  }
  if (ts.isBindingElement(declaration)) {
    const whole = classifyDeclaration(declaration.parent.parent)
    if (ts.isObjectBindingPattern(declaration.parent))
      return whole === 'workload' && POD_LISTS.includes(getBoundField(declaration)) ? 'pod list' : undefined
    if (whole !== 'pod list') return undefined
    return declaration.dotDotDotToken === undefined ? 'listed pod' : 'pod list'
  }
  const loop = declaration.parent.parent
  if (ts.isForOfStatement(loop)) return classify(loop.expression) === 'pod list' ? 'listed pod' : undefined
  return declaration.initializer && classify(declaration.initializer)
}

/** Follows an expression back to a query, within its file. */
function classify(node: ts.Node): Value {
  if (ts.isNonNullExpression(node) || ts.isParenthesizedExpression(node)) return classify(node.expression)
  if (ts.isCallExpression(node)) return classifyCall(node)
  if (ts.isElementAccessExpression(node)) return classify(node.expression) === 'pod list' ? 'listed pod' : undefined
  if (ts.isPropertyAccessExpression(node))
    return POD_LISTS.includes(node.name.text) && classify(node.expression) === 'workload' ? 'pod list' : undefined
  if (!ts.isIdentifier(node)) return undefined
  const declaration = findDeclaration(node)
  // An initializer that mentions its own variable would be followed for ever.
  const isInOwnDeclaration = ts.findAncestor(node, (ancestor) => ancestor === declaration) !== undefined
  if (declaration === undefined || isInOwnDeclaration) return undefined
  return classifyDeclaration(declaration)
}

function portNamespace(call: ts.CallExpression, editor: Editor): void {
  const name = getQueryName(call) ?? ''
  if (name === 'replicaSet') editor.report(call, "replicaSet has been removed: use get('replicaset', name)")
  if (name !== 'workloads' && name !== 'pod' && !WORKLOAD_QUERIES.includes(name)) return
  const namespace = call.arguments[name === 'workloads' ? 0 : 1]
  if (namespace === undefined || namespace !== call.arguments.at(-1) || ts.isObjectLiteralExpression(namespace)) return
  // Inserting leaves the argument itself to other edits.
  const opening = namespace.getText() === 'namespace' ? '{ ' : '{ namespace: '
  editor.replaceRange(namespace.getStart(), namespace.getStart(), opening)
  editor.replaceRange(namespace.getEnd(), namespace.getEnd(), ' }')
}

function portField(access: ts.PropertyAccessExpression, editor: Editor): void {
  const { name, expression, parent } = access
  if (name.text === 'node' && classify(expression) === 'named pod') editor.replace(name, 'nodeName')
  if (!OBJECT_FIELDS.includes(name.text) || classify(expression) !== 'listed pod') return
  const lasting = ts.isPropertyAccessExpression(parent) && LASTING_FIELDS[`${name.text}.${parent.name.text}`]
  if (lasting) editor.replaceRange(name.getStart(), parent.getEnd(), lasting)
  else editor.replace(name, `object.${name.text}`)
}

function portPattern(pattern: ts.ObjectBindingPattern, editor: Editor): void {
  const node = pattern.elements.find((element) => getBoundField(element) === 'node')
  if (node !== undefined && classifyDeclaration(pattern.parent) === 'named pod')
    editor.replace(node.propertyName ?? node.name, node.propertyName ? 'nodeName' : 'nodeName: node')
  const readsObject = pattern.elements.some((element) => OBJECT_FIELDS.includes(getBoundField(element)))
  if (!readsObject || classifyDeclaration(pattern.parent) !== 'listed pod') return
  editor.replaceRange(pattern.getStart(), pattern.getStart(), '{ object: ')
  editor.replaceRange(pattern.getEnd(), pattern.getEnd(), ' }')
}

/** The rule cannot follow a pod into another function. */
function reportPassedPods(call: ts.CallExpression, editor: Editor): void {
  for (const argument of call.arguments) {
    const value = classify(argument)
    const isNamedCallback = !ts.isFunctionLike(argument) && listPodParameters(argument).length > 0
    if (value === 'pod list' || value === 'listed pod' || isNamedCallback)
      editor.report(
        argument,
        'a listed pod is now a summary: if the Kubernetes object is needed here, use its "object"',
      )
  }
}

export const rule: PortingRule = (node, editor) => {
  if (ts.isPropertyAccessExpression(node)) portField(node, editor)
  if (ts.isObjectBindingPattern(node)) portPattern(node, editor)
  if (!ts.isCallExpression(node)) return
  portNamespace(node, editor)
  reportPassedPods(node, editor)
}
