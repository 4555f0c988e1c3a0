/** etcd's request size limit for API objects. The simulated etcd stores them by reference and only estimates sizes. */

import type { ResourceInfo, Schema } from '#api/schema/schema'
import { deepFreeze } from '#base/collections/deep-freeze'
import { getOwnProperty } from '#base/collections/own-property'
import { getBase64DecodedLength } from '#base/encoding/base64'
import { estimateEtcdValueBytes } from '#protocol/etcd-value-size'
import type { ApiObject } from '#protocol/objects'
import {
  type PersistObjectOutcome,
  type RegistryWriteAttempt,
  rejectWrite,
  type WriteRejection,
} from '../registry/attempt.ts'
import { newInternalError } from '../statuses.ts'

/** etcd's `--max-request-bytes`. */
const MAX_REQUEST_BYTES = 1_572_864
/** The etcd client's `MaxCallSendMsgSize`. */
const MAX_SEND_BYTES = 2_097_152
/** A transaction's tags and lengths. */
const TXN_OVERHEAD_BYTES = 24
/** JSON escapes a character in at most six bytes. */
const MAX_BYTES_PER_CHAR = 6

/**
 * Refuses a write that etcd would refuse. Like the real handlers, it first retries without managed fields, except for
 * server-side apply. A dry run never reaches etcd.
 *
 * @param key Returns the object's key in etcd.
 */
export function enforceEtcdObjectSizeLimit(
  { request, resourceInfo }: Pick<RegistryWriteAttempt, 'request' | 'resourceInfo'>,
  write: PersistObjectOutcome,
  key: () => string,
): PersistObjectOutcome | WriteRejection {
  if (request.options?.dryRun === true || estimateEtcdValueBytes(write.value) * MAX_BYTES_PER_CHAR < MAX_REQUEST_BYTES)
    return write
  const size = encodedSize(resourceInfo, write.value) + 2 * key().length + TXN_OVERHEAD_BYTES
  if (size <= MAX_REQUEST_BYTES) return write
  const { managedFields, ...metadata } = write.value.metadata
  if (managedFields !== undefined && request.patchType !== 'apply')
    return enforceEtcdObjectSizeLimit(
      { request, resourceInfo },
      { ...write, value: deepFreeze({ ...write.value, metadata }) },
      key,
    )
  if (size <= MAX_SEND_BYTES) return rejectWrite(newInternalError('etcdserver: request is too large'))
  const problem = `trying to send message larger than max (${size} vs. ${MAX_SEND_BYTES})`
  return rejectWrite(newInternalError(`rpc error: code = ResourceExhausted desc = ${problem}`))
}

const utf8Length = (text: string): number => new TextEncoder().encode(text).length

/** Go escapes HTML characters. */
const jsonSize = (value: unknown): number => utf8Length(JSON.stringify(value).replace(/[<>&]/g, '\\u0000'))

function encodedSize({ custom, kind, schema }: ResourceInfo, object: ApiObject): number {
  return custom === true || kind === 'CustomResourceDefinition'
    ? jsonSize(object) + 1
    : estimateProtobufSize(schema, object)
}

/** Counts two bytes for each tag and length, and omits the zero values that Go writes. */
function estimateProtobufSize(schema: Schema, value: unknown): number {
  if (typeof value === 'string')
    return 2 + (schema.format === 'byte' ? getBase64DecodedLength(value) : utf8Length(value))
  if (typeof value !== 'object' || value === null) return 2
  const { items = {}, properties, additionalProperties } = schema
  if (Array.isArray(value)) return value.reduce((sum, item) => sum + estimateProtobufSize(items, item), 0)
  if (properties === undefined && additionalProperties === undefined) return 4 + jsonSize(value)
  const sizeOfEntry = ([key, item]: [string, unknown]): number =>
    additionalProperties === undefined
      ? estimateProtobufSize(getOwnProperty(properties ?? {}, key) ?? {}, item)
      : 4 + utf8Length(key) + estimateProtobufSize(additionalProperties, item)
  return Object.entries(value).reduce((sum, entry) => sum + sizeOfEntry(entry), 2)
}
