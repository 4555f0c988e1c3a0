/**
 * Splits a history into per-key operations. Atomicity across keys is not checked, so an invalid history may pass, but a
 * valid one never fails.
 */

import { toEtcdKeyBounds } from '#machines/control-plane/etcd/mvcc/store'
import { isKeyInBounds } from '#machines/control-plane/etcd/mvcc/watch'
import type {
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
import type { EtcdHistoryRecorder, RecordedEtcdOperation } from './recorder.ts'

/** One action of a request on a single key. */
export type EtcdSingleKeyAccess =
  | { readonly actionType: 'put'; readonly value: unknown; readonly keepsValue: boolean }
  | { readonly actionType: 'delete'; readonly deleted: boolean | undefined }
  /** `found` is the returned key-value, or undefined if the key did not exist. */
  | { readonly actionType: 'read'; readonly found: KeyValue | undefined; readonly keysOnly: boolean }
  /** An unknown effect, from a nested transaction that got no response. */
  | { readonly actionType: 'anything' }
/** A request projected onto one key. */
export interface EtcdPerKeyOperation {
  readonly object: string
  readonly began: number
  readonly ended: number | undefined
  readonly recorded: RecordedEtcdOperation
  /** The comparisons on this key. `comparesOthers` is set if there are more. */
  readonly compare: readonly TxnCompare[]
  readonly comparesOthers: boolean
  /** Undefined if there was no response. */
  readonly succeeded: boolean | undefined
  readonly success: readonly EtcdSingleKeyAccess[]
  readonly failure: readonly EtcdSingleKeyAccess[]
  /** The store revision from the response, or inferred from a read of the written value. */
  readonly revision: number | undefined
  /** For operations without a response, a signature shared by interchangeable operations on the key. */
  readonly kind: string | undefined
  /** Orders writes by revision, and each read after the write it observed. */
  readonly rank: number | undefined
  readonly isReadOnly: boolean
}

/** Error codes that guarantee the request had no effect. After any other error it may be applied at any time. */
const DEFINITE_FAILURE_CODES: ReadonlySet<number> = new Set([3, 5, 8, 9, 11])

export function splitEtcdHistoryByKey({
  operations,
}: Pick<EtcdHistoryRecorder, 'operations'>): readonly EtcdPerKeyOperation[] {
  const relevant = [...operations.values()].filter(isRelevant)
  const keys = [...new Set(relevant.flatMap(({ request }) => listSingleKeys(request as TxnOperation)))].sort()
  return inferUnacknowledgedWrites(relevant.flatMap((item) => splitOperation(item, keys)))
}

/**
 * Refines operations without a response. A value that was read was written at the revision the reader saw; values that
 * were never read are interchangeable.
 */
function inferUnacknowledgedWrites(operations: readonly EtcdPerKeyOperation[]): readonly EtcdPerKeyOperation[] {
  const { read, written } = indexValues(operations)
  return operations.map((operation) => {
    if (operation.ended !== undefined) return operation
    const readRevisions = getOrCreateValues(read, operation.object)
    const values = [...operation.success, ...operation.failure].flatMap((action) =>
      action.actionType === 'put' ? [action.value] : [],
    )
    const [seen] = values.filter((value) => readRevisions.has(value))
    if (seen === undefined)
      return {
        ...operation,
        kind: JSON.stringify([operation.compare, operation.success, operation.failure].map(withoutPutValues)),
      }
    return {
      ...operation,
      ...rankByRevision(
        getOrCreateValues(written, operation.object).get(seen) === 1 ? readRevisions.get(seen) : undefined,
        true,
      ),
    }
  })
}
const withoutPutValues = (part: readonly (TxnCompare | EtcdSingleKeyAccess)[]) =>
  part.map((item) => ('actionType' in item && item.actionType === 'put' ? { ...item, value: undefined } : item))

type ValuesByKey = Map<string, Map<unknown, number>>

/** At which revision each value was read, and how often it was written, by key. */
function indexValues(operations: readonly EtcdPerKeyOperation[]): {
  readonly read: ValuesByKey
  readonly written: ValuesByKey
} {
  const [read, written]: [ValuesByKey, ValuesByKey] = [new Map(), new Map()]
  for (const { object, success, failure } of operations) {
    for (const action of [...success, ...failure]) {
      if (action.actionType === 'read' && action.found !== undefined)
        getOrCreateValues(read, object).set(action.found.value, action.found.modRevision)
      else if (action.actionType === 'put')
        getOrCreateValues(written, object).set(
          action.value,
          (getOrCreateValues(written, object).get(action.value) ?? 0) + 1,
        )
    }
  }
  return { read, written }
}
function getOrCreateValues(table: ValuesByKey, key: string): Map<unknown, number> {
  const values = table.get(key) ?? new Map<unknown, number>()
  table.set(key, values)
  return values
}

/** Excludes failed or unfinished reads, and writes that definitely failed. */
function isRelevant({ request, response }: RecordedEtcdOperation): boolean {
  if (response?.type === 'etcd.failed')
    return isWriteRequest(request as TxnOperation) && !DEFINITE_FAILURE_CODES.has(response.code)
  return response !== undefined || isWriteRequest(request as TxnOperation)
}
function isWriteRequest(request: TxnOperation): boolean {
  if (request.type !== 'etcd.Txn') return request.type !== 'etcd.Range'
  return [...request.success, ...request.failure].some(isWriteRequest)
}

function listSingleKeys(request: TxnOperation): readonly string[] {
  if (request.type === 'etcd.Txn') return [...request.success, ...request.failure].flatMap(listSingleKeys)
  if (request.type === 'etcd.Range') return isSingleKey(request) ? [request.key] : []
  return request.type === 'etcd.Put' || isSingleKey(request) ? [request.key] : []
}
const isSingleKey = ({ rangeEnd = '' }: KeyRange): boolean => rangeEnd === ''

function splitOperation(recorded: RecordedEtcdOperation, keys: readonly string[]): readonly EtcdPerKeyOperation[] {
  const { request, began } = recorded
  const response = recorded.response?.type === 'etcd.response' ? recorded.response : undefined
  const txn = asTransaction(request as TxnOperation)
  const reply = response && asReply(request as TxnOperation, response.reply as TxnOperationReply)
  const touched = listAffectedKeys(txn, keys)
  const onlyReads = !isWriteRequest(txn)
  const ended = response === undefined ? undefined : recorded.ended
  const operations = touched.map(
    (key): EtcdPerKeyOperation => ({
      object: key,
      began,
      ended,
      recorded,
      compare: txn.compare.filter((compare) => isSingleKey(compare) && compare.key === key),
      comparesOthers: txn.compare.some((compare) => !isSingleKey(compare) || compare.key !== key),
      succeeded: reply?.succeeded,
      success: toBranchActions(key, txn.success, reply?.succeeded === true ? reply.replies : undefined),
      failure: toBranchActions(key, txn.failure, reply?.succeeded === false ? reply.replies : undefined),
      isReadOnly: onlyReads,
      ...rankByRevision(response?.revision, reply !== undefined && hasWritten(txn, reply)),
      kind: undefined,
    }),
  )
  return [...operations.filter(isNonEmpty), ...buildLeaseExpirations(recorded, txn)]
}
const rankByRevision = (revision: number | undefined, isWrite: boolean) => ({
  revision,
  rank: revision === undefined ? undefined : isWrite ? 2 * revision : 2 * revision + 1,
})
function hasWritten({ success, failure }: TxnRequest, { succeeded, replies }: TxnReply): boolean {
  return (succeeded ? success : failure).some((operation, i) => {
    const reply = replies[i]
    if (operation.type === 'etcd.Put') return true
    if (operation.type === 'etcd.DeleteRange') return reply !== undefined && 'deleted' in reply && reply.deleted > 0
    return operation.type === 'etcd.Txn' && hasWritten(operation, reply as TxnReply)
  })
}
const isNonEmpty = ({ success, failure, compare }: EtcdPerKeyOperation): boolean =>
  success.length > 0 || failure.length > 0 || compare.length > 0

/** Models lease expiry as a deletion that may happen at any time after the put. */
function buildLeaseExpirations(
  recorded: RecordedEtcdOperation,
  { success, failure }: TxnRequest,
): readonly EtcdPerKeyOperation[] {
  const defaults = {
    recorded,
    compare: [],
    comparesOthers: false,
    succeeded: undefined,
    failure: [],
    isReadOnly: false,
  }
  return [...success, ...failure].flatMap((operation): readonly EtcdPerKeyOperation[] => {
    if (operation.type === 'etcd.Txn') return buildLeaseExpirations(recorded, operation)
    if (operation.type !== 'etcd.Put' || !operation.lease) return []
    const success: readonly EtcdSingleKeyAccess[] = [{ actionType: 'delete', deleted: undefined }]
    return [
      {
        ...defaults,
        object: operation.key,
        began: recorded.began,
        ended: undefined,
        success,
        kind: undefined,
        ...rankByRevision(undefined, false),
      },
    ]
  })
}

/** Wraps a single operation in a transaction without comparisons. */
function asTransaction(request: TxnOperation): TxnRequest {
  if (request.type === 'etcd.Txn') return request
  return { type: 'etcd.Txn', compare: [], success: [request], failure: [] }
}
const asReply = (request: TxnOperation, reply: TxnOperationReply): TxnReply =>
  request.type === 'etcd.Txn' ? (reply as TxnReply) : { succeeded: true, replies: [reply] }

/** Returns the keys that a transaction reads, writes or compares. */
function listAffectedKeys({ success, failure, compare }: TxnRequest, keys: readonly string[]): readonly string[] {
  const affected = new Set<string>()
  for (const range of [...success, ...failure, ...compare]) {
    if ('type' in range && range.type === 'etcd.Txn') for (const key of listAffectedKeys(range, keys)) affected.add(key)
    else if (isSingleKey(range as KeyRange)) affected.add((range as KeyRange).key)
    else for (const key of keys) if (isKeyInBounds(toEtcdKeyBounds(range as KeyRange), key)) affected.add(key)
  }
  return [...affected]
}

function toBranchActions(
  key: string,
  operations: readonly TxnOperation[],
  replies: readonly TxnOperationReply[] | undefined,
): readonly EtcdSingleKeyAccess[] {
  return operations.flatMap((operation, i) => toKeyActions(key, operation, replies?.[i]))
}

function toKeyActions(
  key: string,
  operation: TxnOperation,
  reply: TxnOperationReply | undefined,
): readonly EtcdSingleKeyAccess[] {
  switch (operation.type) {
    case 'etcd.Put':
      if (operation.key !== key) return []
      return [{ actionType: 'put', value: operation.value, keepsValue: operation.ignoreValue === true }]
    case 'etcd.DeleteRange': {
      if (!isKeyInBounds(toEtcdKeyBounds(operation), key)) return []
      const deleted = reply !== undefined && 'deleted' in reply ? reply.deleted : undefined
      return [
        { actionType: 'delete', deleted: isSingleKey(operation) && deleted !== undefined ? deleted > 0 : undefined },
      ]
    }
    case 'etcd.Range':
      return isKeyInBounds(toEtcdKeyBounds(operation), key)
        ? toReadActions(key, operation, reply as RangeReply | undefined)
        : []
    case 'etcd.Txn':
      return toNestedTxnActions(key, operation, reply as TxnReply | undefined)
  }
}

/**
 * Historical, serializable and count-only reads are ignored. A filtered or truncated result does not prove that a key
 * is absent.
 */
function toReadActions(
  key: string,
  request: RangeRequest,
  reply: RangeReply | undefined,
): readonly EtcdSingleKeyAccess[] {
  if (reply === undefined || (request.revision ?? 0) !== 0 || request.serializable === true) return []
  if (request.countOnly === true) return []
  const observed = reply.kvs.find((kv) => kv.key === key)
  if (observed === undefined && (reply.more || isFiltered(request))) return []
  return [{ actionType: 'read', found: observed, keysOnly: request.keysOnly === true }]
}
const isFiltered = (request: RangeRequest): boolean =>
  [request.minModRevision, request.maxModRevision, request.minCreateRevision, request.maxCreateRevision].some(Boolean)

/** The effect of a nested transaction is known only if the response shows which branch ran. */
function toNestedTxnActions(
  key: string,
  { success, failure }: TxnRequest,
  reply: TxnReply | undefined,
): readonly EtcdSingleKeyAccess[] {
  if (reply === undefined)
    return [...toBranchActions(key, [...success, ...failure], undefined)].slice(0, 1).map(() => UNKNOWN)
  return toBranchActions(key, reply.succeeded ? success : failure, reply.replies)
}
const UNKNOWN: EtcdSingleKeyAccess = { actionType: 'anything' }
