/**
 * Applies committed raft entries to the replicated state (etcdserver/apply.go). Applying is pure, so members that apply
 * the same entry to the same state share one result.
 */

import { memoize } from '#base/collections/memoize'
import type {
  CompactRequest,
  DeleteRangeReply,
  DeleteRangeRequest,
  EtcdErrorResponse,
  EtcdReply,
  EtcdResponse,
  LeaseGrantRequest,
  LeaseRevokeRequest,
  PutReply,
  PutRequest,
  RangeRequest,
  TxnOperationReply,
  TxnRequest,
} from '#protocol/etcd'
import type { AlarmRequest, EtcdMember, EtcdMembersReply, MemberListRequest } from '#protocol/etcd-admin'
import type { MemberId, MemberPublishRequest, MembershipChange, RaftProposal, RaftWriteRequest } from '#protocol/raft'
import * as errors from './errors.ts'
import {
  type EtcdLeaseMap,
  grantLease,
  lookupLease,
  MAX_LEASE_TTL_SECONDS,
  NO_ETCD_LEASES,
  revokeLease,
} from './lease/leases.ts'
import { applyAlarmRequest, checkEtcdAlarms, type EtcdAlarms } from './maintenance/alarms.ts'
import { toNumericMemberId } from './membership/identity.ts'
import {
  applyMembershipChange,
  type ClusterMembership,
  EMPTY_MEMBERSHIP,
  listEtcdMembers,
  validateConfigurationChange,
  withInitialMember,
} from './membership/members.ts'
import { executeRangeRequest } from './mvcc/range.ts'
import {
  checkReadRevision,
  compactMvccStore,
  EMPTY_MVCC_STORE,
  type MvccKeyChange,
  type MvccStore,
} from './mvcc/store.ts'
import { beginTransaction, commitTransaction, deleteKeyRange, type WriteTransaction } from './mvcc/transaction.ts'
import { checkLeaseExists, checkTxnOperations, executeTxnOperation, selectTxnBranches } from './mvcc/txn.ts'

/** The state that is identical on all members that have applied the same entries. */
export interface EtcdReplicatedState {
  readonly store: MvccStore
  readonly leases: EtcdLeaseMap
  readonly membership: ClusterMembership
  readonly alarms: EtcdAlarms
}
export const EMPTY_ETCD_REPLICATED_STATE: EtcdReplicatedState = {
  store: EMPTY_MVCC_STORE,
  leases: NO_ETCD_LEASES,
  membership: EMPTY_MEMBERSHIP,
  alarms: [],
}

export interface RaftEntryApplyResult {
  readonly replica: EtcdReplicatedState
  readonly response: EtcdResponse | EtcdErrorResponse
  /** The key changes, in order. All belong to the store's new revision. */
  readonly changes: readonly MvccKeyChange[]
}

/**
 * Recent results, shared because members apply the same entries at about the same time. A WeakMap would cost more in
 * garbage collection than it saves. Slots are indexed by revision so that old results, which each retain a whole store,
 * are overwritten.
 */
const recentResults: (
  | readonly [replica: EtcdReplicatedState, proposal: RaftProposal, outcome: RaftEntryApplyResult]
  | undefined
)[] = []
const RESULT_CACHE_SIZE = 128

/** Applies a proposal. Returns the cached result if it was recently applied to the same state. */
export function applyRaftProposal(replica: EtcdReplicatedState, proposal: RaftProposal): RaftEntryApplyResult {
  const slot = replica.store.revision % RESULT_CACHE_SIZE
  const cached = recentResults[slot]
  if (cached !== undefined && cached[0] === replica && cached[1] === proposal) return cached[2]
  const outcome = applyRequest(replica, proposal.request)
  recentResults[slot] = [replica, proposal, outcome]
  return outcome
}

/** Cached so that the members of one cluster hold the same replica, by reference. */
const addFounderTo = memoize(
  (replica: EtcdReplicatedState) =>
    memoize(
      (member: MemberId): EtcdReplicatedState => ({
        ...replica,
        membership: withInitialMember(replica.membership, member),
      }),
      16,
    ),
  RESULT_CACHE_SIZE,
)

/** Applies a bootstrap entry that adds an initial member. These entries precede all others. */
export function applyInitialEtcdMember(replica: EtcdReplicatedState, member: MemberId): EtcdReplicatedState {
  const { members } = replica.membership
  if (members.some(({ id }) => id === member)) return replica
  return addFounderTo(replica)(member)
}

function applyRequest(replica: EtcdReplicatedState, request: RaftWriteRequest): RaftEntryApplyResult {
  const error = checkEtcdAlarms(replica.alarms, request)
  if (error !== undefined) return errorResult(replica, error)
  switch (request.type) {
    case 'etcd.Put':
      return applySingleOperation(bumpRevision(replica, request.bumpRevisionTo), request)
    case 'etcd.DeleteRange':
      return applySingleOperation(replica, request)
    case 'etcd.Txn':
      return applyTxn(replica, request, (reply) => reply)
    case 'etcd.Compact':
      return applyCompaction(replica, request)
    case 'etcd.LeaseGrant':
      return applyLeaseGrant(replica, request)
    case 'etcd.LeaseRevoke':
      return applyLeaseRevoke(replica, request)
    case 'etcd.Alarm':
      return applyAlarm(replica, request)
    case 'etcd.Publish':
      return applyPublish(replica, request)
    default:
      return applyConfChange(replica, request)
  }
}

const bumpRevision = (replica: EtcdReplicatedState, revision = 0): EtcdReplicatedState =>
  revision > replica.store.revision ? { ...replica, store: { ...replica.store, revision } } : replica

/** Runs a Put or DeleteRange as a transaction with one operation. */
function applySingleOperation(
  replica: EtcdReplicatedState,
  request: PutRequest | DeleteRangeRequest,
): RaftEntryApplyResult {
  const error = request.type === 'etcd.Put' ? checkLeaseExists(replica.leases, request.lease) : undefined
  if (error !== undefined) return errorResult(replica, error)
  return applyTxn(replica, { type: 'etcd.Txn', compare: [], success: [request], failure: [] }, unwrapSingleReply)
}
function unwrapSingleReply(reply: TxnOperationReply): EtcdReply {
  const [only] = (reply as { replies: readonly (PutReply | DeleteRangeReply)[] }).replies
  const { revision: _, ...withoutRevision } = only as PutReply | DeleteRangeReply
  return withoutRevision
}

function applyTxn(
  replica: EtcdReplicatedState,
  request: TxnRequest,
  toReply: (reply: TxnOperationReply) => EtcdReply,
): RaftEntryApplyResult {
  const { store, leases } = replica
  const path = selectTxnBranches(store, request)
  const error = checkTxnOperations(store, leases, request, path)
  if (error !== undefined) return errorResult(replica, error)
  const transaction = beginTransaction(store, leases)
  const reply = executeTxnOperation(transaction, request, path)
  if (errors.isEtcdError(reply)) return errorResult(replica, reply)
  return commitWithReply(replica, transaction, toReply(reply))
}

function commitWithReply(
  replica: EtcdReplicatedState,
  transaction: WriteTransaction,
  reply: EtcdReply,
): RaftEntryApplyResult {
  const store = commitTransaction(transaction)
  const response = buildEtcdResponse(store, reply)
  const { membership, alarms } = replica
  return {
    replica: { store, leases: transaction.leases, membership, alarms },
    response,
    changes: transaction.changes,
  }
}

const errorResult = (replica: EtcdReplicatedState, response: EtcdErrorResponse): RaftEntryApplyResult => ({
  replica,
  response,
  changes: [],
})

function applyCompaction(replica: EtcdReplicatedState, { revision }: CompactRequest): RaftEntryApplyResult {
  const { store } = replica
  if (revision <= store.compactRevision) return errorResult(replica, errors.ERR_COMPACTED)
  if (revision > store.revision) return errorResult(replica, errors.ERR_FUTURE_REVISION)
  return successResult({ ...replica, store: compactMvccStore(store, revision) }, {})
}

function applyLeaseGrant(replica: EtcdReplicatedState, { id, ttlSeconds }: LeaseGrantRequest): RaftEntryApplyResult {
  if (ttlSeconds > MAX_LEASE_TTL_SECONDS) return errorResult(replica, errors.ERR_LEASE_TTL_TOO_LARGE)
  if (lookupLease(replica.leases, id) !== undefined) return errorResult(replica, errors.ERR_LEASE_EXISTS)
  const leases = grantLease(replica.leases, id, ttlSeconds)
  const reply = { id, ttlSeconds: lookupLease(leases, id)?.ttlSeconds ?? 0 }
  return successResult({ ...replica, leases }, reply)
}

/** Deletes the lease and all its attached keys in one revision. */
function applyLeaseRevoke(replica: EtcdReplicatedState, { id }: LeaseRevokeRequest): RaftEntryApplyResult {
  const { store, leases } = replica
  const lease = lookupLease(leases, id)
  if (lease === undefined) return errorResult(replica, errors.ERR_LEASE_NOT_FOUND)
  const transaction = beginTransaction(store, leases)
  for (const key of lease.keys.keys()) deleteKeyRange(transaction, { key })
  transaction.leases = revokeLease(transaction.leases, id)
  return commitWithReply(replica, transaction, {})
}

function applyAlarm(replica: EtcdReplicatedState, request: AlarmRequest): RaftEntryApplyResult {
  const [alarms, reported] = applyAlarmRequest(replica.alarms, request)
  const next = alarms === replica.alarms ? replica : { ...replica, alarms }
  return successResult(next, { alarms: reported })
}

/** An invalid membership change still occupies its log entry but has no effect. */
function applyConfChange(replica: EtcdReplicatedState, request: MembershipChange): RaftEntryApplyResult {
  const error = validateConfigurationChange(replica.membership, request)
  if (error !== undefined) return errorResult(replica, error)
  const membership = applyMembershipChange(replica.membership, request)
  return successResult({ ...replica, membership }, buildMembersReply(membership, request))
}
function buildMembersReply(membership: ClusterMembership, request: MembershipChange): EtcdMembersReply {
  const members = listEtcdMembers(membership)
  if (request.type !== 'etcd.MemberAdd') return { members }
  return { members, member: members.find(({ id }) => id === toNumericMemberId(request.member)) as EtcdMember }
}
const applyPublish = (replica: EtcdReplicatedState, request: MemberPublishRequest): RaftEntryApplyResult =>
  successResult({ ...replica, membership: applyMembershipChange(replica.membership, request) }, {})

export const buildEtcdResponse = ({ revision }: MvccStore, reply: EtcdReply): EtcdResponse => ({
  type: 'etcd.response',
  revision,
  reply,
})

const successResult = (replica: EtcdReplicatedState, reply: EtcdReply): RaftEntryApplyResult => ({
  replica,
  response: buildEtcdResponse(replica.store, reply),
  changes: [],
})

/** Serves a read-only request from the given state. */
export function executeReadRequest(
  replica: EtcdReplicatedState,
  request: RangeRequest | TxnRequest | MemberListRequest,
): EtcdResponse | EtcdErrorResponse {
  const { store } = replica
  if (request.type === 'etcd.MemberList')
    return successResult(replica, { members: listEtcdMembers(replica.membership) }).response
  if (request.type === 'etcd.Txn') return applyTxn(replica, request, (reply) => reply).response
  const { revision: at = 0 } = request
  const error = checkReadRevision(store, at)
  if (error !== undefined) return error
  const reply = executeRangeRequest(store.keys, request, at > 0 ? at : store.revision)
  return buildEtcdResponse(store, reply)
}
