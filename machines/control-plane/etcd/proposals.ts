/**
 * The write path: proposes client requests, applies committed entries and responds (etcdserver's v3_server.go and
 * apply.go).
 */

import { toSortableKey } from '#actor-model/base/sorted-map'
import {
  deriveRandom,
  type Effect,
  type EventDeliveryMetadata,
  getMonotonicTime,
  housekeeping,
  periodic,
  type RequestDelivery,
  respond,
  setTimer,
  writeDisk,
} from '#actor-model/contract'
import type { EtcdCallResponse, EtcdErrorResponse, EtcdRequest, EtcdWatchEvent } from '#protocol/etcd'
import type { MsgProp, RaftProposal, RaftWriteRequest } from '#protocol/raft'
import {
  applyInitialEtcdMember,
  applyRaftProposal,
  type EtcdReplicatedState,
  type RaftEntryApplyResult,
} from './apply.ts'
import { type EtcdContextUpdate, type EtcdMemberContext, isRaftLeader, type PendingEtcdRequest } from './context.ts'
import * as errors from './errors.ts'
import { lookupLease } from './lease/leases.ts'
import { computeExpiryCheckDelayMs, type Lessor, removeLeaseExpiry, renewLease } from './lease/lessor.ts'
import { computeEtcdBackendQuotaCost } from './maintenance/alarms.ts'
import { checkGrpcMessageSize, checkRaftRequestSize } from './maintenance/limits.ts'
import {
  BACKEND_SIZE_DISK_KEY,
  type EtcdBackendSize,
  fitsBackendQuota,
  growEtcdBackendSize,
  measureEtcdBackendSize,
} from './maintenance/size.ts'
import { toNumericMemberId } from './membership/identity.ts'
import { assignMemberId, buildMemberPublishRequest, switchToRaftConfig } from './membership/reconfiguring.ts'
import { validateKvRequest } from './mvcc/validate.ts'
import { type EtcdWatcher, findWatchersForKey, toWatchEvent, type WatcherGroup } from './mvcc/watch.ts'
import { toPendingEtcdRequest } from './pending-request.ts'
import { ELECTION_TIMEOUT_MS } from './raft/election.ts'
import { compactLog, getLogEntry } from './raft/log.ts'
import { maybeCommit } from './roles/leader.ts'
import { queueRaftMessage } from './roles/voter.ts'
import { RAFT_SNAPSHOT_COUNT, SNAPSHOT_CATCH_UP_ENTRIES, writeHardState } from './storage.ts'
import { pushWatchResponse } from './watch-server.ts'

/** Allows 5 s for queuing and disk I/O, plus two election timeouts for a leader change (`ServerConfig.ReqTimeout`). */
export const ETCD_REQUEST_TIMEOUT_MS = 5_000 + 2 * ELECTION_TIMEOUT_MS

export function validateEtcdRequest(request: EtcdRequest): EtcdErrorResponse | undefined {
  switch (request.type) {
    case 'etcd.Put':
    case 'etcd.Range':
    case 'etcd.DeleteRange':
    case 'etcd.Txn':
      return checkGrpcMessageSize(request) ?? validateKvRequest(request)
    default:
      return undefined
  }
}
export const isTooLargeForRaftLog = (request: EtcdRequest): boolean =>
  (request.type === 'etcd.Put' || request.type === 'etcd.Txn') && checkRaftRequestSize(request) !== undefined

export const rejectInvalidRequest = (
  _: EtcdMemberContext,
  request: EtcdRequest,
  { from, call }: RequestDelivery<EtcdCallResponse>,
): Effect => respond(from, call, validateEtcdRequest(request) as EtcdErrorResponse)

/** Queues a write as a raft proposal. Without a leader, it waits until one is elected or the request times out. */
export const proposeEtcdRequest = (
  context: EtcdMemberContext,
  request: RaftWriteRequest,
  delivery: EventDeliveryMetadata,
) => queueProposal(context, request, toPendingEtcdRequest(delivery), delivery)

function queueProposal(
  context: EtcdMemberContext,
  request: RaftWriteRequest,
  caller: PendingEtcdRequest,
  { seed }: EventDeliveryMetadata,
) {
  const { nextNumber: number, waiting, proposals } = context
  const proposal = createRaftProposal(context, number, assignLeaseId(request, number, seed))
  const change: EtcdContextUpdate = {
    nextNumber: number + 1,
    waiting: waiting.set(toSortableKey(number), caller),
    proposals: [...proposals, proposal],
  }
  return [change, waiting.size === 0 ? [setTimeoutTimer(ETCD_REQUEST_TIMEOUT_MS)] : []] as const
}

/**
 * Whether a write would exceed the backend quota. If so, an alarm is proposed and the client gets its error once that
 * is applied (`quotaAlarmer.check`).
 */
export const exceedsBackendQuota = ({ input, size }: EtcdMemberContext, request: RaftWriteRequest): boolean =>
  input.quotaBackendBytes !== undefined &&
  !fitsBackendQuota(size, computeEtcdBackendQuotaCost(request), input.quotaBackendBytes)
export function raiseNoSpaceAlarm(context: EtcdMemberContext, _: RaftWriteRequest, delivery: EventDeliveryMetadata) {
  const alarm = {
    type: 'etcd.Alarm',
    action: 'activate',
    memberId: toNumericMemberId(context.id),
    alarm: 'nospace',
  } as const
  return queueProposal(context, alarm, { ...toPendingEtcdRequest(delivery), failure: errors.ERR_NO_SPACE }, delivery)
}

/** Proposes the oldest queued membership change, which has passed the health check. */
export function proposeNextMembershipChange(
  context: EtcdMemberContext,
  _: unknown,
  delivery: EventDeliveryMetadata,
): readonly [EtcdContextUpdate, readonly Effect[]] {
  const [first, ...rest] = context.queuedChanges
  if (first === undefined) return [{}, []]
  const { request, ...caller } = first
  const [change, effects] = queueProposal(context, assignMemberId(request, delivery.at), caller, delivery)
  return [{ ...change, queuedChanges: rest }, effects]
}

/** Proposes this member's name. No client waits for it; the statechart retries on timeout. */
export const proposeMemberPublish = (context: EtcdMemberContext): EtcdContextUpdate => ({
  nextNumber: context.nextNumber + 1,
  proposals: [
    ...context.proposals,
    createRaftProposal(context, context.nextNumber, buildMemberPublishRequest(context)),
  ],
})
export const createRaftProposal = (
  { self, incarnation }: EtcdMemberContext,
  number: number,
  request: RaftWriteRequest,
): RaftProposal => ({
  origin: self,
  incarnation,
  number,
  request,
})
/** The timer is not cancelled when the requests complete, so every heartbeat write leaves one behind. */
const setTimeoutTimer = (afterMs: number) =>
  periodic(setTimer('overdue', afterMs, { type: 'request.overdue' }), { round: 0 })

/** Generates an ID for a LeaseGrant that does not specify one. */
function assignLeaseId(request: RaftWriteRequest, number: number, seed: number): RaftWriteRequest {
  if (request.type !== 'etcd.LeaseGrant' || request.id !== 0) return request
  return { ...request, id: (deriveRandom(seed, 'lease') % 2 ** 20) * 2 ** 32 + number + 1 }
}

export const forwardRaftProposals = (context: EtcdMemberContext): EtcdContextUpdate => ({
  proposals: [],
  ...queueRaftMessage(context, context.lead, { type: 'MsgProp', proposals: context.proposals }),
})

/** Relays proposals that were sent to this member after it stopped being leader. */
export const relayProposalsToLeader = (context: EtcdMemberContext, { proposals }: MsgProp): EtcdContextUpdate =>
  queueRaftMessage(context, context.lead, { type: 'MsgProp', proposals })

/** Fails timed-out requests. All requests share one timer, which is then set for the oldest remaining one. */
export function failTimedOutRequests(
  context: EtcdMemberContext,
  _: unknown,
  clock: EventDeliveryMetadata,
): readonly [EtcdContextUpdate, readonly Effect[]] {
  const effects: Effect[] = []
  let { waiting } = context
  const unproposed = new Set(context.proposals.map(({ number }) => toSortableKey(number)))
  context.waiting.range('', undefined, ({ from, call, since }, key) => {
    const remainingMs = since + ETCD_REQUEST_TIMEOUT_MS - getMonotonicTime(clock)
    if (remainingMs > 0) {
      effects.push(setTimeoutTimer(remainingMs))
      return false
    }
    effects.push(
      respond(from, call, unproposed.has(key) ? errors.ERR_DEADLINE_EXCEEDED : selectTimeoutError(context, since)),
    )
    waiting = waiting.delete(key)
    return true
  })
  const proposals = context.proposals.filter(({ number }) => waiting.has(toSortableKey(number)))
  return [{ waiting, proposals }, effects]
}

/** The error mentions a leader failure only if this member was elected shortly after the request arrived. */
function selectTimeoutError(context: EtcdMemberContext, since: number): EtcdErrorResponse {
  const { electedAt } = context
  const isRecent = since > electedAt - 2 * ELECTION_TIMEOUT_MS && since < electedAt
  return isRecent ? errors.ERR_TIMEOUT_DUE_TO_LEADER_FAIL : errors.ERR_TIMEOUT
}

/** Whether entries can be applied, which requires that they are committed and on the local disk. */
export const hasUnappliedEntries = (context: EtcdMemberContext): boolean =>
  context.applied < maxApplicableIndex(context)
const maxApplicableIndex = (context: EtcdMemberContext): number => Math.min(context.commit, context.stable)

export function applyCommittedEntries(
  context: EtcdMemberContext,
  _: unknown,
  clock: EventDeliveryMetadata,
): readonly [EtcdContextUpdate, readonly Effect[]] {
  const at = getMonotonicTime(clock)
  const last = maxApplicableIndex(context)
  const effects: Effect[] = [writeHardState(context)]
  const eventsByWatcher = new Map<EtcdWatcher, EtcdWatchEvent[]>()
  let { replica, waiting, lessor, size } = context
  for (let index = context.applied + 1; index <= last; index++) {
    const data = getLogEntry(context.log, index)?.data
    if (data === undefined) continue
    if (!('request' in data)) {
      replica = applyInitialEtcdMember(replica, data.addNode)
      continue
    }
    const outcome = applyRaftProposal(replica, data)
    size = updateBackendSize(context, size, data, outcome, effects)
    replica = outcome.replica
    collectWatchEvents(eventsByWatcher, context.watchers, outcome)
    if (isRaftLeader(context)) lessor = updateLessor(lessor, data.request, outcome, at)
    if (isLocalProposal(context, data)) waiting = respondToProposer(waiting, data, outcome, effects)
  }
  for (const [watcher, events] of eventsByWatcher)
    effects.push(...sendWatchEvents(watcher, events, replica.store.revision))
  if (lessor !== context.lessor) effects.push(...scheduleLeaseExpiryCheck(lessor, context, at))
  const { log, snapshot } = maybeSnapshot(context, last, replica)
  const change: EtcdContextUpdate = { applied: last, replica, waiting, lessor, size, log, snapshot }
  if (replica.membership === context.replica.membership) return [change, effects]
  const [config, timers] = switchToRaftConfig(context, replica)
  const commitUpdate = isRaftLeader(context) ? maybeCommit({ ...context, ...change, ...config }) : {}
  return [{ ...change, ...config, ...commitUpdate }, [...effects, ...timers]]
}

/** The size is tracked only if a quota is configured. Only a compaction makes the member measure the whole store. */
function updateBackendSize(
  { input }: EtcdMemberContext,
  size: EtcdBackendSize,
  { request }: RaftProposal,
  { changes, replica }: RaftEntryApplyResult,
  effects: Effect[],
): EtcdBackendSize {
  if (input.quotaBackendBytes === undefined) return size
  if (request.type !== 'etcd.Compact') return growEtcdBackendSize(size, changes)
  const compacted = measureEtcdBackendSize(size, replica.store)
  effects.push(writeDisk(BACKEND_SIZE_DISK_KEY, compacted))
  return compacted
}

const isLocalProposal = ({ self, incarnation }: EtcdMemberContext, data: RaftProposal): boolean =>
  data.origin === self && data.incarnation === incarnation

function respondToProposer(
  waiting: EtcdMemberContext['waiting'],
  { number }: RaftProposal,
  { response: reply }: RaftEntryApplyResult,
  effects: Effect[],
) {
  const key = toSortableKey(number)
  const caller = waiting.get(key)
  if (caller === undefined) return waiting
  effects.push(respond(caller.from, caller.call, caller.failure ?? reply))
  return waiting.delete(key)
}

function collectWatchEvents(
  eventsByWatcher: Map<EtcdWatcher, EtcdWatchEvent[]>,
  watchers: WatcherGroup,
  { changes, replica }: RaftEntryApplyResult,
): void {
  for (const change of changes) {
    for (const watcher of findWatchersForKey(watchers, change.kv.key)) {
      const event = toWatchEvent(watcher, change, replica.store.compactRevision)
      if (event !== undefined) getOrCreateEvents(eventsByWatcher, watcher).push(event)
    }
  }
}
function getOrCreateEvents(
  eventsByWatcher: Map<EtcdWatcher, EtcdWatchEvent[]>,
  watcher: EtcdWatcher,
): EtcdWatchEvent[] {
  const existing = eventsByWatcher.get(watcher)
  if (existing !== undefined) return existing
  const events: EtcdWatchEvent[] = []
  eventsByWatcher.set(watcher, events)
  return events
}

/** Entries applied together produce one response. Watchers that use fragmentation get one per revision, as in etcd. */
function sendWatchEvents(watcher: EtcdWatcher, events: readonly EtcdWatchEvent[], revision: number): readonly Effect[] {
  if (!watcher.fragment) return pushWatchResponse(watcher, { type: 'etcd.watchResponse', revision, events })
  return [...new Set(events.map(({ kv }) => kv.modRevision))].flatMap((eventRevision) =>
    pushWatchResponse(watcher, {
      type: 'etcd.watchResponse',
      revision: eventRevision,
      events: events.filter(({ kv }) => kv.modRevision === eventRevision),
    }),
  )
}

/** Updates the leader's expiry times after a lease is granted or revoked. */
function updateLessor(
  lessor: Lessor,
  request: RaftWriteRequest,
  { response: reply, replica }: RaftEntryApplyResult,
  at: number,
): Lessor {
  if (reply.type === 'etcd.failed') return lessor
  if (request.type === 'etcd.LeaseRevoke') return removeLeaseExpiry(lessor, request.id)
  const lease = request.type === 'etcd.LeaseGrant' ? lookupLease(replica.leases, request.id) : undefined
  return lease === undefined ? lessor : renewLease(lessor, lease, at)
}
export function scheduleLeaseExpiryCheck(
  lessor: Lessor,
  { electedAt }: EtcdMemberContext,
  at: number,
): readonly Effect[] {
  const afterMs = computeExpiryCheckDelayMs(lessor, electedAt, at)
  return afterMs === undefined ? [] : [housekeeping(setTimer('leases', afterMs, { type: 'lease.due' }))]
}

/**
 * Takes a periodic snapshot and trims the log (`EtcdServer.triggerSnapshot`). A compaction also triggers one, because
 * the old snapshot would keep the compacted data in memory.
 */
function maybeSnapshot(
  { log, snapshot }: EtcdMemberContext,
  index: number,
  replica: EtcdReplicatedState,
): Pick<EtcdMemberContext, 'log' | 'snapshot'> {
  const { compactRevision } = (snapshot.state as EtcdReplicatedState).store
  if (index - snapshot.index < RAFT_SNAPSHOT_COUNT && compactRevision === replica.store.compactRevision)
    return { log, snapshot }
  const term = getLogEntry(log, index)?.term ?? snapshot.term
  return {
    snapshot: { index, term, state: replica },
    log: compactLog(log, Math.max(log.compacted.index, index - SNAPSHOT_CATCH_UP_ENTRIES)),
  }
}
