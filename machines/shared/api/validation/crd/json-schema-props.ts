/** An OpenAPI schema as written in a CustomResourceDefinition (apiextensions `JSONSchemaProps`). */
import type { CelValidationRule } from '../../schema/schema.ts'

export type CrdValidationRule = Partial<CelValidationRule>

export interface JsonSchemaProps {
  readonly type?: string
  readonly pattern?: string
  readonly nullable?: boolean
  readonly default?: unknown
  readonly properties?: Readonly<Record<string, JsonSchemaProps>>
  readonly additionalProperties?: JsonSchemaProps | boolean
  readonly items?: JsonSchemaProps
  readonly required?: readonly string[]
  readonly allOf?: readonly JsonSchemaProps[]
  readonly anyOf?: readonly JsonSchemaProps[]
  readonly oneOf?: readonly JsonSchemaProps[]
  readonly not?: JsonSchemaProps
  readonly uniqueItems?: boolean
  readonly 'x-kubernetes-list-type'?: string
  readonly 'x-kubernetes-list-map-keys'?: readonly string[]
  readonly 'x-kubernetes-map-type'?: string
  readonly 'x-kubernetes-int-or-string'?: boolean
  readonly 'x-kubernetes-embedded-resource'?: boolean
  readonly 'x-kubernetes-preserve-unknown-fields'?: boolean
  readonly 'x-kubernetes-validations'?: readonly CrdValidationRule[]
}

/** Returns `additionalProperties` if it is a schema rather than a boolean. */
const getMapValueSchema = ({ additionalProperties }: JsonSchemaProps): JsonSchemaProps | undefined =>
  typeof additionalProperties === 'object' ? additionalProperties : undefined

/** Yields the schemas under `items`, `properties` and `additionalProperties`, with their field paths. */
export function* iterateChildSchemas(
  field: string,
  schema: JsonSchemaProps,
): Generator<readonly [string, JsonSchemaProps]> {
  const { items, properties = {} } = schema
  const values = getMapValueSchema(schema)
  if (items !== undefined) yield [`${field}.items`, items]
  for (const name in properties) yield [`${field}.properties[${name}]`, properties[name] as JsonSchemaProps]
  if (values !== undefined) yield [`${field}.additionalProperties`, values]
}

/** Yields the schemas under `not`, `allOf`, `oneOf` and `anyOf`, with their field paths. */
export function* iterateCombinatorSchemas(
  field: string,
  { not, allOf, oneOf, anyOf }: JsonSchemaProps,
): Generator<readonly [string, JsonSchemaProps]> {
  if (not !== undefined) yield [`${field}.not`, not]
  for (const [name, list] of Object.entries({ allOf, oneOf, anyOf }))
    for (const [i, subschema] of (list ?? []).entries()) yield [`${field}.${name}[${i}]`, subschema]
}
