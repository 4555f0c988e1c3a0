/**
 * Encodes an OpenAPI v2 document in the protobuf format that kubectl requests: gnostic's `openapi.v2.Document`
 * (OpenAPIv2.proto).
 */

import type { JsonObject } from '#base/collections/records'
import {
  concatBytes,
  encodeProtobufBoolField,
  encodeProtobufMessageField,
  encodeProtobufStringField,
} from '../protobuf/wire-writer.ts'

type Entries = Readonly<Record<string, JsonObject>>
const toEntries = (value: unknown): readonly [string, JsonObject][] => Object.entries((value ?? {}) as Entries)
const encodeStrings = (number: number, values: unknown): readonly Uint8Array[] =>
  ((values ?? []) as readonly string[]).map((value) => encodeProtobufStringField(number, value))

export function encodeOpenApiV2Protobuf({
  swagger,
  info,
  paths,
  definitions,
  securityDefinitions,
  security,
}: JsonObject): Uint8Array {
  const { title, version } = info as JsonObject
  return concatBytes([
    encodeProtobufStringField(1, swagger),
    encodeProtobufMessageField(2, [encodeProtobufStringField(1, title), encodeProtobufStringField(2, version)]),
    encodeProtobufMessageField(8, toEntries(paths).map(createEntryEncoder(2, encodePathItem))),
    encodeProtobufMessageField(9, toEntries(definitions).map(createEntryEncoder(1, encodeSchema))),
    ...((security ?? []) as readonly JsonObject[]).map((requirement) =>
      encodeProtobufMessageField(12, toEntries(requirement).map(createEntryEncoder(1, () => []))),
    ),
    encodeProtobufMessageField(
      13,
      toEntries(securityDefinitions).map(
        createEntryEncoder(1, (scheme) => [encodeProtobufMessageField(2, encodeApiKey(scheme))]),
      ),
    ),
  ])
}

type Encoder = (value: JsonObject) => readonly Uint8Array[]
/** gnostic encodes a map as repeated name-value messages. */
const createEntryEncoder =
  (number: number, encode: Encoder) =>
  ([name, value]: readonly [string, JsonObject]): Uint8Array =>
    encodeProtobufMessageField(number, [
      encodeProtobufStringField(1, name),
      encodeProtobufMessageField(2, encode(value)),
    ])

const encodeApiKey: Encoder = (key) => [
  encodeProtobufStringField(1, key['type']),
  encodeProtobufStringField(2, key['name']),
  encodeProtobufStringField(3, key['in']),
  encodeProtobufStringField(4, key['description']),
]

const METHOD_FIELD_NUMBERS = { get: 2, put: 3, post: 4, delete: 5, options: 6, head: 7, patch: 8 }
const encodePathItem: Encoder = ({ parameters, ...verbs }) => [
  ...toEntries(verbs).map(([verb, value]) =>
    encodeProtobufMessageField(METHOD_FIELD_NUMBERS[verb as keyof typeof METHOD_FIELD_NUMBERS], encodeOperation(value)),
  ),
  ...encodeParameters(9, parameters),
]

const encodeOperation: Encoder = (value) => [
  ...encodeStrings(1, value['tags']),
  encodeProtobufStringField(5, value['operationId']),
  ...encodeStrings(6, value['produces']),
  ...encodeStrings(7, value['consumes']),
  ...encodeParameters(8, value['parameters']),
  encodeProtobufMessageField(
    9,
    toEntries(value['responses']).map(
      createEntryEncoder(1, (entry) => [encodeProtobufMessageField(1, encodeResponse(entry))]),
    ),
  ),
  ...encodeStrings(10, value['schemes']),
  ...encodeExtensions(13, value),
]

const encodeResponse: Encoder = ({ description, schema: responseSchema }) => [
  encodeProtobufStringField(1, description),
  ...(responseSchema === undefined
    ? []
    : [encodeProtobufMessageField(2, [encodeProtobufMessageField(1, encodeSchema(responseSchema as JsonObject))])]),
]

/** Encodes each parameter as a `ParametersItem.parameter`, which holds a body, path or query parameter. */
const encodeParameters = (number: number, parameters: unknown): readonly Uint8Array[] =>
  ((parameters ?? []) as readonly JsonObject[]).map((param) =>
    encodeProtobufMessageField(number, [encodeProtobufMessageField(1, [encodeParameter(param)])]),
  )

function encodeParameter(param: JsonObject): Uint8Array {
  if (param['in'] === 'body') {
    const bodyFields = [
      encodeProtobufStringField(2, param['name']),
      encodeProtobufStringField(3, param['in']),
      encodeProtobufBoolField(4, param['required']),
    ]
    return encodeProtobufMessageField(1, [
      ...bodyFields,
      encodeProtobufMessageField(5, encodeSchema(param['schema'] as JsonObject)),
    ])
  }
  const inPath = param['in'] === 'path'
  const [type, unique] = inPath ? [5, 18] : [6, 20]
  const fields = [
    encodeProtobufBoolField(1, param['required']),
    encodeProtobufStringField(2, param['in']),
    encodeProtobufStringField(4, param['name']),
    encodeProtobufStringField(type, param['type']),
  ]
  return encodeProtobufMessageField(2, [
    encodeProtobufMessageField(inPath ? 4 : 3, [...fields, encodeProtobufBoolField(unique, param['uniqueItems'])]),
  ])
}

const encodeSchema: Encoder = (value) => {
  const { $ref, format, required, enum: allowed, type, additionalProperties, items, properties } = value
  return [
    encodeProtobufStringField(1, $ref),
    encodeProtobufStringField(2, format),
    ...encodeStrings(19, required),
    ...((allowed ?? []) as readonly unknown[]).map((enumValue) =>
      encodeProtobufMessageField(20, [encodeProtobufStringField(2, JSON.stringify(enumValue))]),
    ),
    ...(additionalProperties === undefined
      ? []
      : [
          encodeProtobufMessageField(21, [
            encodeProtobufMessageField(1, encodeSchema(additionalProperties as JsonObject)),
          ]),
        ]),
    ...(type === undefined ? [] : [encodeProtobufMessageField(22, [encodeProtobufStringField(1, type)])]),
    ...(items === undefined
      ? []
      : [encodeProtobufMessageField(23, [encodeProtobufMessageField(1, encodeSchema(items as JsonObject))])]),
    ...(properties === undefined
      ? []
      : [encodeProtobufMessageField(25, toEntries(properties).map(createEntryEncoder(1, encodeSchema)))]),
    ...encodeExtensions(31, value),
  ]
}

/** Encodes the `x-` vendor extensions. `Any.yaml` is given JSON, which is valid YAML. */
const encodeExtensions = (number: number, value: JsonObject): readonly Uint8Array[] =>
  Object.entries(value)
    .filter(([name]) => name.startsWith('x-'))
    .map(([name, extension]) =>
      encodeProtobufMessageField(number, [
        encodeProtobufStringField(1, name),
        encodeProtobufMessageField(2, [encodeProtobufStringField(2, JSON.stringify(extension))]),
      ]),
    )
