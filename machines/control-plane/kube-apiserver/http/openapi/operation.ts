/** Describes and renders one operation of an OpenAPI document (apiserver/pkg/endpoints/installer.go). */

import type { JsonObject } from '#base/collections/records'
import { toOpenApiRef } from './schemas.ts'

export const RESPONSE_MEDIA_TYPES = ['application/json', 'application/vnd.kubernetes.protobuf', 'application/yaml']
export const WATCH_MEDIA_TYPES = [
  'application/json',
  'application/json;stream=watch',
  'application/vnd.kubernetes.protobuf',
  'application/vnd.kubernetes.protobuf;stream=watch',
  'application/yaml',
]
export const PATCH_MEDIA_TYPES = [
  'application/apply-patch+yaml',
  'application/json-patch+json',
  'application/merge-patch+json',
]
export const ANY_MEDIA_TYPE = ['*/*']

export const LIST_QUERY_PARAMETERS = [
  'allowWatchBookmarks',
  'continue',
  'fieldSelector',
  'labelSelector',
  'limit',
  'pretty',
  'resourceVersion',
  'resourceVersionMatch',
  'sendInitialEvents',
  'timeoutSeconds',
  'watch',
]
export const WRITE_QUERY_PARAMETERS = ['dryRun', 'fieldManager', 'fieldValidation', 'pretty']
export const DELETE_QUERY_PARAMETERS = [
  'dryRun',
  'gracePeriodSeconds',
  'ignoreStoreReadErrorWithClusterBreakingPotential',
  'orphanDependents',
  'pretty',
  'propagationPolicy',
]
export const DELETE_COLLECTION_QUERY_PARAMETERS = [
  ...DELETE_QUERY_PARAMETERS,
  ...LIST_QUERY_PARAMETERS.filter((name) => !['allowWatchBookmarks', 'pretty', 'watch'].includes(name)),
]
export const LOG_QUERY_PARAMETERS = [
  'container',
  'follow',
  'insecureSkipTLSVerifyBackend',
  'limitBytes',
  'pretty',
  'previous',
  'sinceSeconds',
  'stream',
  'tailLines',
  'timestamps',
]
const INTEGER_PARAMETERS = ['limit', 'timeoutSeconds', 'gracePeriodSeconds', 'limitBytes', 'sinceSeconds', 'tailLines']
const BOOLEAN_PARAMETERS = [
  'allowWatchBookmarks',
  'follow',
  'force',
  'ignoreStoreReadErrorWithClusterBreakingPotential',
  'insecureSkipTLSVerifyBackend',
  'orphanDependents',
  'previous',
  'sendInitialEvents',
  'timestamps',
  'watch',
]

/** A compact description of an OpenAPI operation, which `renderOpenApiOperation` expands. */
export interface OpenApiOperation {
  readonly id: string
  readonly action: string
  readonly kind: JsonObject
  readonly parameters: readonly string[]
  readonly statusCodes: readonly [code: string, text: string][]
  readonly schema: string
  readonly produces?: readonly string[]
  readonly body?: string
  readonly consumes?: readonly string[]
}
export type OpenApiOperationsByMethod = Readonly<Record<string, OpenApiOperation>>

export const OPENAPI_RESPONSE_OK: [string, string] = ['200', 'OK']
export const OPENAPI_RESPONSE_CREATED: [string, string] = ['201', 'Created']
export const OPENAPI_RESPONSE_ACCEPTED: [string, string] = ['202', 'Accepted']

export const buildOpenApiPathParameter = (name: string): JsonObject => ({
  name,
  in: 'path',
  required: true,
  schema: { type: 'string', uniqueItems: true },
})
const getParameterType = (name: string): string =>
  INTEGER_PARAMETERS.includes(name) ? 'integer' : BOOLEAN_PARAMETERS.includes(name) ? 'boolean' : 'string'
export const buildOpenApiQueryParameter = (name: string): JsonObject => ({
  name,
  in: 'query',
  schema: { type: getParameterType(name), uniqueItems: true },
})

export function renderOpenApiOperation(operation: OpenApiOperation, tag: string): JsonObject {
  const {
    id,
    action,
    kind,
    parameters,
    statusCodes,
    schema,
    produces = RESPONSE_MEDIA_TYPES,
    body,
    consumes = [],
  } = operation
  const content = (media: readonly string[], schemaName: string): JsonObject =>
    Object.fromEntries(
      media.map((mediaType) => [
        mediaType,
        { schema: schemaName === 'string' ? { type: 'string' } : toOpenApiRef(schemaName) },
      ]),
    )
  const responses = statusCodes.map(([code, description]) => [
    code,
    { description, content: content(produces, schema) },
  ])
  const operationParameters = parameters.filter((name) => name !== 'pretty')
  return {
    tags: [tag],
    operationId: id,
    ...(operationParameters.length === 0 ? {} : { parameters: operationParameters.map(buildOpenApiQueryParameter) }),
    ...(body === undefined ? {} : { requestBody: { content: content(consumes, body), required: true } }),
    responses: { ...Object.fromEntries(responses), '401': { description: 'Unauthorized' } },
    ...(action === '' ? {} : { 'x-kubernetes-action': action, 'x-kubernetes-group-version-kind': kind }),
  }
}
