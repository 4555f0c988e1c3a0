/** Prints `--output=go-template` (text/template/exec.go). */
import { compareKeys } from '#base/collections/compare'
import { getOwnProperty } from '#base/collections/own-property'
import { formatGoValue } from '#base/encoding/go-format'
import { callFunction, isMap, isTrue } from './functions.ts'
import { type Action, type Operand, type Pipeline, parseGoTemplate, refuse, type TemplateNode } from './parse.ts'

/** The variables by name. */
type Scope = Map<string, unknown>
const DOT = ''

/** @throws {CommandError} When the template is invalid, or uses what is not simulated. */
export function renderGoTemplate(template: string, object: object): string {
  // As in kubectl, the template sees only what JSON keeps.
  const root: unknown = JSON.parse(JSON.stringify(object))
  return renderList(parseGoTemplate(template), new Map([DOT, '$'].map((name) => [name, root])))
}

const renderList = (nodes: readonly TemplateNode[], scope: Scope): string =>
  nodes.map((node) => (typeof node === 'string' ? node : renderAction(node, scope))).join('')

function renderAction(action: Action, outer: Scope): string {
  const { keyword, declared } = action
  const value = evaluatePipeline(action.pipeline, outer)
  const scope = keyword === '' ? outer : new Map(outer)
  for (const name of declared) scope.set(name, value)
  if (keyword === '') return declared.length > 0 ? '' : formatGoValue(value ?? '<no value>')
  if (!isTrue(value)) return renderList(action.otherwise, scope)
  if (keyword === 'range') return renderRange(action, value, scope)
  if (keyword === 'with') scope.set(DOT, value)
  return renderList(action.body, scope)
}

function renderRange({ declared, body }: Action, value: unknown, outer: Scope): string {
  const [itemName, keyName] = declared.toReversed()
  const texts = listEntries(value).map(([key, item]) => {
    const scope = new Map(outer).set(DOT, item)
    if (itemName !== undefined) scope.set(itemName, item)
    if (keyName !== undefined) scope.set(keyName, key)
    return renderList(body, scope)
  })
  return texts.join('')
}

function listEntries(value: unknown): readonly (readonly [unknown, unknown])[] {
  if (Array.isArray(value)) return [...value.entries()]
  return isMap(value) ? Object.entries(value).sort(compareKeys) : refuse('a range over a single value')
}

function evaluatePipeline(pipeline: Pipeline, scope: Scope): unknown {
  let piped: unknown[] = []
  for (const [first, ...operands] of pipeline) {
    const args = [...operands.map((operand) => evaluateOperand(operand, scope)), ...piped]
    piped = [evaluateOperand(first as Operand, scope, args)]
  }
  return piped[0]
}

function evaluateOperand(operand: Operand, scope: Scope, args: readonly unknown[] = []): unknown {
  if (operand.is === 'function') return callFunction(operand.name, args)
  if (args.length > 0) refuse('an argument without a function')
  if (operand.is === 'literal') return operand.value
  if (operand.is === 'group') return operand.fields.reduce(getField, evaluatePipeline(operand.pipeline, scope))
  if (!scope.has(operand.name)) refuse(`the undefined variable ${operand.name}`)
  return operand.fields.reduce(getField, scope.get(operand.name))
}

function getField(value: unknown, name: string): unknown {
  if (value === undefined) return undefined
  return isMap(value) ? getOwnProperty(value, name) : refuse(`the field ${name} of a value that is not a map`)
}
