/**
 * The client side of etcd's JSON gateway. It encodes protocol requests and decodes responses, so that tests can
 * send the same requests to the simulated etcd and to a real one.
 */
import type {
  EtcdErrorResponse,
  EtcdReply,
  EtcdRequest,
  EtcdResponse,
  EtcdWatchEvent,
  EtcdWatchRequest,
  EtcdWatchResponse,
  KeyRange,
  KeyValue,
  RangeReply,
  RangeRequest,
  TxnCompare,
  TxnOperation,
  TxnOperationReply,
  TxnReply,
  TxnRequest,
} from '#protocol/etcd'
import { ETCD_ADMIN_REPLY_PARSERS, serializeEtcdAdminRequest } from './client-admin.ts'
import { type EtcdGatewayJson, fromEtcdWireJson, toEtcdWireJson } from './wire.ts'

/** Returns the path and wire-format body to POST. Fields with default values are omitted. */
export function encodeEtcdGatewayRequest(
  request: EtcdRequest | EtcdWatchRequest,
): readonly [path: string, body: EtcdGatewayJson] {
  const [path, plain] = serializeRequest(request)
  return [path, toEtcdWireJson(omitDefaults(plain) as EtcdGatewayJson)]
}

function serializeRequest(request: EtcdRequest | EtcdWatchRequest): readonly [string, EtcdGatewayJson] {
  switch (request.type) {
    case 'etcd.Range':
      return ['/v3/kv/range', writeRange(request)]
    case 'etcd.Put':
      return ['/v3/kv/put', writeOperation(request)['request_put'] as EtcdGatewayJson]
    case 'etcd.DeleteRange':
      return ['/v3/kv/deleterange', { ...writeKeyRange(request), prev_kv: request.prevKv }]
    case 'etcd.Txn':
      return ['/v3/kv/txn', writeTxn(request)]
    case 'etcd.Compact':
      return ['/v3/kv/compaction', { revision: request.revision }]
    case 'etcd.LeaseGrant':
      return ['/v3/lease/grant', { ID: request.id, TTL: request.ttlSeconds }]
    case 'etcd.LeaseRevoke':
      return ['/v3/lease/revoke', { ID: request.id }]
    case 'etcd.LeaseKeepAlive':
      return ['/v3/lease/keepalive', { ID: request.id }]
    case 'etcd.LeaseTimeToLive':
      return ['/v3/lease/timetolive', { ID: request.id, keys: request.keys }]
    case 'etcd.LeaseLeases':
      return ['/v3/lease/leases', {}]
    case 'etcd.Watch':
      return ['/v3/watch', { create_request: writeWatch(request) }]
    default:
      return serializeEtcdAdminRequest(request)
  }
}

const toProtoEnum = (value: string | undefined): string | undefined => value?.toUpperCase().replace('-', '_')
const writeKeyRange = ({ key, rangeEnd: range_end }: KeyRange): EtcdGatewayJson => ({ key, range_end })
const writeRange = (request: RangeRequest): EtcdGatewayJson => ({
  ...writeKeyRange(request),
  revision: request.revision,
  limit: request.limit,
  keys_only: request.keysOnly,
  count_only: request.countOnly,
  serializable: request.serializable,
  sort_order: toProtoEnum(request.sortOrder),
  sort_target: toProtoEnum(request.sortTarget),
  min_mod_revision: request.minModRevision,
  max_mod_revision: request.maxModRevision,
  min_create_revision: request.minCreateRevision,
  max_create_revision: request.maxCreateRevision,
})
const writeTxn = ({ compare, success, failure }: TxnRequest): EtcdGatewayJson => ({
  compare: compare.map(writeCompare),
  success: success.map(writeOperation),
  failure: failure.map(writeOperation),
})
const writeCompare = ({ target, result, than, ...range }: TxnCompare): EtcdGatewayJson => ({
  ...writeKeyRange(range),
  target: toProtoEnum(target),
  result: toProtoEnum(result),
  [target === 'create' || target === 'mod' ? `${target}_revision` : target]: than,
})

function writeOperation(request: TxnOperation): EtcdGatewayJson {
  switch (request.type) {
    case 'etcd.Range':
      return { request_range: writeRange(request) }
    case 'etcd.DeleteRange':
      return { request_delete_range: { ...writeKeyRange(request), prev_kv: request.prevKv } }
    case 'etcd.Txn':
      return { request_txn: writeTxn(request) }
    case 'etcd.Put': {
      const { key, value, lease, prevKv: prev_kv, ignoreValue: ignore_value, ignoreLease: ignore_lease } = request
      return { request_put: { key, value, lease, prev_kv, ignore_value, ignore_lease } }
    }
  }
}

const writeWatch = (request: EtcdWatchRequest): EtcdGatewayJson => ({
  ...writeKeyRange(request),
  start_revision: request.startRevision,
  prev_kv: request.prevKv,
  progress_notify: request.progressNotify,
  filters: request.filters?.map(toProtoEnum),
  fragment: request.fragment,
})

/** Removes zero and empty fields. Array elements are never removed. */
function omitDefaults(value: unknown, field = ''): unknown {
  if (Array.isArray(value)) return value.map((item) => omitDefaults(item))
  if (typeof value !== 'object' || value === null || field === 'value') return value
  const entries = Object.entries(value).filter(
    ([, item]) => item !== undefined && item !== 0 && item !== '' && item !== false,
  )
  return Object.fromEntries(entries.map(([name, item]) => [name, omitDefaults(item, name)]))
}

/** Decodes an HTTP status and wire-format body into an etcd response. */
export function decodeEtcdGatewayResponse(
  path: string,
  status: number,
  wire: EtcdGatewayJson,
): EtcdResponse | EtcdErrorResponse {
  const body = fromEtcdWireJson((wire['result'] ?? wire) as EtcdGatewayJson)
  const [pathname = path] = path.split('?')
  // `/health` reports an unhealthy member with a non-200 status, which is still a valid response.
  if (status !== 200 && pathname !== '/health') return readError(body)
  const { revision } = (body['header'] ?? {}) as { readonly revision?: number }
  const reply = REPLY_PARSERS[pathname]?.(body) ?? ETCD_ADMIN_REPLY_PARSERS[pathname]?.(body) ?? {}
  return { type: 'etcd.response', revision: revision ?? 0, reply: reply as EtcdReply }
}

const readError = (body: EtcdGatewayJson): EtcdErrorResponse => ({
  type: 'etcd.failed',
  code: toNumber(body['code'] ?? body['grpc_code']),
  error: String(body['error'] ?? body['message']),
})

const toNumber = (value: unknown): number => Number(value ?? 0)
const toList = (value: unknown): readonly EtcdGatewayJson[] =>
  Array.isArray(value) ? (value as EtcdGatewayJson[]) : []

function readKeyValue(kv: EtcdGatewayJson): KeyValue {
  const lease = toNumber(kv['lease'])
  const withoutLease = {
    key: String(kv['key'] ?? ''),
    value: kv['value'] ?? '',
    createRevision: toNumber(kv['create_revision']),
    modRevision: toNumber(kv['mod_revision']),
    version: toNumber(kv['version']),
  }
  return lease === 0 ? withoutLease : { ...withoutLease, lease }
}
const readKeyValues = (value: unknown): readonly KeyValue[] => toList(value).map(readKeyValue)
const readPrevKv = (body: EtcdGatewayJson): { readonly prevKv?: KeyValue } =>
  body['prev_kv'] === undefined ? {} : { prevKv: readKeyValue(body['prev_kv'] as EtcdGatewayJson) }

const readRangeReply = (body: EtcdGatewayJson): RangeReply => ({
  kvs: readKeyValues(body['kvs']),
  count: toNumber(body['count']),
  more: body['more'] === true,
})
const readDeleteReply = (body: EtcdGatewayJson) => ({
  deleted: toNumber(body['deleted']),
  prevKvs: readKeyValues(body['prev_kvs']),
})
const readTxnReply = (body: EtcdGatewayJson): TxnReply => ({
  succeeded: body['succeeded'] === true,
  replies: toList(body['responses']).map(readOperationReply),
})

function readOperationReply(response: EtcdGatewayJson): TxnOperationReply {
  const [[kind, body] = ['', {}]] = Object.entries(response) as [string, EtcdGatewayJson][]
  const { revision = 0 } = (body['header'] ?? {}) as { readonly revision?: number }
  if (kind === 'response_txn') return readTxnReply(body)
  if (kind === 'response_range') return { ...readRangeReply(body), revision }
  return kind === 'response_delete_range' ? { ...readDeleteReply(body), revision } : { ...readPrevKv(body), revision }
}

const readLeaseReply = (body: EtcdGatewayJson) => ({ id: toNumber(body['ID']), ttlSeconds: toNumber(body['TTL']) })

const REPLY_PARSERS: Readonly<Record<string, (body: EtcdGatewayJson) => object>> = {
  '/v3/kv/range': readRangeReply,
  '/v3/kv/put': readPrevKv,
  '/v3/kv/deleterange': readDeleteReply,
  '/v3/kv/txn': readTxnReply,
  '/v3/lease/grant': readLeaseReply,
  '/v3/lease/keepalive': readLeaseReply,
  '/v3/lease/timetolive': (body) => ({
    ...readLeaseReply(body),
    grantedTtlSeconds: toNumber(body['grantedTTL']),
    keys: Array.isArray(body['keys']) ? body['keys'] : [],
  }),
  '/v3/lease/leases': (body) => ({ leases: toList(body['leases']).map((item) => toNumber(item['ID'])) }),
}

const readEvent = (event: EtcdGatewayJson): EtcdWatchEvent => ({
  type: event['type'] === 'DELETE' ? 'DELETE' : 'PUT',
  kv: readKeyValue(event['kv'] as EtcdGatewayJson),
  ...readPrevKv(event),
})

/** Decodes one line of the `/v3/watch` stream. */
export function decodeWatchResponse(wire: EtcdGatewayJson): EtcdWatchResponse {
  const body = fromEtcdWireJson((wire['result'] ?? wire) as EtcdGatewayJson)
  const { revision = 0 } = (body['header'] ?? {}) as { readonly revision?: number }
  return {
    type: 'etcd.watchResponse',
    revision,
    events: toList(body['events']).map(readEvent),
    ...(body['created'] === true ? { created: true as const } : {}),
    ...(body['fragment'] === true ? { fragment: true as const } : {}),
    ...(body['canceled'] === true ? { canceled: String(body['cancel_reason'] ?? '') } : {}),
    ...(body['compact_revision'] === undefined ? {} : { compactRevision: toNumber(body['compact_revision']) }),
  }
}
