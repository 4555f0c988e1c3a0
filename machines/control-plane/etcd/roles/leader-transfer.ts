/** Leadership transfer, which changes the leader without an election timeout (`EtcdServer.MoveLeader`). */

import { toSortableKey } from '#actor-model/base/sorted-map'
import { type Effect, type EventDeliveryMetadata, type RequestDelivery, respond } from '#actor-model/contract'
import type { EtcdCallResponse } from '#protocol/etcd'
import type { MoveLeaderRequest } from '#protocol/etcd-admin'
import { buildEtcdResponse } from '../apply.ts'
import type { EtcdContextUpdate, EtcdMemberContext } from '../context.ts'
import * as errors from '../errors.ts'
import { resolveNumericMemberId } from '../membership/reconfig-check.ts'
import { toPendingEtcdRequest } from '../pending-request.ts'
import { queueRaftMessage } from './voter.ts'

export const isTransfereeNonVoter = ({ voters }: EtcdMemberContext, { targetId }: MoveLeaderRequest): boolean =>
  resolveNumericMemberId(voters, targetId) === undefined
export const isTransfereeSelf = ({ id }: EtcdMemberContext, { targetId }: MoveLeaderRequest): boolean =>
  resolveNumericMemberId([id], targetId) !== undefined

/**
 * Starts a leadership transfer: replicates missing entries to the transferee, then sends MsgTimeoutNow. No proposals
 * are appended meanwhile.
 */
export function startLeaderTransfer(
  context: EtcdMemberContext,
  { targetId }: MoveLeaderRequest,
  delivery: EventDeliveryMetadata,
) {
  const { voters, pendingAppends } = context
  const transferee = resolveNumericMemberId(voters, targetId) as string
  const change: EtcdContextUpdate = {
    leaderTransfer: { ...toPendingEtcdRequest(delivery), transferee, timeoutNowSent: false },
    pendingAppends: { ...pendingAppends, [transferee]: pendingAppends[transferee] ?? false },
  }
  return [change, failLeaderTransfer(context)[1]] as const
}

export function isTransfereeCaughtUp({ leaderTransfer, progress, log }: EtcdMemberContext): boolean {
  return (
    leaderTransfer !== undefined &&
    !leaderTransfer.timeoutNowSent &&
    progress[leaderTransfer.transferee]?.match === log.last.index
  )
}
export function sendTimeoutNow(context: EtcdMemberContext): EtcdContextUpdate {
  const { leaderTransfer, term } = context
  if (leaderTransfer === undefined) return {}
  return {
    leaderTransfer: { ...leaderTransfer, timeoutNowSent: true },
    ...queueRaftMessage(context, leaderTransfer.transferee, { type: 'MsgTimeoutNow', term }),
  }
}
export const isTransfereeRemoved = ({ leaderTransfer, voters }: EtcdMemberContext): boolean =>
  leaderTransfer !== undefined && !voters.includes(leaderTransfer.transferee)

export const isLeaderTransferPending = ({ leaderTransfer }: EtcdMemberContext): boolean => leaderTransfer !== undefined
export const isTransfereeLeader = ({ leaderTransfer, lead }: EtcdMemberContext): boolean =>
  lead === leaderTransfer?.transferee

export const completeLeaderTransfer = ({
  leaderTransfer,
  replica,
}: EtcdMemberContext): readonly [EtcdContextUpdate, readonly Effect[]] =>
  endTransfer(leaderTransfer && respond(leaderTransfer.from, leaderTransfer.call, buildEtcdResponse(replica.store, {})))
const failLeaderTransfer = ({ leaderTransfer }: EtcdMemberContext): readonly [EtcdContextUpdate, readonly Effect[]] =>
  endTransfer(leaderTransfer && respond(leaderTransfer.from, leaderTransfer.call, errors.ERR_TIMEOUT_LEADER_TRANSFER))

const endTransfer = (reply: Effect | undefined): readonly [EtcdContextUpdate, readonly Effect[]] => [
  { leaderTransfer: undefined },
  reply === undefined ? [] : [reply],
]

export const respondAlreadyLeader = (
  { replica }: EtcdMemberContext,
  _: MoveLeaderRequest,
  { from, call }: RequestDelivery<EtcdCallResponse>,
): Effect => respond(from, call, buildEtcdResponse(replica.store, {}))
export const rejectLeaderTransferee = (
  _: EtcdMemberContext,
  __: unknown,
  { from, call }: RequestDelivery<EtcdCallResponse>,
): Effect => respond(from, call, errors.ERR_BAD_LEADER_TRANSFEREE)
export const respondNotLeader = (
  _: EtcdMemberContext,
  __: unknown,
  { from, call }: RequestDelivery<EtcdCallResponse>,
): Effect => respond(from, call, errors.ERR_NOT_LEADER)

/** Fails the queued proposals of a leader that is transferring leadership or was removed. */
export function dropRaftProposals(context: EtcdMemberContext): readonly [EtcdContextUpdate, readonly Effect[]] {
  let { waiting } = context
  const effects: Effect[] = []
  for (const { number } of context.proposals) {
    const key = toSortableKey(number)
    const caller = waiting.get(key)
    if (caller !== undefined) effects.push(respond(caller.from, caller.call, errors.ERR_PROPOSAL_DROPPED))
    waiting = waiting.delete(key)
  }
  return [{ proposals: [], waiting }, effects]
}
