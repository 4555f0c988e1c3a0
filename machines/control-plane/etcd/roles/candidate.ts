/** Campaigning: a pre-vote followed by the election (`raft.campaign`). */

import { type EventDeliveryMetadata, getMonotonicTime } from '#actor-model/contract'
import type { MsgPreVoteResp, MsgVoteResp } from '#protocol/raft'
import type { EtcdContextUpdate, EtcdMemberContext, OutboundRaftMessage } from '../context.ts'
import { isMembershipChange } from '../membership/members.ts'
import { resetElectionTimer } from '../raft/election.ts'
import { getLogEntry } from '../raft/log.ts'
import { tallyVotes } from '../raft/quorum.ts'
import { deriveElectionTicks, getLastLogPosition, getRaftSenderId, scheduleElectionCheck } from './voter.ts'

/**
 * Requests pre-votes. The term is unchanged and nothing is persisted, so a member that cannot win causes no disruption.
 */
export function becomePreCandidate(context: EtcdMemberContext, _: unknown, clock: EventDeliveryMetadata) {
  const at = getMonotonicTime(clock)
  const { id, term, outbox } = context
  const request = { type: 'MsgPreVote' as const, term: term + 1, ...getLastLogPosition(context) }
  const electionTimer = resetElectionTimer(context.electionTimer, at, context.electionTimer.ticks)
  const change: EtcdContextUpdate = {
    lead: '',
    votes: { [id]: true },
    outbox: [...outbox, ...toVoters(context, request)],
    electionTimer,
  }
  return [change, scheduleElectionCheck(electionTimer, at)] as const
}

/** Increments the term and votes for this member. Vote requests are sent once both are persisted. */
export function becomeCandidate(context: EtcdMemberContext, _: unknown, delivery: EventDeliveryMetadata) {
  const { seed } = delivery
  const at = getMonotonicTime(delivery)
  const { id, outbox, isTransferee } = context
  const term = context.term + 1
  const request = {
    type: 'MsgVote' as const,
    term,
    ...getLastLogPosition(context),
    ...(isTransferee ? { isTransfer: true as const } : {}),
  }
  const electionTimer = resetElectionTimer(context.electionTimer, at, deriveElectionTicks(seed, term))
  const change: EtcdContextUpdate = {
    term,
    lead: '',
    vote: id,
    votes: { [id]: true },
    isTransferee: false,
    outbox: [...outbox, ...toVoters(context, request)],
    electionTimer,
  }
  return [change, scheduleElectionCheck(electionTimer, at)] as const
}

const toVoters = (
  { voters, id }: EtcdMemberContext,
  message: OutboundRaftMessage['message'],
): readonly OutboundRaftMessage[] => voters.filter((to) => to !== id).map((to) => ({ to, message }))

/** A granted pre-vote carries the next term; a rejection carries the current one. */
export const isCurrentPreVoteResponse = (
  { term }: EtcdMemberContext,
  { term: responseTerm, reject }: MsgPreVoteResp,
): boolean => responseTerm === (reject ? term : term + 1)

export function recordVote(
  { votes }: EtcdMemberContext,
  vote: MsgPreVoteResp | MsgVoteResp,
  delivery: EventDeliveryMetadata,
): EtcdContextUpdate {
  const from = getRaftSenderId(vote, delivery)
  return { votes: from in votes ? votes : { ...votes, [from]: !vote.reject } }
}

/** Marks the next election as a leadership transfer, which needs no pre-vote. */
export const acceptLeaderTransfer = (): EtcdContextUpdate => ({ isTransferee: true })

/** Whether all committed membership changes are applied, which is required before campaigning (`raft.hup`). */
export function areConfChangesApplied({ log, applied, commit }: EtcdMemberContext): boolean {
  for (let index = applied + 1; index <= commit; index++) {
    const data = getLogEntry(log, index)?.data
    if (data !== undefined && 'request' in data && isMembershipChange(data.request)) return false
  }
  return true
}

export const hasWonElection = ({ votes, voters }: EtcdMemberContext): boolean => tallyVotes(votes, voters) === 'won'
export const hasLostElection = ({ votes, voters }: EtcdMemberContext): boolean => tallyVotes(votes, voters) === 'lost'
