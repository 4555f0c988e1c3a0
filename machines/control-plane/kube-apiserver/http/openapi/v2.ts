/**
 * Builds /openapi/v2, one document for all groups. Older clients use it, and so does kubectl when it handles a List.
 * As in kube-openapi's pkg/builder, a `$ref` has no siblings, defaults are omitted and unions become strings.
 */

import { mapValues } from '#actor-model/base/collections'
import { compareKeys } from '#base/collections/compare'
import type { JsonObject } from '#base/collections/records'

/** The parts of an OpenAPI v3 document that the conversion to v2 reads. */
export interface OpenApiV3Document {
  readonly paths: Readonly<Record<string, Readonly<Record<string, JsonObject>>>>
  readonly components: { readonly schemas: Readonly<Record<string, JsonObject>> }
}

export function convertToOpenApiV2(documents: readonly OpenApiV3Document[], version: string): JsonObject {
  const paths = documents.flatMap((document) => Object.entries(document.paths))
  const schemas = documents.flatMap(({ components }) => Object.entries(components.schemas))
  const bearer = { type: 'apiKey', name: 'authorization', in: 'header' }
  return {
    swagger: '2.0',
    info: { title: 'Kubernetes', version },
    paths: Object.fromEntries(sortByKey(paths).map(([path, item]) => [path, convertPathItem(item)])),
    definitions: Object.fromEntries(sortByKey(schemas).map(([name, schema]) => [name, convertSchema(schema)])),
    securityDefinitions: { BearerToken: { description: 'Bearer Token authentication', ...bearer } },
    security: [{ BearerToken: [] }],
  }
}

const sortByKey = <T>(entries: readonly (readonly [string, T])[]): readonly (readonly [string, T])[] =>
  [...entries].sort(compareKeys)

const convertPathItem = (item: Readonly<Record<string, unknown>>): JsonObject =>
  Object.fromEntries(
    Object.entries(item).map(([key, value]) => [
      key,
      key === 'parameters'
        ? (value as readonly JsonObject[]).map(convertParameter)
        : convertOperation(value as Operation),
    ]),
  )

interface Operation {
  readonly tags: readonly string[]
  readonly operationId: string
  readonly parameters?: readonly JsonObject[]
  readonly requestBody?: { readonly content: Content }
  readonly responses: Readonly<Record<string, { readonly description: string; readonly content?: Content }>>
}
type Content = Readonly<Record<string, { readonly schema: JsonObject }>>

function convertOperation({
  tags,
  operationId,
  parameters = [],
  requestBody,
  responses,
  ...extensions
}: Operation): JsonObject {
  const allParameters = [
    ...(requestBody === undefined ? [] : [toBodyParameter(requestBody.content)]),
    ...parameters.map(convertParameter),
  ]
  return {
    consumes: Object.keys(requestBody?.content ?? { '*/*': {} }),
    produces: Object.keys(responses['200']?.content ?? {}),
    schemes: ['https'],
    tags,
    operationId,
    ...(allParameters.length === 0 ? {} : { parameters: allParameters }),
    responses: Object.fromEntries(
      Object.entries(responses).map(([code, v3Response]) => [code, convertResponse(v3Response)]),
    ),
    ...extensions,
  }
}

const convertParameter = ({ schema, ...rest }: JsonObject): JsonObject => ({ ...(schema as JsonObject), ...rest })
const toBodyParameter = (content: Content): JsonObject => ({
  name: 'body',
  in: 'body',
  required: true,
  schema: convertContentSchema(content),
})
const convertResponse = ({ description, content }: Operation['responses'][string]): JsonObject => ({
  description,
  ...(content === undefined ? {} : { schema: convertContentSchema(content) }),
})
const convertContentSchema = (content: Content): JsonObject => convertSchema(Object.values(content)[0]?.schema ?? {})

function convertSchema({ default: _, allOf, oneOf, ...schema }: JsonObject): JsonObject {
  const [base] = (allOf ?? []) as readonly JsonObject[]
  const reference = (base ?? schema)['$ref']
  if (typeof reference === 'string') return { $ref: reference.replace('#/components/schemas/', '#/definitions/') }
  const { properties, items, additionalProperties, ...rest } = schema
  return {
    ...(oneOf === undefined ? {} : { type: 'string' }),
    ...rest,
    ...(properties === undefined
      ? {}
      : { properties: convertProperties(properties as Readonly<Record<string, JsonObject>>) }),
    ...(items === undefined ? {} : { items: convertSchema(items as JsonObject) }),
    ...(additionalProperties === undefined
      ? {}
      : { additionalProperties: convertSchema(additionalProperties as JsonObject) }),
  }
}

const convertProperties = (properties: Readonly<Record<string, JsonObject>>): JsonObject =>
  mapValues(properties, (schema) => convertSchema(schema))
