/** Encodes watch events for HTTP streaming, as newline-delimited JSON or protobuf frames. */

import { getEmptyObjectMeta } from '#api/schema/empty-metadata'
import type { ResourceInfo } from '#api/schema/schema'
import { stringifyExactJson } from '#base/encoding/int64'
import type { WatchEvents, WatchFailed } from '#protocol/api'
import type { ApiObject } from '#protocol/objects'
import { encodeProtobufWatchEvent } from '../protobuf/encode.ts'
import { PROTOBUF_MEDIA_TYPE } from '../protobuf/messages.ts'
import { concatBytes } from '../protobuf/wire-writer.ts'
import type { ResponseFormat } from '../types.ts'
import { getDeprecationWarnings, toStatusJson, transformResponseObject, withWarnings } from './index.ts'

/**
 * @param hasSentEvents Whether the watch has already sent an event. Only the first Table includes column definitions.
 */
export function encodeWatchFrames(
  resourceInfo: ResourceInfo,
  format: ResponseFormat,
  event: WatchEvents | WatchFailed,
  now: number,
  hasSentEvents: boolean,
): string | Uint8Array {
  if (event.type === 'watch.failed') return encode(format, [{ type: 'ERROR', object: toStatusJson(event.status) }])
  const changes =
    event.changes.length === 0 ? [{ type: 'BOOKMARK', object: createBookmark(resourceInfo, event) }] : event.changes
  return encode(
    format,
    changes.map(({ type, object }, i) => ({
      type,
      object: transformResponseObject(resourceInfo, format, object, now, !hasSentEvents && i === 0),
    })),
  )
}

export function getWatchHeaders(
  resourceInfo: ResourceInfo,
  { media }: ResponseFormat,
): Readonly<Record<string, string>> {
  const headers = { 'content-type': media === PROTOBUF_MEDIA_TYPE ? `${media};stream=watch` : media }
  return withWarnings({ code: 200, headers, body: '' }, getDeprecationWarnings(resourceInfo)).headers
}

function encode({ media }: ResponseFormat, events: readonly { type: string; object: unknown }[]): string | Uint8Array {
  if (media === PROTOBUF_MEDIA_TYPE)
    return concatBytes(events.map(({ type, object }) => encodeProtobufWatchEvent(type, object)))
  return events.map((event) => `${stringifyExactJson(event)}\n`).join('')
}

function createBookmark(
  { apiVersion, kind, features }: ResourceInfo,
  { resourceVersion, initialEventsEnd }: WatchEvents,
): ApiObject {
  const annotations = initialEventsEnd === true ? { annotations: { 'k8s.io/initial-events-end': 'true' } } : {}
  const metadata = { resourceVersion, ...getEmptyObjectMeta(features), ...annotations }
  return { kind, apiVersion, metadata: metadata as unknown as ApiObject['metadata'] }
}
