/** Converts the API schemas to OpenAPI v3 components, with `$ref`s and `x-kubernetes-group-version-kind`. */

import type { ApiProfile, ResourceInfo, Schema } from '#api/schema/schema'
import { compareKeys } from '#base/collections/compare'
import { memoizeByIdentity } from '#base/collections/memoize-by-identity'
import type { JsonObject } from '#base/collections/records'

export const META_V1_SCHEMA_PREFIX = 'io.k8s.apimachinery.pkg.apis.meta.v1.'

/**
 * Returns the OpenAPI schema name of a kind. Custom resources use their reversed group, as in `com.example.v1.Widget`.
 */
export function getOpenApiSchemaName({ schema, group, version, kind }: ResourceInfo): string {
  return schema.definition ?? [...group.split('.').reverse(), version, kind].join('.')
}
export const getOpenApiListSchemaName = (resourceInfo: ResourceInfo): string => {
  const { kind, listKind } = resourceInfo
  return getOpenApiSchemaName(resourceInfo).slice(0, -kind.length) + listKind
}

/** Returns the named schemas and all schemas that they refer to, transitively. */
export function collectOpenApiSchemas(profile: ApiProfile, names: readonly string[]): JsonObject {
  const schemas: Record<string, unknown> = {}
  const kinds = getKindSchemaBuilders(profile)
  const visit = (name: string): void => {
    if (name in schemas) return
    const schema = kinds.get(name)?.(profile) ?? META_SCHEMAS[name] ?? buildNamedSchema(profile, name)
    if (schema === undefined) return
    schemas[name] = schema
    for (const ref of findRefs(schema)) visit(ref)
  }
  for (const name of names) visit(name)
  return Object.fromEntries(Object.entries(schemas).sort(compareKeys))
}

const REF_PREFIX = '#/components/schemas/'
export const toOpenApiRef = (name: string): JsonObject => ({ $ref: `${REF_PREFIX}${name}` })

function* findRefs(schema: unknown): Generator<string> {
  if (typeof schema !== 'object' || schema === null) return
  for (const [key, value] of Object.entries(schema)) {
    if (key === '$ref' && typeof value === 'string') yield value.slice(REF_PREFIX.length)
    else yield* findRefs(value)
  }
}

type SchemaBuilder = (profile: ApiProfile) => JsonObject

/** Returns a schema builder for each kind and list kind, keyed by schema name. */
const getKindSchemaBuilders = memoizeByIdentity((profile: ApiProfile): ReadonlyMap<string, SchemaBuilder> => {
  const kinds = new Map<string, SchemaBuilder>()
  for (const resourceInfo of profile.resources) {
    kinds.set(getOpenApiSchemaName(resourceInfo), () => buildKindSchema(resourceInfo))
    kinds.set(getOpenApiListSchemaName(resourceInfo), () => buildListSchema(resourceInfo))
  }
  return kinds
})

const buildGvkExtension = ({ group, version }: ResourceInfo, kind: string): JsonObject => ({
  'x-kubernetes-group-version-kind': [{ group, kind, version }],
})
const buildKindSchema = (resourceInfo: ResourceInfo): JsonObject => ({
  ...toPublishedSchema(resourceInfo.schema),
  ...buildGvkExtension(resourceInfo, resourceInfo.kind),
})

const TYPE_META = { apiVersion: { type: 'string' }, kind: { type: 'string' } }
const buildListSchema = (resourceInfo: ResourceInfo): JsonObject => ({
  type: 'object',
  required: ['items'],
  properties: {
    ...TYPE_META,
    metadata: { allOf: [toOpenApiRef(`${META_V1_SCHEMA_PREFIX}ListMeta`)], default: {} },
    items: { type: 'array', items: { allOf: [toOpenApiRef(getOpenApiSchemaName(resourceInfo))], default: {} } },
  },
  ...buildGvkExtension(resourceInfo, resourceInfo.listKind),
})

const buildNamedSchema = ({ definitions }: ApiProfile, name: string): JsonObject | undefined => {
  const schema = definitions[name]
  return schema === undefined ? undefined : { ...toPublishedSchema(schema), ...GVK_EXTENSIONS[name] }
}

const buildMetaGvkExtension = (kind: string): JsonObject => ({
  'x-kubernetes-group-version-kind': [{ group: '', kind, version: 'v1' }],
})
const GVK_EXTENSIONS: Readonly<Record<string, JsonObject>> = {
  [`${META_V1_SCHEMA_PREFIX}Status`]: buildMetaGvkExtension('Status'),
  [`${META_V1_SCHEMA_PREFIX}DeleteOptions`]: buildMetaGvkExtension('DeleteOptions'),
  'io.k8s.api.autoscaling.v1.Scale': {
    'x-kubernetes-group-version-kind': [{ group: 'autoscaling', kind: 'Scale', version: 'v1' }],
  },
  'io.k8s.api.policy.v1.Eviction': {
    'x-kubernetes-group-version-kind': [{ group: 'policy', kind: 'Eviction', version: 'v1' }],
  },
  'io.k8s.api.authentication.v1.TokenRequest': {
    'x-kubernetes-group-version-kind': [{ group: 'authentication.k8s.io', kind: 'TokenRequest', version: 'v1' }],
  },
}

/**
 * The meta/v1 schemas that OpenAPI publishes but the version profile lacks, because no request is decoded with them.
 */
const META_SCHEMAS: Readonly<Record<string, JsonObject>> = {
  [`${META_V1_SCHEMA_PREFIX}Patch`]: { type: 'object' },
  [`${META_V1_SCHEMA_PREFIX}WatchEvent`]: {
    type: 'object',
    required: ['type', 'object'],
    properties: {
      object: toOpenApiRef('io.k8s.apimachinery.pkg.runtime.RawExtension'),
      type: { type: 'string', default: '' },
    },
    ...buildMetaGvkExtension('WatchEvent'),
  },
  [`${META_V1_SCHEMA_PREFIX}APIResourceList`]: {
    type: 'object',
    required: ['groupVersion', 'resources'],
    properties: {
      ...TYPE_META,
      groupVersion: { type: 'string', default: '' },
      resources: {
        type: 'array',
        items: { allOf: [toOpenApiRef(`${META_V1_SCHEMA_PREFIX}APIResource`)], default: {} },
        'x-kubernetes-list-type': 'atomic',
      },
    },
    ...buildMetaGvkExtension('APIResourceList'),
  },
  [`${META_V1_SCHEMA_PREFIX}APIResource`]: {
    type: 'object',
    required: ['name', 'singularName', 'namespaced', 'kind', 'verbs'],
    properties: {
      categories: buildStringListSchema(),
      group: { type: 'string' },
      kind: { type: 'string', default: '' },
      name: { type: 'string', default: '' },
      namespaced: { type: 'boolean', default: false },
      shortNames: buildStringListSchema(),
      singularName: { type: 'string', default: '' },
      storageVersionHash: { type: 'string' },
      verbs: { type: 'array', items: { type: 'string', default: '' } },
      version: { type: 'string' },
    },
  },
}

function buildStringListSchema(): JsonObject {
  return { type: 'array', items: { type: 'string', default: '' }, 'x-kubernetes-list-type': 'atomic' }
}

/** The schemas of Go types with custom JSON serialization. */
const CUSTOM_JSON_SCHEMAS: Readonly<Record<string, JsonObject>> = {
  'io.k8s.apimachinery.pkg.api.resource.Quantity': { oneOf: [{ type: 'string' }, { type: 'number' }] },
  'io.k8s.apimachinery.pkg.util.intstr.IntOrString': {
    format: 'int-or-string',
    oneOf: [{ type: 'integer' }, { type: 'string' }],
  },
  [`${META_V1_SCHEMA_PREFIX}MicroTime`]: { format: 'date-time', type: 'string' },
  [`${META_V1_SCHEMA_PREFIX}FieldsV1`]: { type: 'object' },
  'io.k8s.apimachinery.pkg.runtime.RawExtension': { type: 'object' },
  'io.k8s.apiextensions-apiserver.pkg.apis.apiextensions.v1.JSON': {},
}

/** Converts a schema for publication, dropping the fields that only the decoder needs. */
function toPublishedSchema(schema: Schema): JsonObject {
  const special = CUSTOM_JSON_SCHEMAS[schema.definition ?? '']
  if (special !== undefined) return special
  const {
    definition: _,
    omitZero: __,
    properties,
    items,
    additionalProperties,
    default: defaultValue,
    ...keywords
  } = schema
  return {
    ...keywords,
    ...(defaultValue === undefined || defaultValue === null ? {} : { default: defaultValue }),
    ...(properties === undefined ? {} : { properties: toPublishedProperties(properties, schema.definition) }),
    ...(items === undefined ? {} : { items: toFieldSchema(items) }),
    ...(additionalProperties === undefined ? {} : { additionalProperties: toFieldSchema(additionalProperties) }),
  }
}

const toPublishedProperties = (
  properties: Readonly<Record<string, Schema>>,
  parentName: string | undefined,
): JsonObject =>
  Object.fromEntries(
    Object.entries(properties).map(([name, schema]) => [
      name,
      name === 'name' && LOCAL_OBJECT_REFERENCE_TYPES.test(parentName ?? '')
        ? { type: 'string', default: '' }
        : toFieldSchema(schema),
    ]),
  )
/** The types that embed LocalObjectReference. Their `name` is published with an empty default for older clients. */
const LOCAL_OBJECT_REFERENCE_TYPES =
  /^io\.k8s\.api\.core\.v1\.(LocalObjectReference|ConfigMapVolumeSource|(ConfigMap|Secret)(EnvSource|KeySelector|Projection))$/

/**
 * Keywords that describe a field rather than its type. OpenAPI allows no siblings of `$ref`, so they require `allOf`.
 */
const FIELD_LEVEL_KEYWORDS = [
  'default',
  'x-kubernetes-list-type',
  'x-kubernetes-list-map-keys',
  'x-kubernetes-patch-merge-key',
  'x-kubernetes-patch-strategy',
] as const

function toFieldSchema(schema: Schema): JsonObject {
  const { definition: name } = schema
  if (name === undefined) return toPublishedSchema(schema)
  const fieldKeywords = FIELD_LEVEL_KEYWORDS.flatMap((keyword) => {
    const value = schema[keyword]
    return value === undefined || value === null || (keyword === 'default' && !isEmptyObject(value))
      ? []
      : [[keyword, value]]
  })
  return fieldKeywords.length === 0
    ? toOpenApiRef(name)
    : { allOf: [toOpenApiRef(name)], ...Object.fromEntries(fieldKeywords) }
}

/** A `$ref` field publishes its default only if that is `{}`. Go's zero quantities and timestamps are omitted. */
const isEmptyObject = (value: unknown): boolean =>
  typeof value === 'object' && value !== null && Object.keys(value).length === 0
