/** Derives JSON fields and OpenAPI schemas from Go types, as encoding/json and kube-openapi do. */
import type { SchemaWithUnresolvedRefs } from '#api/schema/schema'
import type { GoField, GoMarkers, GoTypes, OpenApiDefinitions } from './recording.ts'

export interface JsonField extends GoField {
  /** The options of the `json` tag, such as `omitempty`. */
  readonly options: readonly string[]
}

/** A struct's fields by JSON name, in declaration order. Embedded structs are flattened. */
export function listJsonFields(types: GoTypes, struct: string): ReadonlyMap<string, JsonField> {
  const fields = new Map<string, JsonField>()
  for (const field of types[struct]?.fields ?? []) {
    const [name = '-', ...options] = field.tags['json']?.split(',') ?? []
    if (name === '') for (const [key, inlined] of listJsonFields(types, field.type)) fields.set(key, inlined)
    else if (name !== '-') fields.set(name, { ...field, options })
  }
  return fields
}

/**
 * Derives the OpenAPI definitions of all structs, for a release without a recorded server. A test compares the result
 * with the recorded releases.
 *
 * @param recorded Supplies the types that define their own encoding, such as Time and Quantity.
 */
export function deriveDefinitions(types: GoTypes, recorded: OpenApiDefinitions): OpenApiDefinitions {
  const custom = Object.fromEntries(Object.entries(recorded).filter(([, { properties }]) => properties === undefined))
  const structs = Object.keys(types).filter((name) => types[name]?.fields !== undefined)
  return { ...Object.fromEntries(structs.map((name) => [name, deriveStruct({ types, custom }, name)])), ...custom }
}

interface Derivation {
  readonly types: GoTypes
  readonly custom: OpenApiDefinitions
}

function deriveStruct(derivation: Derivation, name: string): SchemaWithUnresolvedRefs {
  const fields = [...listJsonFields(derivation.types, name)]
  const required = fields.filter(([, field]) => isRequired(field)).map(([key]) => key)
  return {
    type: 'object',
    properties: Object.fromEntries(fields.map(([key, field]) => [key, deriveProperty(derivation, field)])),
    ...(required.length === 0 ? {} : { required }),
    ...deriveExtensions(derivation.types[name]?.markers),
  }
}

const isRequired = ({ markers = {}, options }: JsonField): boolean =>
  'required' in markers || !('optional' in markers || options.includes('omitempty'))

function deriveProperty(derivation: Derivation, { type, tags, markers, options }: JsonField): SchemaWithUnresolvedRefs {
  const declared = markers?.['default']?.[0]
  return {
    ...deriveType(derivation, type, options.includes('omitempty')),
    ...(declared === undefined ? {} : { default: parseDefault(derivation.types, type, declared) }),
    ...deriveExtensions(markers),
    ...(tags['patchStrategy'] === undefined ? {} : { 'x-kubernetes-patch-strategy': tags['patchStrategy'] }),
    ...(tags['patchMergeKey'] === undefined ? {} : { 'x-kubernetes-patch-merge-key': tags['patchMergeKey'] }),
  }
}

/** A default is JSON, or `ref(Constant)`. */
function parseDefault(types: GoTypes, type: string, text: string): unknown {
  const constant = /^ref\((\w+)\)$/.exec(text)?.[1]
  return constant === undefined ? JSON.parse(text) : types[type.replace('*', '')]?.constants?.[constant]
}

const EXTENSIONS: Readonly<Record<string, string>> = {
  listType: 'x-kubernetes-list-type',
  listMapKey: 'x-kubernetes-list-map-keys',
  mapType: 'x-kubernetes-map-type',
  structType: 'x-kubernetes-map-type',
}
const deriveExtensions = (markers: GoMarkers = {}): SchemaWithUnresolvedRefs =>
  Object.fromEntries(
    Object.entries(markers)
      .filter(([marker]) => marker in EXTENSIONS)
      .map(([marker, values]) => [EXTENSIONS[marker], marker === 'listMapKey' ? values : values[0]]),
  )

const PRIMITIVES: Readonly<Record<string, SchemaWithUnresolvedRefs>> = {
  string: { type: 'string', default: '' },
  bool: { type: 'boolean', default: false },
  int32: { type: 'integer', format: 'int32', default: 0 },
  int64: { type: 'integer', format: 'int64', default: 0 },
  float64: { type: 'number', format: 'double', default: 0 },
  '[]byte': { type: 'string', format: 'byte' },
}

function deriveType(derivation: Derivation, type: string, omitEmpty = false): SchemaWithUnresolvedRefs {
  if (type.startsWith('*')) return withoutDefault(deriveType(derivation, type.slice(1)))
  const primitive = PRIMITIVES[type]
  if (primitive !== undefined) return omitEmpty ? withoutDefault(primitive) : primitive
  const element = type.slice(type.indexOf(']') + 1)
  if (type.startsWith('[]')) return { type: 'array', items: deriveType(derivation, element) }
  if (type.startsWith('map[')) return { type: 'object', additionalProperties: deriveType(derivation, element) }
  if (type in derivation.custom) return { $ref: type }
  const { underlying, markers = {}, constants } = derivation.types[type] ?? {}
  if (underlying === undefined) return { $ref: type, default: {} }
  const values = 'enum' in markers && constants ? { enum: [...new Set(Object.values(constants))].sort() } : {}
  return { ...deriveType(derivation, underlying, omitEmpty), ...values }
}

export const withoutDefault = ({ default: _, ...schema }: SchemaWithUnresolvedRefs): SchemaWithUnresolvedRefs => schema
