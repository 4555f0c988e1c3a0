/** Builds a release's schemas: OpenAPI, plus the field order and the zero values that Go serializes or omits. */
import type { GeneratedResource } from '#api/schema/profile'
import type { SchemaWithUnresolvedRefs as Schema } from '#api/schema/schema'
import { type JsonField, listJsonFields, withoutDefault } from './go-types.ts'
import type { GoTypes, OpenApiDefinitions } from './recording.ts'

const META_V1_PACKAGE = 'io.k8s.apimachinery.pkg.apis.meta.v1'

/** The Go package of an API group is named after the group's first DNS label. */
export const toTypeSuffix = (group: string, version: string, kind: string): string =>
  `.${group === '' ? 'core' : group.split('.')[0]}.${version}.${kind}`

/** The ends of the type names of a resource and its subresources, such as `.apps.v1.Deployment`. */
export function listTypeSuffixes({ group, version, kind, subresources = [] }: GeneratedResource): readonly string[] {
  const ofSubresources = subresources.map((subresource) => {
    const [kindGroup = group, kindVersion = version] = subresource.kindGroupVersion?.split('/') ?? []
    return toTypeSuffix(kindGroup, kindVersion, subresource.kind)
  })
  return [toTypeSuffix(group, version, kind), ...ofSubresources]
}

/** Returns the definitions that served kinds, their subresources, Status and DeleteOptions use. */
export function buildDefinitions(
  definitions: OpenApiDefinitions,
  goTypes: GoTypes,
  resources: readonly GeneratedResource[],
): Readonly<Record<string, Schema>> {
  // The options of exec, attach and proxy are query parameters, which have no published schema.
  const suffixes = resources.flatMap(listTypeSuffixes).filter((suffix) => !suffix.endsWith('Options'))
  const kinds = Object.keys(definitions).filter((name) => suffixes.some((suffix) => name.endsWith(suffix)))
  const reachable = new Set([...kinds, `${META_V1_PACKAGE}.Status`, `${META_V1_PACKAGE}.DeleteOptions`])
  for (const name of reachable)
    for (const [, ref = ''] of JSON.stringify(definitions[name]).matchAll(/"\$ref":"([^"]+)"/g)) reachable.add(ref)
  return Object.fromEntries([...reachable].sort().map((name) => [name, applyGoEncoding(definitions, goTypes, name)]))
}

const PRESERVE_UNKNOWN_FIELDS = { 'x-kubernetes-preserve-unknown-fields': true }
const SCHEMA_OVERRIDES: Readonly<Record<string, Schema>> = {
  'io.k8s.apimachinery.pkg.api.resource.Quantity': { format: 'quantity' },
  'io.k8s.apimachinery.pkg.util.intstr.IntOrString': { format: 'int-or-string', 'x-kubernetes-int-or-string': true },
  [`${META_V1_PACKAGE}.MicroTime`]: { type: 'string', format: 'micro-time' },
  [`${META_V1_PACKAGE}.FieldsV1`]: { type: 'object', ...PRESERVE_UNKNOWN_FIELDS },
  'io.k8s.apimachinery.pkg.runtime.RawExtension': { type: 'object', ...PRESERVE_UNKNOWN_FIELDS },
  'io.k8s.apiextensions-apiserver.pkg.apis.apiextensions.v1.JSON': PRESERVE_UNKNOWN_FIELDS,
}

function applyGoEncoding(definitions: OpenApiDefinitions, goTypes: GoTypes, name: string): Schema {
  const override = SCHEMA_OVERRIDES[name]
  if (override !== undefined) return override
  const { properties, ...attributes } = definitions[name] as Schema
  if (properties === undefined) return sortAttributes(attributes)
  const encoded = [...listJsonFields(goTypes, name)].map(([key, field]) => {
    const property = sortAttributes(properties[key] as Schema)
    // The API server sets the kind and API version when it serves the object.
    const isTypeMeta = goTypes[`${META_V1_PACKAGE}.TypeMeta`]?.fields?.some(({ tags }) => tags === field.tags)
    return [key, isTypeMeta ? property : applyFieldEncoding(definitions, property, field)]
  })
  return sortAttributes({ ...attributes, properties: Object.fromEntries(encoded) })
}

const UNUSED_ATTRIBUTES = ['x-kubernetes-group-version-kind', 'x-kubernetes-unions']

/** Sorts a schema's keys and drops unused ones, so that schemas from a server and from Go types are comparable. */
function sortAttributes(schema: Schema): Schema {
  const entries = Object.entries(schema)
    .filter(([key]) => !UNUSED_ATTRIBUTES.includes(key))
    .map(([key, value]) => [key, key === 'items' || key === 'additionalProperties' ? sortAttributes(value) : value])
  return Object.fromEntries(entries.sort(([a], [b]) => (a < b ? -1 : 1)))
}

/**
 * Models encoding/json: a zero value that Go serializes becomes the field's default, and one that it omits sets
 * `omitZero`.
 */
function applyFieldEncoding(definitions: OpenApiDefinitions, property: Schema, { type, options }: JsonField): Schema {
  if (type.startsWith('*')) return property
  if (options.includes('omitzero')) return withoutDefault(property)
  const target = property.$ref ?? ''
  if (/\.(Time|MicroTime|RawExtension)$/.test(target)) return { ...property, default: null }
  if (target.endsWith('.Quantity')) return { ...property, default: '0' }
  if (target.endsWith('.IntOrString')) return { ...property, default: 0 }
  if (definitions[target]?.properties !== undefined) return { ...property, default: property.default ?? {} }
  if (!options.includes('omitempty')) return { ...property, default: property.default ?? getZeroValue(property) }
  return { ...withoutDefault(property), ...(property.default ? { default: property.default } : {}), omitZero: true }
}

const ZERO_VALUES: Readonly<Record<string, unknown>> = { string: '', integer: 0, boolean: false }
const getZeroValue = ({ type = 'object', format }: Schema): unknown =>
  format === 'byte' ? null : (ZERO_VALUES[type] ?? null)
