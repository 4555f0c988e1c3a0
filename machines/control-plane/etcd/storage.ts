/**
 * Persists raft state and sends messages (etcd's loop over raft's `Ready`). Entries and hard state are written in one
 * batch, and changes made meanwhile go into the next. The leader sends in parallel with its write, because its disk is
 * only one of the quorum; other members send afterwards.
 */

import { type Effect, syncDisk, writeDisk } from '#actor-model/contract'
import type { HardState } from '#protocol/raft'
import {
  type EtcdContextUpdate,
  type EtcdMemberContext,
  isRaftLeader,
  type OutboundRaftMessage,
  toRaftLogSegmentDiskKey,
} from './context.ts'
import { toRaftLogSegmentKey, toRaftLogSegmentNumber } from './raft/log.ts'
import { buildPendingRaftAppends, maybeCommit } from './roles/leader.ts'
import { sendRaftMessages } from './transport.ts'

/**
 * The number of applied entries between snapshots. `SNAPSHOT_CATCH_UP_ENTRIES` older entries are retained for slow
 * followers.
 */
export const RAFT_SNAPSHOT_COUNT = 10_000
export const SNAPSHOT_CATCH_UP_ENTRIES = 5_000

export function hasUnpersistedState({ log, stable, onDisk, term, vote, snapshot }: EtcdMemberContext): boolean {
  return log.last.index > stable || term !== onDisk.term || vote !== onDisk.vote || snapshot.index !== onDisk.snapshot
}

/** Starts writing unpersisted state. The final effect is a disk sync, which reports completion. */
export function persistRaftState(context: EtcdMemberContext): readonly [EtcdContextUpdate, readonly Effect[]] {
  const { log, term, vote, snapshot, outbox } = context
  const held = isRaftLeader(context) ? [] : outbox
  const onDisk = {
    term,
    vote,
    snapshot: snapshot.index,
    first: firstSegment(context),
    last: toRaftLogSegmentNumber(log.last.index),
  }
  const writing = { last: log.last.index, held }
  const effects = buildDiskWrites(context)
  if (!isRaftLeader(context) || !hasOutboundRaftMessages(context)) return [{ onDisk, writing, outbox: [] }, effects]
  const [change, sendEffects] = flushRaftOutbox(context)
  return [{ onDisk, writing, ...change }, [...sendEffects, ...effects]]
}

/** The first segment to keep on disk; earlier ones have been compacted. */
const firstSegment = ({ log }: EtcdMemberContext): number => toRaftLogSegmentNumber(log.compacted.index + 1)

/** The writes are ordered so that the member can recover from any prefix of them. */
function buildDiskWrites(context: EtcdMemberContext): readonly Effect[] {
  const { log, stable, onDisk, snapshot } = context
  const effects: Effect[] = []
  if (snapshot.index !== onDisk.snapshot) effects.push(writeDisk('snapshot', snapshot))
  for (let i = onDisk.last; i > toRaftLogSegmentNumber(stable); i--)
    effects.push(writeDisk(toRaftLogSegmentDiskKey(i), undefined))
  const first = log.segments.size === 0 ? onDisk.last + 1 : firstSegment(context)
  for (let i = onDisk.first; i < first; i++) effects.push(writeDisk(toRaftLogSegmentDiskKey(i), undefined))
  for (
    let i = toRaftLogSegmentNumber(stable + 1);
    i <= toRaftLogSegmentNumber(log.last.index) && log.last.index > stable;
    i++
  )
    effects.push(writeDisk(toRaftLogSegmentDiskKey(i), log.segments.get(toRaftLogSegmentKey(i))))
  if (context.term !== onDisk.term || context.vote !== onDisk.vote) effects.push(writeHardState(context))
  effects.push(syncDisk('raft'))
  return effects
}

export const writeHardState = ({ term, vote, commit }: EtcdMemberContext): Effect =>
  writeDisk('hard-state', { term, vote, commit } satisfies HardState)

/** Advances the stable index and sends the messages that waited for the write. */
export function handleDiskSynced(context: EtcdMemberContext): readonly [EtcdContextUpdate, readonly Effect[]] {
  const { last, held } = context.writing ?? { last: context.stable, held: [] }
  const stable = Math.max(context.stable, last)
  const change = isRaftLeader(context) ? maybeCommit(context, stable) : {}
  return [{ writing: undefined, stable, ...change }, sendRaftMessages(context, held)]
}

export function hasOutboundRaftMessages({ outbox, pendingAppends }: EtcdMemberContext): boolean {
  for (const _ in pendingAppends) return true
  return outbox.length > 0
}

export function flushRaftOutbox(context: EtcdMemberContext): readonly [EtcdContextUpdate, readonly Effect[]] {
  const { change, messages } = buildPendingRaftAppends(context)
  return [{ outbox: [], ...change }, sendRaftMessages(context, [...mergeProposals(context.outbox), ...messages])]
}

/** Combines proposals for the same leader into one MsgProp. */
function mergeProposals(outbox: readonly OutboundRaftMessage[]): readonly OutboundRaftMessage[] {
  const merged: OutboundRaftMessage[] = []
  for (const { to, message } of outbox) {
    const earlierIndex =
      message.type === 'MsgProp'
        ? merged.findIndex((outbound) => outbound.to === to && outbound.message.type === 'MsgProp')
        : -1
    const earlier = merged[earlierIndex]?.message
    if (message.type === 'MsgProp' && earlier?.type === 'MsgProp')
      merged[earlierIndex] = { to, message: { ...message, proposals: [...earlier.proposals, ...message.proposals] } }
    else merged.push({ to, message })
  }
  return merged
}
