/**
 * The server side of etcd's JSON API (grpc-gateway, `POST /v3/…`): pure conversions from a path and body to a protocol
 * request, and from a response to JSON. `wire.ts` handles base64 and decimal strings. Zero and empty fields are
 * omitted, as on the wire.
 */

import { getOwnProperty } from '#base/collections/own-property'
import type {
  DeleteRangeReply,
  EtcdErrorResponse,
  EtcdReply,
  EtcdRequest,
  EtcdResponse,
  EtcdWatchEvent,
  EtcdWatchRequest,
  EtcdWatchResponse,
  KeyValue,
  LeaseLeasesReply,
  LeaseReply,
  LeaseTimeToLiveReply,
  PutReply,
  PutRequest,
  RangeReply,
  RangeRequest,
  TxnCompare,
  TxnOperation,
  TxnOperationReply,
  TxnReply,
  TxnRequest,
} from '#protocol/etcd'
import { ETCD_ADMIN_REPLY_SERIALIZERS, ETCD_ADMIN_REQUEST_PARSERS } from './server-admin.ts'
import { type EtcdGatewayJson, fromEtcdWireJson, toEtcdWireJson } from './wire.ts'

export type { EtcdGatewayJson }

/** Converts a decoded JSON body to an etcd request. Returns undefined for an unknown path. */
export function parseEtcdGatewayRequest(
  path: string,
  body: EtcdGatewayJson,
): EtcdRequest | EtcdWatchRequest | undefined {
  return (
    getOwnProperty(READERS, getOwnProperty(ALIASES, path) ?? path) ?? getOwnProperty(ETCD_ADMIN_REQUEST_PARSERS, path)
  )?.(body)
}
/** Paths from before etcd 3.4, which are still served. */
const ALIASES: Readonly<Record<string, string>> = {
  '/v3/kv/lease/revoke': '/v3/lease/revoke',
  '/v3/kv/lease/timetolive': '/v3/lease/timetolive',
  '/v3/kv/lease/leases': '/v3/lease/leases',
}

/**
 * Like `parseGatewayRequest`, for a body in wire format.
 *
 * @throws {Error} If a bytes field is not valid base64.
 */
export const decodeEtcdGatewayRequest = (
  path: string,
  wire: EtcdGatewayJson,
): EtcdRequest | EtcdWatchRequest | undefined =>
  parseEtcdGatewayRequest(path, (fromEtcdWireJson(wire)['create_request'] ?? fromEtcdWireJson(wire)) as EtcdGatewayJson)

/** Returns the HTTP status and wire-format body. Streaming RPCs wrap the body in `result`. */
export function encodeEtcdGatewayResponse(path: string, response: EtcdResponse | EtcdErrorResponse) {
  const { status = 200, ...json } = etcdResponseToJson(path, response)
  if (response.type === 'etcd.failed') return { status: status as number, body: { ...json, message: response.error } }
  return { status: 200, body: STREAMING_PATHS.has(path) ? { result: toEtcdWireJson(json) } : toEtcdWireJson(json) }
}
const STREAMING_PATHS: ReadonlySet<string> = new Set(['/v3/lease/keepalive', '/v3/watch'])
/** Encodes one line of a watch stream. */
export const encodeWatchResponse = (response: EtcdWatchResponse): EtcdGatewayJson => ({
  result: toEtcdWireJson(watchResponseToJson(response)),
})

const toText = (value: unknown): string => (typeof value === 'string' ? value : '')
const toNumber = (value: unknown): number => Number(value ?? 0)
const toEnumValue = (value: unknown): string => toText(value).toLowerCase().replace('_', '-')
const toList = (value: unknown): readonly EtcdGatewayJson[] =>
  Array.isArray(value) ? (value as EtcdGatewayJson[]) : []

const readKeyRange = (body: EtcdGatewayJson) => ({ key: toText(body['key']), rangeEnd: toText(body['range_end']) })

const readRange = (body: EtcdGatewayJson): RangeRequest => ({
  type: 'etcd.Range',
  ...readKeyRange(body),
  revision: toNumber(body['revision']),
  limit: toNumber(body['limit']),
  keysOnly: body['keys_only'] === true,
  countOnly: body['count_only'] === true,
  serializable: body['serializable'] === true,
  sortOrder: (toEnumValue(body['sort_order']) || 'none') as NonNullable<RangeRequest['sortOrder']>,
  sortTarget: (toEnumValue(body['sort_target']) || 'key') as NonNullable<RangeRequest['sortTarget']>,
  minModRevision: toNumber(body['min_mod_revision']),
  maxModRevision: toNumber(body['max_mod_revision']),
  minCreateRevision: toNumber(body['min_create_revision']),
  maxCreateRevision: toNumber(body['max_create_revision']),
})
const readPut = (body: EtcdGatewayJson): PutRequest => ({
  type: 'etcd.Put',
  key: toText(body['key']),
  value: toText(body['value']),
  lease: toNumber(body['lease']),
  prevKv: body['prev_kv'] === true,
  ignoreValue: body['ignore_value'] === true,
  ignoreLease: body['ignore_lease'] === true,
})
const readDelete = (body: EtcdGatewayJson) => ({
  type: 'etcd.DeleteRange' as const,
  ...readKeyRange(body),
  prevKv: body['prev_kv'] === true,
})
const readTxn = (body: EtcdGatewayJson): TxnRequest => ({
  type: 'etcd.Txn',
  compare: toList(body['compare']).map(readCompare),
  success: toList(body['success']).map(readOperation),
  failure: toList(body['failure']).map(readOperation),
})

function readOperation(operation: EtcdGatewayJson): TxnOperation {
  for (const [field, read] of Object.entries(OPERATIONS)) {
    const body = operation[field]
    if (body !== undefined) return read(body as EtcdGatewayJson)
  }
  throw new Error(`Invalid txn operation: expected one of ${Object.keys(OPERATIONS).join(', ')}`)
}
const OPERATIONS: Readonly<Record<string, (body: EtcdGatewayJson) => TxnOperation>> = {
  request_range: readRange,
  request_put: readPut,
  request_delete_range: readDelete,
  request_txn: readTxn,
}

/** The JSON field that holds a comparison's operand, by target. */
const COMPARE_OPERAND_FIELDS: Record<TxnCompare['target'], string> = {
  version: 'version',
  create: 'create_revision',
  mod: 'mod_revision',
  value: 'value',
  lease: 'lease',
}
function readCompare(body: EtcdGatewayJson): TxnCompare {
  const target = (toEnumValue(body['target']) || 'version') as TxnCompare['target']
  const operand = body[COMPARE_OPERAND_FIELDS[target]]
  return {
    ...readKeyRange(body),
    target,
    result: (toEnumValue(body['result']) || 'equal') as TxnCompare['result'],
    than: target === 'value' ? toText(operand) : toNumber(operand),
  }
}

function readWatch(body: EtcdGatewayJson): EtcdWatchRequest {
  const filters = Array.isArray(body['filters']) ? body['filters'].map(toEnumValue) : []
  return {
    type: 'etcd.Watch',
    ...readKeyRange(body),
    startRevision: toNumber(body['start_revision']),
    prevKv: body['prev_kv'] === true,
    progressNotify: body['progress_notify'] === true,
    filters: filters as NonNullable<EtcdWatchRequest['filters']>,
    fragment: body['fragment'] === true,
  }
}

const readId = (body: EtcdGatewayJson): number => toNumber(body['ID'])

const READERS: Readonly<Record<string, (body: EtcdGatewayJson) => EtcdRequest | EtcdWatchRequest>> = {
  '/v3/kv/range': readRange,
  '/v3/kv/put': readPut,
  '/v3/kv/deleterange': readDelete,
  '/v3/kv/txn': readTxn,
  '/v3/kv/compaction': (body) => ({ type: 'etcd.Compact', revision: toNumber(body['revision']) }),
  '/v3/lease/grant': (body) => ({ type: 'etcd.LeaseGrant', id: readId(body), ttlSeconds: toNumber(body['TTL']) }),
  '/v3/lease/revoke': (body) => ({ type: 'etcd.LeaseRevoke', id: readId(body) }),
  '/v3/lease/keepalive': (body) => ({ type: 'etcd.LeaseKeepAlive', id: readId(body) }),
  '/v3/lease/timetolive': (body) => ({ type: 'etcd.LeaseTimeToLive', id: readId(body), keys: body['keys'] === true }),
  '/v3/lease/leases': () => ({ type: 'etcd.LeaseLeases' }),
  '/v3/watch': readWatch,
}

/** Converts the response for `path` to JSON, before wire encoding. */
export function etcdResponseToJson(path: string, response: EtcdResponse | EtcdErrorResponse): EtcdGatewayJson {
  if (response.type === 'etcd.failed')
    return { status: HTTP_STATUS[response.code], code: response.code, error: response.error }
  return omitEmptyFields({ header: { revision: response.revision }, ...findWriter(path)?.(response.reply as never) })
}
const findWriter = (path: string) =>
  getOwnProperty(WRITERS, getOwnProperty(ALIASES, path) ?? path) ?? getOwnProperty(ETCD_ADMIN_REPLY_SERIALIZERS, path)
/** grpc-gateway's HTTPStatusFromCode */
const HTTP_STATUS: Readonly<Record<number, number>> = {
  2: 500,
  3: 400,
  4: 504,
  5: 404,
  8: 429,
  9: 400,
  11: 400,
  14: 503,
}

/** A message without its zero and empty fields; the header stays even when it is empty. */
function omitEmptyFields(message: EtcdGatewayJson): EtcdGatewayJson {
  const isNonEmpty = ([, value]: [string, unknown]): boolean =>
    value !== undefined &&
    value !== 0 &&
    value !== '' &&
    value !== false &&
    !(Array.isArray(value) && value.length === 0)
  return Object.fromEntries(Object.entries(message).filter(isNonEmpty))
}

const keyValueToJson = ({ key, value, createRevision, modRevision, version, lease }: KeyValue): EtcdGatewayJson =>
  omitEmptyFields({ key, value, create_revision: createRevision, mod_revision: modRevision, version, lease })
const keyValueOrNone = (kv: KeyValue | undefined) => kv && keyValueToJson(kv)

const writeRange = ({ kvs, count, more }: RangeReply): EtcdGatewayJson => ({
  kvs: kvs.map(keyValueToJson),
  count,
  more,
})
const writePut = ({ prevKv }: PutReply): EtcdGatewayJson => ({ prev_kv: keyValueOrNone(prevKv) })
const writeDelete = ({ deleted, prevKvs }: DeleteRangeReply): EtcdGatewayJson => ({
  deleted,
  prev_kvs: prevKvs.map(keyValueToJson),
})
const writeTxn = ({ succeeded, replies }: TxnReply): EtcdGatewayJson => ({
  succeeded,
  responses: replies.map(writeOperation),
})

function writeOperation(reply: TxnOperationReply): EtcdGatewayJson {
  if ('succeeded' in reply) return { response_txn: omitEmptyFields({ header: {}, ...writeTxn(reply) }) }
  const header = omitEmptyFields({ revision: reply.revision })
  if ('kvs' in reply) return { response_range: omitEmptyFields({ header, ...writeRange(reply) }) }
  if ('deleted' in reply) return { response_delete_range: omitEmptyFields({ header, ...writeDelete(reply) }) }
  return { response_put: omitEmptyFields({ header, ...writePut(reply) }) }
}

const writeLease = ({ id: ID, ttlSeconds: TTL }: LeaseReply): EtcdGatewayJson => ({ ID, TTL })

const WRITERS: Readonly<Record<string, (reply: never) => EtcdGatewayJson>> = {
  '/v3/kv/range': writeRange,
  '/v3/kv/put': writePut,
  '/v3/kv/deleterange': writeDelete,
  '/v3/kv/txn': writeTxn,
  '/v3/lease/grant': writeLease,
  '/v3/lease/keepalive': writeLease,
  '/v3/lease/timetolive': (reply: LeaseTimeToLiveReply) => ({
    ...writeLease(reply),
    grantedTTL: reply.grantedTtlSeconds,
    keys: reply.keys,
  }),
  '/v3/lease/leases': ({ leases }: LeaseLeasesReply) => ({ leases: leases.map((ID) => ({ ID })) }),
} satisfies Readonly<Record<string, (reply: never) => EtcdGatewayJson>> as Readonly<
  Record<string, (reply: EtcdReply) => EtcdGatewayJson>
>

/** Converts a watch event to JSON. PUT is the default type, so it is omitted. */
export const watchEventToJson = ({ type, kv, prevKv }: EtcdWatchEvent): EtcdGatewayJson =>
  omitEmptyFields({ type: type === 'PUT' ? undefined : type, kv: keyValueToJson(kv), prev_kv: keyValueOrNone(prevKv) })

const watchResponseToJson = ({
  revision,
  events,
  created,
  canceled,
  compactRevision,
  fragment,
}: EtcdWatchResponse): EtcdGatewayJson =>
  omitEmptyFields({
    header: { revision },
    created,
    canceled: canceled !== undefined,
    cancel_reason: canceled,
    compact_revision: compactRevision,
    fragment,
    events: events.map(watchEventToJson),
  })
