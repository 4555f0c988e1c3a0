/**
 * Returns a view of a schema optimized for decoding and defaulting, which run on every write. Schemas have hundreds of
 * object shapes, which makes property access slow in V8; compiled schemas all have one. Children are compiled on first
 * use.
 */
import { memoizeByIdentity } from '#base/collections/memoize-by-identity'
import { getOwnProperty } from '#base/collections/own-property'
import type { Schema } from './schema.ts'

export const getCompiledSchema: (schema: Schema) => CompiledSchema = memoizeByIdentity(
  (schema) => new CompiledSchema(schema),
)

export class CompiledSchema {
  readonly schema: Schema
  readonly kind: 'text' | 'quantity' | 'intOrString' | 'struct' | 'list' | 'map' | 'scalar' | 'schemaUnion'
  readonly type: Schema['type']
  readonly format: Schema['format']
  readonly definition: Schema['definition']
  readonly properties: Schema['properties']
  readonly default: unknown
  readonly omitZero: boolean
  private fields: Map<string, CompiledSchema> | undefined = undefined
  private cachedElement: CompiledSchema | undefined = undefined

  constructor(schema: Schema) {
    this.schema = schema
    this.kind = classifySchema(schema)
    this.type = schema.type
    this.format = schema.format
    this.definition = schema.definition
    this.properties = schema.properties
    this.default = schema.default
    this.omitZero = schema.omitZero === true
  }

  /** Returns the schema of a struct field, or undefined if there is no such field. */
  field(name: string): CompiledSchema | undefined {
    return this.fields?.get(name) ?? this.compileField(name)
  }

  /** The schema of a list's items or a map's values. */
  get element(): CompiledSchema {
    this.cachedElement ??= getCompiledSchema(this.schema.items ?? this.schema.additionalProperties ?? {})
    return this.cachedElement
  }

  private compileField(name: string): CompiledSchema | undefined {
    if (this.properties === undefined || !Object.hasOwn(this.properties, name)) return undefined
    const compiled = getCompiledSchema(this.properties[name] as Schema)
    this.fields = (this.fields ?? new Map<string, CompiledSchema>()).set(name, compiled)
    return compiled
  }
}

function classifySchema(schema: Schema): CompiledSchema['kind'] {
  if (schema.format === 'quantity') return 'quantity'
  if (schema['x-kubernetes-int-or-string'] === true) return 'intOrString'
  if (schema.definition?.includes('.JSONSchemaPropsOr')) return 'schemaUnion'
  if (schema.properties !== undefined || schema['x-kubernetes-embedded-resource'] === true) return 'struct'
  if (schema.items !== undefined) return 'list'
  if (schema.additionalProperties !== undefined) return 'map'
  return schema.type === 'string' && schema.format === undefined ? 'text' : 'scalar'
}

/** Returns a field of the previously stored value, or undefined if either is absent. */
export const getFieldOfStoredValue = (previous: unknown, name: string): unknown =>
  getOwnProperty(previous as Record<string, unknown> | undefined | null, name)
