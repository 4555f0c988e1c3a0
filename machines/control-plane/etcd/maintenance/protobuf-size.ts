/** Computes the protobuf-encoded sizes that etcd's limits depend on. */
import type { EtcdWatchEvent, EtcdWatchResponse, KeyValue } from '#protocol/etcd'

/** Only strings count, because the API server enforces the limits for its objects. */
export const getEtcdValueSize = (value: unknown): number => (typeof value === 'string' ? value.length : 0)

/** Returns the size of the tag, length prefix and data, or 0 for an empty field. */
export const computeBytesFieldSize = (length: number): number => (length === 0 ? 0 : delimitedFieldSize(length))
const delimitedFieldSize = (length: number): number => 1 + varintSize(length) + length

function varintSize(value: number): number {
  let bytes = 1
  for (let remaining = value; remaining >= 128; remaining = Math.floor(remaining / 128)) bytes++
  return bytes
}
/** Returns the size of the tag and varint, or 0 for a zero value. */
const intFieldSize = (value: number): number => (value === 0 ? 0 : 1 + varintSize(value))

/** The cluster and member IDs are 63 or 64 bits each. */
const HEADER_ID_BYTES = 2 * (1 + 10)

/** Returns the size of a WatchResponse without its events and fragment flag. */
export const computeWatchResponseOverhead = ({
  revision,
  created,
  canceled,
  compactRevision = 0,
}: EtcdWatchResponse): number =>
  delimitedFieldSize(HEADER_ID_BYTES + intFieldSize(revision) + intFieldSize(1)) +
  (created === true ? 2 : 0) +
  (canceled === undefined ? 0 : 2 + computeBytesFieldSize(canceled.length)) +
  intFieldSize(compactRevision)
export const WATCH_FRAGMENT_FLAG_BYTES = 2

/** Returns the encoded size of one event in a WatchResponse. */
export const computeWatchEventSize = ({ type, kv, prevKv }: EtcdWatchEvent): number =>
  delimitedFieldSize(
    (type === 'DELETE' ? 2 : 0) +
      delimitedFieldSize(keyValueSize(kv)) +
      (prevKv === undefined ? 0 : delimitedFieldSize(keyValueSize(prevKv))),
  )

const keyValueSize = ({ key, value, createRevision, modRevision, version, lease = 0 }: KeyValue): number =>
  computeBytesFieldSize(key.length) +
  computeBytesFieldSize(getEtcdValueSize(value)) +
  intFieldSize(createRevision) +
  intFieldSize(modRevision) +
  intFieldSize(version) +
  intFieldSize(lease)
