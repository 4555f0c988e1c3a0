/**
 * Finds unknown fields and values of the wrong type. The API server would reject them too, but without line numbers.
 */
import { isCollection, isMap, isNode, isScalar, type Node } from 'yaml'
import { parseQuantity } from '#api/meta/quantity'
import type { Schema } from '#api/schema/schema'
import { describeSimulatedVersion, getFieldReleaseHint } from '#api/versions/other-releases'
import { getOwnProperty } from '#base/collections/own-property'
import { roundLargeInteger } from '#base/encoding/int64'
import { getYamlNodeOffset, joinFieldPath, type ManifestParseContext, reportManifestProblem } from './problems.ts'
import { withVariableHint } from './variables.ts'

export function validateManifestYamlNode(
  context: ManifestParseContext,
  node: Node,
  schema: Schema,
  path: string,
): void {
  if (isScalar(node) && node.value === null) return
  if (schema['x-kubernetes-preserve-unknown-fields'] === true) return
  if (isMap(node)) return checkMap(context, node, schema, path)
  if (isCollection(node)) {
    if (schema.type !== undefined && schema.type !== 'array')
      return reportWrongType(context, node, schema, path, 'a list')
    const { items: itemSchema } = schema
    if (itemSchema !== undefined)
      node.items.forEach((item, i) => validateManifestYamlNode(context, item as Node, itemSchema, `${path}[${i}]`))
    return
  }
  if (isScalar(node)) checkScalar(context, node, roundLargeInteger(node.value), schema, path)
}

function checkMap(context: ManifestParseContext, node: Node, schema: Schema, path: string): void {
  if (schema.type !== undefined && schema.type !== 'object')
    return reportWrongType(context, node, schema, path, 'a map')
  if (!isMap(node) || (schema.properties === undefined && schema.additionalProperties === undefined)) return
  for (const { key, value } of node.items) {
    const name = isScalar(key) ? String(key.value) : ''
    const fieldSchema = getOwnProperty(schema.properties, name) ?? schema.additionalProperties
    if (fieldSchema === undefined)
      reportManifestProblem(
        context,
        getYamlNodeOffset(key),
        joinFieldPath(path, name),
        describeUnknownField(name, schema),
      )
    else if (isNode(value)) validateManifestYamlNode(context, value, fieldSchema, joinFieldPath(path, name))
  }
}

function describeUnknownField(name: string, schema: Schema): string {
  const releaseHint = getFieldReleaseHint(schema, name)
  if (releaseHint !== undefined) return `unknown field; ${releaseHint}`
  const versionHint = schema.features === undefined ? '' : ` (${describeSimulatedVersion(schema.features.release)})`
  const fieldNames = Object.keys(schema.properties ?? {})
  const suggestion =
    fieldNames.find((field) => field.toLowerCase() === name.toLowerCase()) ??
    fieldNames.find((field) => isOneEditApart(field, name))
  return suggestion === undefined
    ? `unknown field; valid fields include ${fieldNames.slice(0, 12).join(', ')}${versionHint}`
    : `unknown field; did you mean "${suggestion}"?`
}

/** Whether two strings differ by at most one insertion, deletion, substitution or swap of adjacent characters. */
function isOneEditApart(a: string, b: string): boolean {
  if (Math.abs(a.length - b.length) > 1) return false
  let i = 0
  while (i < a.length && a[i] === b[i]) i++
  const [restA, restB] = [a.slice(i), b.slice(i)]
  const swapped = restA[0] === restB[1] && restA[1] === restB[0] && restA.slice(2) === restB.slice(2)
  return swapped || restA.slice(1) === restB || restA === restB.slice(1) || restA.slice(1) === restB.slice(1)
}

function checkScalar(context: ManifestParseContext, node: Node, value: unknown, schema: Schema, path: string): void {
  const { type, format } = schema
  if (format === 'quantity' && (typeof value === 'string' || typeof value === 'number') && !parseQuantity(value))
    return reportManifestProblem(
      context,
      getYamlNodeOffset(node),
      path,
      withVariableHint(`"${value}" is not a valid quantity; use for example 100m, 0.5, 64Mi or 2Gi`, String(value)),
    )
  const acceptsStringOrNumber =
    schema['x-kubernetes-int-or-string'] === true || format === 'int-or-string' || format === 'quantity'
  if (type === undefined || (acceptsStringOrNumber && (typeof value === 'string' || typeof value === 'number'))) return
  const actual = typeof value
  if (type === 'integer' ? Number.isInteger(value) : type === actual) return
  // A number in `env`, or a string in place of `args`, may hold a password. The manifest is refused, so no redactor learns it.
  const mayBeSecret = /\.(args|command|env|value)\b|^data\b|\bannotations\b/.test(path) && String(value).length > 3
  const isHidden = context.hidesValues || (mayBeSecret && actual !== 'boolean')
  reportWrongType(context, node, schema, path, isHidden ? `a ${actual}` : `the ${actual} ${JSON.stringify(value)}`)
}

function reportWrongType(
  context: ManifestParseContext,
  node: Node,
  { type }: Schema,
  path: string,
  actual: string,
): void {
  const article = type === 'object' || type === 'array' || type === 'integer' ? 'an' : 'a'
  const quote = type === 'string' ? '; put it in quotes' : ''
  const message = `must be ${article} ${type}, not ${actual}${quote}`
  const value = isScalar(node) ? String(node.value) : ''
  // Text such as `echo ${HOME}` would still be a string after the substitution.
  const mayChangeType = value.startsWith('${')
  reportManifestProblem(
    context,
    getYamlNodeOffset(node),
    path,
    mayChangeType ? withVariableHint(message, value) : message,
  )
}
