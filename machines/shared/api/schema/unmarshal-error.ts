/** Reproduces the errors of Go's encoding/json for values of the wrong type. */
import { findBase64ErrorOffset } from '#base/encoding/base64'
import { roundLargeInteger } from '#base/encoding/int64'
import type { Schema } from './schema.ts'

/** The path of a value and the name of its enclosing Go struct. */
export interface GoFieldLocation {
  readonly path: string
  readonly struct: string
}

export function getJsonKind(value: unknown): 'object' | 'array' | 'string' | 'number' | 'bool' | 'null' {
  if (value === null) return 'null'
  if (Array.isArray(value)) return 'array'
  if (typeof value === 'boolean') return 'bool'
  return typeof roundLargeInteger(value) as 'object' | 'string' | 'number'
}

/**
 * Returns a message such as `json: cannot unmarshal string into Go struct field DeploymentSpec.spec.replicas of type
 * int32`.
 */
export function formatUnmarshalError(schema: Schema, value: unknown, { path, struct }: GoFieldLocation): string {
  const special = findFormatError(schema, value)
  if (special !== undefined) return special
  const kind = getJsonKind(value)
  const isNumber = kind === 'number' && (schema.type === 'integer' || schema['x-kubernetes-int-or-string'] === true)
  const description = isNumber ? `number ${value}` : kind
  const type = isNumber && schema.type !== 'integer' ? 'int32' : getGoType(schema)
  const fieldPath = path.replace(/\[\d+\]/g, '')
  if (struct === '') return `json: cannot unmarshal ${description} into Go value of type ${type}`
  return `json: cannot unmarshal ${description} into Go struct field ${toShortGoName(struct)}.${fieldPath} of type ${type}`
}

const INVALID_QUANTITY_MESSAGE = `quantities must match the regular expression '^([+-]?[0-9.]+)([eEinumkKMGTP]*[-+]?[0-9]*)$'`

function findFormatError(schema: Schema, value: unknown): string | undefined {
  if (schema.format === 'quantity') {
    return typeof value === 'string' || typeof value === 'number' ? INVALID_QUANTITY_MESSAGE : undefined
  }
  if (schema.format === 'byte' && typeof value === 'string')
    return `illegal base64 data at input byte ${findBase64ErrorOffset(value)}`
  if ((schema.format === 'date-time' || schema.format === 'micro-time') && typeof value === 'string') {
    const layout = `2006-01-02T15:04:05${schema.format === 'micro-time' ? '.000000' : ''}Z07:00`
    const afterSeconds = /^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(.*)/.exec(value)?.[1]
    const lacksMicroseconds = schema.format === 'micro-time' && afterSeconds !== undefined
    const [rest, element] = lacksMicroseconds ? [afterSeconds, '.000000'] : [value, '2006']
    return `parsing time ${JSON.stringify(value)} as "${layout}": cannot parse ${JSON.stringify(rest)} as "${element}"`
  }
  return undefined
}

function getGoType(schema: Schema): string {
  if (schema.items !== undefined) return `[]${getGoType(schema.items)}`
  if (schema.definition !== undefined && schema.properties !== undefined) return toQualifiedGoName(schema.definition)
  if (schema.additionalProperties !== undefined) return `map[string]${getGoType(schema.additionalProperties)}`
  return GO_SCALAR_TYPES[schema.format ?? ''] ?? GO_SCALAR_TYPES[schema.type ?? ''] ?? 'interface {}'
}
const GO_SCALAR_TYPES: Readonly<Record<string, string>> = {
  int32: 'int32',
  int64: 'int64',
  byte: '[]uint8',
  quantity: 'resource.Quantity',
  'int-or-string': 'intstr.IntOrString',
  string: 'string',
  boolean: 'bool',
  number: 'float64',
  integer: 'int64',
}

/** Shortens `io.k8s.api.core.v1.Container` to `v1.Container`. */
const toQualifiedGoName = (definition: string): string => definition.split('.').slice(-2).join('.')
const toShortGoName = (definition: string): string => definition.slice(definition.lastIndexOf('.') + 1)
