/** The follower's handling of heartbeats, appends and snapshots. */

import { type EventDeliveryMetadata, getMonotonicTime } from '#actor-model/contract'
import type { MsgApp, MsgHeartbeat, MsgSnap } from '#protocol/raft'
import type { EtcdReplicatedState } from '../apply.ts'
import { deriveRaftConfig, type EtcdContextUpdate, type EtcdMemberContext, measureTrackedSize } from '../context.ts'
import {
  appendLogEntries,
  createRaftLog,
  findConflictByTerm,
  findLogConflict,
  getLogTerm,
  type RaftLog,
  truncateLog,
} from '../raft/log.ts'
import { sendRaftMessages } from '../transport.ts'
import { getRaftSenderId, isMisdirectedRaftMessage, queueRaftMessage } from './voter.ts'

export function acceptSenderAsLeader(
  { lead, leadersSeen, electionTimer }: EtcdMemberContext,
  message: unknown,
  delivery: EventDeliveryMetadata,
): EtcdContextUpdate {
  const sender = getRaftSenderId(message, delivery)
  return {
    lead: sender,
    leadersSeen: lead === sender ? leadersSeen : leadersSeen + 1,
    electionTimer: { ...electionTimer, resetAt: getMonotonicTime(delivery) },
  }
}

/**
 * Whether the leader's commit index is beyond the local log, which means data was lost. The member then panics, as etcd
 * does.
 */
export const isRaftLogLost = (
  context: EtcdMemberContext,
  heartbeat: MsgHeartbeat,
  delivery: EventDeliveryMetadata,
): boolean => heartbeat.commit > context.log.last.index && !isMisdirectedRaftMessage(context, heartbeat, delivery)

/** Handles a heartbeat. In the common case that no write or message is pending, the response bypasses the outbox. */
export function handleHeartbeat(context: EtcdMemberContext, heartbeat: MsgHeartbeat, delivery: EventDeliveryMetadata) {
  const { term, electionTimer, commit, log, writing, outbox } = context
  const response = { type: 'MsgHeartbeatResp' as const, term, context: heartbeat.context }
  const timerReset: EtcdContextUpdate = { electionTimer: { ...electionTimer, resetAt: getMonotonicTime(delivery) } }
  const commitIndex = Math.min(heartbeat.commit, log.last.index)
  const change = commitIndex > commit ? { ...timerReset, commit: commitIndex } : timerReset
  const outbound = { to: getRaftSenderId(heartbeat, delivery), message: response }
  if (writing === undefined && outbox.length === 0) return [change, sendRaftMessages(context, [outbound])] as const
  return [{ ...change, ...queueRaftMessage(context, outbound.to, response) }, []] as const
}

/**
 * Appends entries if the log matches at the preceding index, or else rejects them with a hint
 * (`raft.handleAppendEntries`).
 */
export function handleAppendEntries(
  context: EtcdMemberContext,
  message: MsgApp,
  delivery: EventDeliveryMetadata,
): EtcdContextUpdate {
  const { log, commit } = context
  const from = getRaftSenderId(message, delivery)
  if (message.index < commit) return acknowledge(context, from, commit)
  if (getLogTerm(log, message.index) !== message.logTerm) return rejectAppend(context, from, message)
  const change = mergeEntries(context, message)
  const last = message.index + message.entries.length
  return { commit: Math.max(commit, Math.min(message.commit, last)), ...change, ...acknowledge(context, from, last) }
}

function mergeEntries(context: EtcdMemberContext, { entries }: MsgApp): EtcdContextUpdate {
  const { log, stable, writing } = context
  const first = findLogConflict(log, entries)
  if (first === undefined) return {}
  const isConflict = first <= log.last.index
  const base: RaftLog = isConflict ? truncateLog(log, first - 1) : log
  const newEntries = entries.slice(first - (entries[0]?.index ?? first))
  const change: EtcdContextUpdate = { log: appendLogEntries(base, newEntries) }
  if (!isConflict) return change
  return {
    ...change,
    stable: Math.min(stable, first - 1),
    writing: writing === undefined ? undefined : { ...writing, last: Math.min(writing.last, first - 1) },
  }
}

const acknowledge = (context: EtcdMemberContext, to: string, index: number): EtcdContextUpdate =>
  queueRaftMessage(context, to, {
    type: 'MsgAppResp',
    term: context.term,
    index,
    reject: false,
    rejectHint: 0,
    logTerm: 0,
  })

function rejectAppend(context: EtcdMemberContext, to: string, { index, logTerm }: MsgApp): EtcdContextUpdate {
  const { log, term } = context
  const rejectHint = findConflictByTerm(log, index, logTerm)
  const hintTerm = getLogTerm(log, rejectHint) ?? 0
  return queueRaftMessage(context, to, { type: 'MsgAppResp', term, index, reject: true, rejectHint, logTerm: hintTerm })
}

/** Replaces the log and state with a snapshot, unless the log already has its last entry (`raft.restore`). */
export function installSnapshot(
  context: EtcdMemberContext,
  message: MsgSnap,
  delivery: EventDeliveryMetadata,
): EtcdContextUpdate {
  const { log, commit } = context
  const { snapshot } = message
  const from = getRaftSenderId(message, delivery)
  if (snapshot.index <= commit) return acknowledge(context, from, commit)
  if (getLogTerm(log, snapshot.index) === snapshot.term)
    return { commit: snapshot.index, ...acknowledge(context, from, snapshot.index) }
  return {
    log: createRaftLog({ index: snapshot.index, term: snapshot.term }),
    commit: snapshot.index,
    stable: snapshot.index,
    writing: context.writing && { ...context.writing, last: snapshot.index },
    applied: snapshot.index,
    replica: snapshot.state as EtcdReplicatedState,
    size: measureTrackedSize(context.input, context.size, snapshot.state as EtcdReplicatedState),
    ...deriveRaftConfig(snapshot.state as EtcdReplicatedState, context.id),
    snapshot,
    ...acknowledge(context, from, snapshot.index),
  }
}
