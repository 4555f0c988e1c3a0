/** Inputs for calling a member's decision functions directly. */

import type { EventDeliveryMetadata } from '#actor-model/contract'
import type { EtcdMemberContext, OutboundRaftMessage } from '#machines/control-plane/etcd/context'
import { appendLogEntries, createRaftLog, type RaftLog } from '#machines/control-plane/etcd/raft/log'
import { logEntry, MEMBER_1, MEMBER_2, MEMBER_3, START_TIME_MS } from '../member/fixtures.ts'

/** The delivery of a message from the second member. */
export const fromTwo: EventDeliveryMetadata = {
  self: MEMBER_1,
  from: MEMBER_2,
  at: START_TIME_MS,
  skewMs: 0,
  seed: 1,
  call: 0,
  channel: '',
  disk: undefined,
}

/** Returns a log whose entries, from index 1, have these terms. */
export const createLog = (...terms: number[]): RaftLog =>
  appendLogEntries(
    createRaftLog(),
    terms.map((term, i) => logEntry(i + 1, term)),
  )

/** Returns a disk write in progress that covers the log up to `last`. */
export const pendingWrite = (last: number) => ({ last }) as EtcdMemberContext['writing']

export const queuedMessage: OutboundRaftMessage = {
  to: MEMBER_3,
  message: { type: 'MsgVoteResp', term: 2, reject: true },
}
