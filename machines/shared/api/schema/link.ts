/** Resolves the `$ref` names in schema definitions to direct object references. */
import type { Features } from '../versions/features.ts'
import type { Schema, SchemaWithUnresolvedRefs } from './schema.ts'

type MutableSchema = { -readonly [K in keyof Schema]: Schema[K] }
type Definitions = Record<string, Schema>

/**
 * Links schema definitions. Each `properties` object is created in a first pass and filled in a second, so that
 * definitions can be cyclic (JSONSchemaProps contains itself).
 */
export function resolveSchemaReferences(
  unlinked: Readonly<Record<string, SchemaWithUnresolvedRefs>>,
  features: Features,
): Definitions {
  const definitions: Definitions = {}
  for (const [definition, schema] of Object.entries(unlinked)) {
    const { properties, items, additionalProperties, ...attributes } = schema
    definitions[definition] = createSchema({ ...(attributes as Schema), definition, features }, properties)
  }
  for (const [name, schema] of Object.entries(unlinked))
    linkChildren(definitions, definitions[name] as MutableSchema, schema)
  return definitions
}

function linkChildren(definitions: Definitions, target: MutableSchema, schema: SchemaWithUnresolvedRefs): void {
  const properties = target.properties as Record<string, Schema> | undefined
  if (properties !== undefined) {
    for (const [name, property] of Object.entries(schema.properties ?? {}))
      properties[name] = linkSchema(definitions, property)
  }
  if (schema.items !== undefined) target.items = linkSchema(definitions, schema.items)
  if (schema.additionalProperties !== undefined) {
    target.additionalProperties = linkSchema(definitions, schema.additionalProperties)
  }
}

/** A reference resolves to its target plus the attributes set beside the `$ref`, such as a default or merge key. */
function linkSchema(definitions: Definitions, schema: SchemaWithUnresolvedRefs): Schema {
  const { $ref, properties, items, additionalProperties, ...attributes } = schema
  if ($ref !== undefined) return { ...(definitions[$ref] as Schema), ...(attributes as Schema) }
  const result = createSchema(attributes as Schema, properties)
  linkChildren(definitions, result, schema)
  return result
}

/**
 * Initializes frequently read attributes to undefined, so that schemas share an object shape and are fast to traverse.
 */
const createSchema = (attributes: Schema, properties: object | undefined): MutableSchema =>
  ({
    ...EMPTY_SCHEMA_FIELDS,
    ...attributes,
    ...(properties === undefined ? {} : { properties: {} }),
  }) as MutableSchema

const EMPTY_SCHEMA_FIELDS = {
  definition: undefined,
  features: undefined,
  type: undefined,
  format: undefined,
  properties: undefined,
  additionalProperties: undefined,
  items: undefined,
  required: undefined,
  default: undefined,
  enum: undefined,
  nullable: undefined,
  omitZero: undefined,
  'x-kubernetes-int-or-string': undefined,
  'x-kubernetes-preserve-unknown-fields': undefined,
  'x-kubernetes-embedded-resource': undefined,
  'x-kubernetes-list-type': undefined,
  'x-kubernetes-list-map-keys': undefined,
  'x-kubernetes-map-type': undefined,
  'x-kubernetes-patch-merge-key': undefined,
  'x-kubernetes-patch-strategy': undefined,
}
