/**
 * Maps CRD schemas to CEL types, and custom resource values to CEL values (`SchemaDeclType` and `UnstructuredToVal` in
 * k8s.io/apiserver/pkg/cel/common).
 */

import { getOwnProperty, setOwnProperty } from '#base/collections/own-property'
import { isRecord } from '#base/collections/records'
import { decodeBase64 } from '#base/encoding/base64'
import { isLargeInteger } from '#base/encoding/int64'
import type { Schema } from '../schema/schema.ts'
import type { CelResult, CelTypeDeclaration } from './engine.ts'
import { getKubernetesCelEnvironment } from './kubernetes.ts'
import { markUnordered } from './unordered-lists.ts'
import { toCelValue } from './values.ts'

const RESERVED_WORDS: ReadonlySet<string> = new Set(
  (
    'true false null in as break const continue else for function if import let loop package namespace return var ' +
    'void while'
  ).split(' '),
)
const ESCAPES: Readonly<Record<string, string>> = {
  __: '__underscores__',
  '.': '__dot__',
  '-': '__dash__',
  '/': '__slash__',
}

/** Returns the CEL identifier for a property name, or undefined if the name cannot be escaped (`cel.Escape`). */
function escapeCelFieldName(name: string): string | undefined {
  if (!/^[A-Za-z_./-][A-Za-z0-9_./-]*$/.test(name)) return undefined
  return RESERVED_WORDS.has(name) ? `__${name}__` : name.replace(/__|[./-]/g, (part) => ESCAPES[part] as string)
}

/** The grammar does not allow these after a dot. */
const LITERAL_WORDS: ReadonlySet<string> = new Set(['true', 'false', 'null', 'in'])

/** Returns the identifiers that select a property. A reserved word, such as `namespace`, also works unescaped. */
export function listCelFieldNames(name: string): readonly string[] {
  const escaped = escapeCelFieldName(name)
  if (escaped === undefined) return []
  return RESERVED_WORDS.has(name) && !LITERAL_WORDS.has(name) ? [escaped, name] : [escaped]
}

const METADATA_TYPE: CelTypeDeclaration = { name: 'string', generateName: 'string' }
const FORMATS: Readonly<Record<string, string>> = {
  byte: 'bytes',
  duration: 'google.protobuf.Duration',
  date: 'google.protobuf.Timestamp',
  'date-time': 'google.protobuf.Timestamp',
}

/**
 * Returns the CEL type for a schema, or undefined if CEL rules cannot access its values.
 *
 * @param isResourceRoot Whether the value also has `apiVersion`, `kind` and `metadata`.
 */
export function schemaToCelType(schema: Schema, isResourceRoot = false): CelTypeDeclaration | undefined {
  const { type, format = '', items, properties = {}, additionalProperties } = schema
  if (schema['x-kubernetes-int-or-string'] === true) return 'dyn'
  if (isResourceRoot || schema['x-kubernetes-embedded-resource'] === true)
    return { ...toFieldTypes(properties), apiVersion: 'string', kind: 'string', metadata: METADATA_TYPE }
  switch (type) {
    case 'array':
      return toContainerType('list', items)
    case 'object':
      return typeof additionalProperties === 'object'
        ? toContainerType('map', additionalProperties)
        : toFieldTypes(properties)
    case 'string':
      return getOwnProperty(FORMATS, format) ?? 'string'
    case undefined:
      return undefined
    default:
      return { boolean: 'bool', number: 'double', integer: 'int' }[type]
  }
}

function toContainerType(container: 'list' | 'map', schema: Schema | undefined): CelTypeDeclaration | undefined {
  const inner = schema === undefined ? undefined : schemaToCelType(schema)
  return inner === undefined ? undefined : [container, inner]
}

function toFieldTypes(properties: Readonly<Record<string, Schema>>): { readonly [field: string]: CelTypeDeclaration } {
  const fields: Record<string, CelTypeDeclaration> = {}
  for (const [name, schema] of Object.entries(properties)) {
    const type = schemaToCelType(schema)
    if (type !== undefined) for (const field of listCelFieldNames(name)) setOwnProperty(fields, field, type)
  }
  return fields
}

/**
 * Converts JSON to a CEL value according to its schema. For example, an integer may become a double, and a string may
 * become a timestamp.
 */
export function toCelValueWithSchema(schema: Schema, json: unknown): unknown {
  const { type, format = '', properties = {}, additionalProperties } = schema
  if (json === null || json === undefined) return null
  if (typeof json === 'number' || isLargeInteger(json)) return type === 'number' ? Number(json) : toCelValue(json)
  if (typeof json === 'string')
    return getOwnProperty(FORMATS, format) === undefined ? json : parseFormattedString(format, json)
  if (Array.isArray(json)) return toCelList(schema, json)
  if (typeof json !== 'object') return json
  const value: Record<string, unknown> = {}
  for (const [name, part] of Object.entries(json)) {
    const propertySchema = getOwnProperty(properties, name)
    if (propertySchema !== undefined) {
      const converted = toCelValueWithSchema(propertySchema, part)
      const fields = listCelFieldNames(name)
      for (const field of fields.length === 0 ? [name] : fields) setOwnProperty(value, field, converted)
    } else
      setOwnProperty(
        value,
        name,
        typeof additionalProperties === 'object' ? toCelValueWithSchema(additionalProperties, part) : toCelValue(part),
      )
  }
  return value
}

function toCelList(schema: Schema, json: readonly unknown[]): readonly unknown[] {
  const { items } = schema
  const list = json.map((item) => (items === undefined ? toCelValue(item) : toCelValueWithSchema(items, item)))
  const listType = schema['x-kubernetes-list-type']
  if (listType === 'set') return markUnordered(list, formatKey)
  if (listType !== 'map') return list
  const keyFields = (schema['x-kubernetes-list-map-keys'] ?? []).map((name) => escapeCelFieldName(name) ?? name)
  return markUnordered(list, (item) =>
    formatKey(isRecord(item) ? keyFields.map((name) => getOwnProperty(item, name)) : item),
  )
}

/** Returns the same text for equal values. */
function formatKey(key: unknown): string {
  if (typeof key === 'string') return JSON.stringify(key)
  if (typeof key !== 'object' || key === null) return String(key)
  const entries = Object.entries(key).map(([name, part]) => `${name}:${formatKey(part)}`)
  // A timestamp or duration has no entries.
  return entries.length === 0 ? String(key.valueOf()) : `{${entries.sort().join()}}`
}

/** Converts a string to bytes, a duration or a timestamp. A malformed duration or timestamp stays a string. */
function parseFormattedString(format: string, text: string): unknown {
  if (format === 'byte') return decodeBase64(text).bytes
  const result =
    format === 'duration' ? convertWithCel('duration', text) : convertWithCel('timestamp', toDateTime(text))
  return 'value' in result ? result.value : text
}
const toDateTime = (text: string): string => (text.length === 10 ? `${text}T00:00:00Z` : text)

function convertWithCel(to: 'duration' | 'timestamp', text: string): CelResult {
  const program = getKubernetesCelEnvironment().withVariables({ text: 'string' }).compile(`${to}(text)`)
  return 'problem' in program ? program : program.run({ text })
}
