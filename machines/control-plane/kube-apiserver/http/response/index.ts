/** Converts API responses to HTTP responses: objects, lists, Tables, PartialObjectMetadata and error Statuses. */

import { stringify } from 'yaml'
import { coerceToServedSchema } from '#api/conversion/custom-resources'
import { convertToRequestedVersion } from '#api/conversion/index'
import { exceedsNestingDepth } from '#api/meta/request-limits'
import { toTableColumn } from '#api/printers/columns'
import type { ResourceInfo } from '#api/schema/schema'
import { memoizeByIdentity } from '#base/collections/memoize-by-identity'
import { isLargeInteger, stringifyExactJson } from '#base/encoding/int64'
import type { ApiResponse, ListResult, Status } from '#protocol/api'
import { omitHopByHopHeaders } from '#protocol/network'
import type { ApiObject } from '#protocol/objects'
import { createProtobufItemEncoder, encodeProtobuf } from '../protobuf/encode.ts'
import { PROTOBUF_MEDIA_TYPE } from '../protobuf/messages.ts'
import type { HttpResponse, ResponseFormat, ResponseMediaType, RoutedApiRequest } from '../types.ts'
import { listFieldReleaseHints } from '../version-hints.ts'
import { createNotAListStatus, createUnexpectedListStatus } from './errors.ts'
import { withGoFieldOrder } from './field-order.ts'
import { toMetaTable } from './table.ts'
import { formatWarningHeader } from './warning-header.ts'

const DEFAULT_FORMAT: ResponseFormat = {
  media: 'application/json',
  as: 'object',
  metaVersion: 'v1',
  includeObject: 'Metadata',
  pretty: false,
}

/**
 * Converts an API response to HTTP. Field validation warnings are included on success and with Conflict and Invalid
 * errors.
 *
 * @param now The server's wall-clock time in ms, for the ages in Tables.
 */
export function toHttpResponse(
  { request, resourceInfo, format, warnings: decodeWarnings }: RoutedApiRequest,
  apiResponse: ApiResponse,
  now: number,
): HttpResponse {
  const { code, object, list, status } = apiResponse
  const warnings = [
    ...getDeprecationWarnings(resourceInfo),
    ...(code < 300 || code === 409 || code === 422 ? decodeWarnings : []),
    ...(decodeWarnings.length > 0 || code >= 422 ? listFieldReleaseHints(resourceInfo, request.body) : []),
    ...(status?.releaseHint === undefined ? [] : [status.releaseHint]),
    // The response to a write has the deprecation too, for the clients that do not use HTTP.
    ...(apiResponse.warnings ?? []).filter((warning) => warning !== resourceInfo.deprecationWarning),
  ]
  if (code === 503 && resourceInfo.servedBy !== undefined) return SERVICE_UNAVAILABLE_RESPONSE
  if (apiResponse.response !== undefined) return createProxyResponse(code, apiResponse.response)
  if (status !== undefined) return withWarnings(statusToHttpResponse(status, format), warnings)
  const body =
    list === undefined
      ? buildObjectBody(resourceInfo, format, object, now)
      : buildListBody(resourceInfo, format, list, now)
  if (isErrorStatus(body)) return statusToHttpResponse(body, format)
  return withWarnings(encodeHttpResponse(code, body, format), warnings)
}

function createProxyResponse(code: number, { headers, body }: NonNullable<ApiResponse['response']>): HttpResponse {
  if (headers === undefined) return createTextResponse(code, body)
  const entries = Object.entries(omitHopByHopHeaders(headers)).map(([name, value]) => [name, [value].flat().join(', ')])
  return { code, headers: Object.fromEntries(entries), body }
}

export const createTextResponse = (code: number, body: string): HttpResponse => ({
  code,
  headers: { 'content-type': 'text/plain; charset=utf-8', 'x-content-type-options': 'nosniff' },
  body,
})
/** kube-aggregator responds in plain text, without a Status, when an aggregated API server is unavailable. */
export const SERVICE_UNAVAILABLE_RESPONSE = createTextResponse(503, 'service unavailable\n')

/**
 * Converts a Status to an HTTP response, with a Retry-After header if it has `retryAfterSeconds`
 * (`responsewriters.ErrorNegotiated`).
 */
export function statusToHttpResponse(status: Status, format: Partial<ResponseFormat> = {}): HttpResponse {
  const response = encodeHttpResponse(status.code, toStatusJson(status), { ...DEFAULT_FORMAT, ...format })
  const { retryAfterSeconds = 0 } = status.details ?? {}
  if (retryAfterSeconds <= 0) return response
  return { ...response, headers: { ...response.headers, 'retry-after': String(retryAfterSeconds) } }
}

/** Creates an HTTP response with `value` serialized as JSON, YAML or protobuf. */
export const encodeHttpResponse = (
  code: number,
  value: unknown,
  format: ResponseFormat = DEFAULT_FORMAT,
): HttpResponse => ({
  code,
  headers: { 'content-type': format.media },
  ...(format.media === PROTOBUF_MEDIA_TYPE
    ? { body: '', bytes: encodeProtobuf(value) }
    : { body: serializeText(value, format.media, format.pretty) }),
})

/** Returns the wire form of a `metav1.Status`, which omits empty fields. */
export function toStatusJson({ message, reason, code, details, ...rest }: Status): unknown {
  return {
    kind: rest.kind,
    apiVersion: rest.apiVersion,
    metadata: rest.metadata ?? {},
    status: rest.status,
    ...(message === '' ? {} : { message }),
    ...(reason === '' ? {} : { reason }),
    ...(details === undefined ? {} : { details }),
    ...(details !== undefined && rest.status === 'Success' ? {} : { code }),
  }
}

function buildObjectBody(
  resourceInfo: ResourceInfo,
  format: ResponseFormat,
  object: ApiObject | undefined,
  now: number,
): unknown {
  if (object === undefined) return {}
  if (format.as === 'metadataList')
    return createNotAListStatus('PartialObjectMetadataList', formatGoType(resourceInfo, resourceInfo.kind))
  return transformResponseObject(resourceInfo, format, object, now)
}

/**
 * Converts an object to the requested format, such as a Table. Subresource kinds other than Scale are returned
 * unchanged.
 */
export function transformResponseObject(
  resourceInfo: ResourceInfo,
  format: ResponseFormat,
  object: ApiObject,
  now: number,
  includeColumns = true,
): unknown {
  if (object.kind === 'Scale' && resourceInfo.kind !== 'Scale' && resourceInfo.custom !== true)
    return transformResponseObject({ ...resourceInfo, ...SCALE_RESOURCE_INFO }, format, object, now, includeColumns)
  if (object.kind !== resourceInfo.kind) return object
  if (format.as === 'table') {
    const { resourceVersion } = object.metadata
    return toMetaTable(resourceInfo, format, [object], { resourceVersion }, now, includeColumns)
  }
  return format.as === 'object' ? toFullObject(resourceInfo, object) : toPartialObjectMetadata(object, format)
}

/**
 * Converts an object to the requested API version. Custom resources are Go maps, so no struct field order applies to
 * them.
 */
function toFullObject(resourceInfo: ResourceInfo, object: ApiObject): ApiObject {
  const converted = convertToRequestedVersion(resourceInfo, coerceToServedSchema(resourceInfo, object))
  return resourceInfo.custom === true ? converted : withGoFieldOrder(converted)
}

/** Describes how a Scale is printed as a Table (`scaleColumnDefinitions` in printers.go). */
const SCALE_RESOURCE_INFO = {
  name: 'scales.autoscaling',
  kind: 'Scale',
  apiVersion: 'autoscaling/v1',
  columns: [
    toTableColumn({ name: 'Name', type: 'string', format: 'name' }),
    toTableColumn({ name: 'Desired', type: 'integer' }),
    toTableColumn({ name: 'Available', type: 'integer' }),
    toTableColumn({ name: 'Age', type: 'string' }),
  ],
}

const toPartialObjectMetadata = ({ metadata }: ApiObject, { metaVersion }: ResponseFormat): unknown => ({
  kind: 'PartialObjectMetadata',
  apiVersion: `meta.k8s.io/${metaVersion}`,
  metadata,
})

function buildListBody(resourceInfo: ResourceInfo, format: ResponseFormat, list: ListResult, now: number): unknown {
  const metadata = {
    resourceVersion: list.resourceVersion,
    ...(list.continue === undefined ? {} : { continue: list.continue }),
    ...(list.remainingItemCount === undefined ? {} : { remainingItemCount: list.remainingItemCount }),
  }
  const objects = list.objects.values()
  if (format.as === 'table') return toMetaTable(resourceInfo, format, objects, metadata, now)
  if (format.as === 'metadata')
    return createUnexpectedListStatus('PartialObjectMetadata', formatGoType(resourceInfo, resourceInfo.listKind))
  if (format.as === 'metadataList') {
    const apiVersion = `meta.k8s.io/${format.metaVersion}`
    const items = objects.map((object) => toPartialObjectMetadata(object, format))
    return { kind: 'PartialObjectMetadataList', apiVersion, metadata, items }
  }
  // A list of custom resources always has a `continue` field, even if it is empty.
  const listMetadata = resourceInfo.custom === true ? { continue: '', ...metadata } : metadata
  return {
    kind: resourceInfo.listKind,
    apiVersion: resourceInfo.apiVersion,
    metadata: listMetadata,
    items: objects.map((format.media === PROTOBUF_MEDIA_TYPE ? getProtobufItemMapper : createItemMapper)(resourceInfo)),
  }
}

/** List items omit `kind` and `apiVersion`, except for custom resources. */
const createItemMapper =
  (resourceInfo: ResourceInfo) =>
  (object: ApiObject): unknown => {
    const converted = toFullObject(resourceInfo, object)
    if (resourceInfo.custom === true) return converted
    const { kind: _, apiVersion: __, ...item } = converted
    return item
  }

/** Stored objects are immutable, so each is encoded once. Its bytes are freed together with it. */
const getProtobufItemMapper = memoizeByIdentity((resourceInfo: ResourceInfo) => {
  const encode = createProtobufItemEncoder(resourceInfo.apiVersion, resourceInfo.listKind)
  return memoizeByIdentity((object: ApiObject): unknown => encode(toFullObject(resourceInfo, object)))
})

/** The Go type as `%T` prints it: `core.ConfigMapList`. */
const formatGoType = ({ group }: ResourceInfo, kind: string): string =>
  `${group === '' ? 'core' : group.split('.')[0]}.${kind}`

const isErrorStatus = (body: unknown): body is Status =>
  typeof body === 'object' && body !== null && 'code' in body && 'reason' in body && !('metadata' in body)

/** Indentation grows with the square of the depth. Deeper values are written as compact JSON, which is valid YAML too. */
const MAX_INDENTED_DEPTH = 128

function serializeText(value: unknown, media: ResponseMediaType, pretty: boolean): string {
  const isIndented = pretty || media === 'application/yaml'
  if (!isIndented || exceedsNestingDepth(value, MAX_INDENTED_DEPTH)) return `${stringifyExactJson(value)}\n`
  if (media === 'application/yaml') {
    return stringify(value, (_, field) => (isLargeInteger(field) ? BigInt(field) : field), {
      version: '1.1',
      sortMapEntries: true,
      lineWidth: 0,
      indentSeq: false,
      aliasDuplicateObjects: false,
    })
  }
  return stringifyExactJson(value, 2)
}

export const getDeprecationWarnings = ({ deprecationWarning }: ResourceInfo): readonly string[] =>
  deprecationWarning === undefined ? [] : [deprecationWarning]

export function withWarnings(response: HttpResponse, warnings: readonly string[]): HttpResponse {
  if (warnings.length === 0) return response
  return { ...response, headers: { ...response.headers, warning: formatWarningHeader(warnings) } }
}
