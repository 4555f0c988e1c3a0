/**
 * Linearizable reads (raft's ReadIndex, etcd's `linearizableReadLoop`). The leader records its commit index and
 * confirms its leadership with a heartbeat round. A member that has applied that index can then read from its local
 * store.
 */

import { type Effect, type EventDeliveryMetadata, type RequestDelivery, respond } from '#actor-model/contract'
import type { EtcdCallResponse, EtcdErrorResponse, RangeRequest, TxnRequest } from '#protocol/etcd'
import type { EtcdHealthRequest, MemberListRequest } from '#protocol/etcd-admin'
import type { MemberId, MsgReadIndex, MsgReadIndexResp } from '#protocol/raft'
import { executeReadRequest } from '../apply.ts'
import {
  type EtcdContextUpdate,
  type EtcdMemberContext,
  isRaftLeader,
  type LinearizableReadBatch,
  type ReadIndexStatus,
} from '../context.ts'
import * as errors from '../errors.ts'
import { buildQuorumHealthResponse } from '../maintenance/handlers.ts'
import { toPendingEtcdRequest } from '../pending-request.ts'
import { getLogTerm } from '../raft/log.ts'
import { quorumSize } from '../raft/quorum.ts'
import { buildRaftHeartbeats } from './heartbeats.ts'
import { getRaftSenderId, queueRaftMessage } from './voter.ts'

const isOnlyVoter = ({ voters, id }: EtcdMemberContext): boolean => voters.length === 1 && voters[0] === id

const hasCommittedInTerm = ({ log, commit, term }: EtcdMemberContext): boolean => getLogTerm(log, commit) === term

/** A sole voter need not confirm its leadership, but must have committed and applied an entry in its term. */
export const canSkipReadIndex = (context: EtcdMemberContext): boolean =>
  isRaftLeader(context) && isOnlyVoter(context) && hasCommittedInTerm(context) && context.applied === context.commit

type ReadRequest = RangeRequest | TxnRequest | MemberListRequest

export function serveLocalRead(
  { replica }: EtcdMemberContext,
  request: ReadRequest,
  { from, call }: RequestDelivery<EtcdCallResponse>,
): Effect {
  return respond(from, call, executeReadRequest(replica, request))
}
export const queueLinearizableRead = (
  { queuedReads }: EtcdMemberContext,
  request: ReadRequest | EtcdHealthRequest,
  delivery: EventDeliveryMetadata,
): EtcdContextUpdate => ({
  queuedReads: [...queuedReads, { request, ...toPendingEtcdRequest(delivery) }],
})

/** Starts one batch for all reads queued during the previous batch. */
export const startReadBatch = ({
  queuedReads,
  nextNumber,
  leadersSeen,
  self,
  incarnation,
}: EtcdMemberContext): EtcdContextUpdate => ({
  queuedReads: [],
  nextNumber: nextNumber + 1,
  batch: {
    context: `${self} ${incarnation} ${nextNumber}`,
    attempts: 0,
    reads: queuedReads,
    index: undefined,
    leadersSeen,
  },
})

/**
 * Requests the read index, or waits for the next retry if there is no leader. Each attempt has its own ID, so that
 * acknowledgements of an earlier attempt cannot confirm a later one (etcd pull request 21399).
 */
export function requestReadIndex(context: EtcdMemberContext): EtcdContextUpdate {
  const { batch: last, lead, id } = context
  if (last === undefined || lead === '') return {}
  const batch = { ...last, attempts: last.attempts + 1 }
  const requestId = `${batch.context} ${batch.attempts}`
  if (lead === id) return { batch, ...startReadIndexRound({ ...context, batch }, id, requestId) }
  return { batch, ...queueRaftMessage(context, lead, { type: 'MsgReadIndex', context: requestId }) }
}
const belongsToBatch = (batch: LinearizableReadBatch | undefined, requestId: string): boolean =>
  batch !== undefined && requestId.startsWith(`${batch.context} `)

export const handleReadIndexRequest = (
  context: EtcdMemberContext,
  request: MsgReadIndex,
  delivery: EventDeliveryMetadata,
): EtcdContextUpdate => startReadIndexRound(context, getRaftSenderId(request, delivery), request.context)

function startReadIndexRound(context: EtcdMemberContext, from: MemberId, requestId: string): EtcdContextUpdate {
  if (!hasCommittedInTerm(context)) return { postponed: [...context.postponed, { from, context: requestId }] }
  if (isOnlyVoter(context))
    return confirmRounds(context, [{ from, context: requestId, index: context.commit, acks: [] }])
  if (context.rounds.some((round) => round.context === requestId))
    return { outbox: [...context.outbox, ...buildRaftHeartbeats(context, requestId)] }
  const round = { from, context: requestId, index: context.commit, acks: [context.id] }
  return { rounds: [...context.rounds, round], outbox: [...context.outbox, ...buildRaftHeartbeats(context, requestId)] }
}

/** Starts the ReadIndex requests that waited for the first commit of the term. */
export function releasePendingReadIndexes(context: EtcdMemberContext): EtcdContextUpdate {
  let current: EtcdMemberContext = { ...context, postponed: [] }
  let change: EtcdContextUpdate = { postponed: [] }
  for (const { from, context: requestId } of context.postponed) {
    change = { ...change, ...startReadIndexRound(current, from, requestId) }
    current = { ...current, ...change }
  }
  return change
}

/**
 * Records a heartbeat acknowledgement. A quorum for one request also confirms all earlier ones (`readOnly.advance`).
 */
export function recordReadIndexAck(context: EtcdMemberContext, requestId: string, from: MemberId): EtcdContextUpdate {
  const position = context.rounds.findIndex((round) => round.context === requestId)
  const round = context.rounds[position]
  if (round === undefined || round.acks.includes(from)) return {}
  const acks = [...round.acks, from]
  const { voters } = context
  if (acks.filter((ack) => voters.includes(ack)).length < quorumSize(voters.length))
    return { rounds: context.rounds.with(position, { ...round, acks }) }
  return {
    rounds: context.rounds.slice(position + 1),
    ...confirmRounds(context, context.rounds.slice(0, position + 1)),
  }
}

function confirmRounds(context: EtcdMemberContext, rounds: readonly ReadIndexStatus[]): EtcdContextUpdate {
  let { batch, outbox } = context
  for (const { from, context: requestId, index } of rounds) {
    if (from !== context.id)
      outbox = [
        ...outbox,
        { to: from, message: { type: 'MsgReadIndexResp', term: context.term, index, context: requestId } },
      ]
    else if (batch !== undefined && belongsToBatch(batch, requestId)) batch = { ...batch, index: batch.index ?? index }
  }
  return { batch, outbox }
}

export const isForCurrentReadBatch = (
  { batch }: EtcdMemberContext,
  { context: requestId }: MsgReadIndexResp,
): boolean => belongsToBatch(batch, requestId)
export const recordReadIndex = ({ batch }: EtcdMemberContext, { index }: MsgReadIndexResp): EtcdContextUpdate => ({
  batch: batch && { ...batch, index: batch.index ?? index },
})

export const isReadIndexApplied = ({ batch, applied }: EtcdMemberContext): boolean =>
  batch?.index !== undefined && batch.index <= applied
export const hasLeaderChangedDuringRead = ({ batch, leadersSeen }: EtcdMemberContext): boolean =>
  batch !== undefined && batch.leadersSeen !== leadersSeen

export const serveReadBatch = (context: EtcdMemberContext): readonly [EtcdContextUpdate, readonly Effect[]] => [
  { batch: undefined },
  (context.batch?.reads ?? []).map(({ from, call, request }) =>
    respond(
      from,
      call,
      request.type === 'etcd.Health'
        ? buildQuorumHealthResponse(context)
        : executeReadRequest(context.replica, request),
    ),
  ),
]
const failReadBatch =
  (failure: EtcdErrorResponse) =>
  (context: EtcdMemberContext): readonly [EtcdContextUpdate, readonly Effect[]] => [
    { batch: undefined },
    (context.batch?.reads ?? []).map(({ from, call, request }) =>
      respond(from, call, request.type === 'etcd.Health' ? buildQuorumHealthResponse(context, failure) : failure),
    ),
  ]
export const failReadsOnTimeout = failReadBatch(errors.ERR_TIMEOUT)
export const failReadsOnLeaderChange = failReadBatch(errors.ERR_LEADER_CHANGED)
