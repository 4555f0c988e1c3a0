/** Derives the lines that etcd's raft library would log for a step, from the member's state before and after it. */
import type { AnyMachineSnapshot, EventObject } from 'xstate'
import { currentEventDeliveryMetadata } from '#actor-model/contract'
import type { EtcdMemberContext } from '#machines/control-plane/etcd/context'
import { getMemberAddress } from '#machines/control-plane/etcd/membership/identity'
import * as voter from '#machines/control-plane/etcd/roles/voter'
import type { MsgPreVote, MsgVote } from '#protocol/raft'
import { formatStateValue } from '#runtime/actor-system/statechart/state-value'
import type { MemberStepRecord } from '#test/support/etcd/test-cluster'

const formatMember = (id: string): string => `<${getMemberAddress(id)}>`
const getRole = (snapshot: AnyMachineSnapshot | undefined): string =>
  snapshot === undefined
    ? ''
    : (/role\.([a-zA-Z]+)/.exec(formatStateValue(snapshot.value))?.[1] ?? formatStateValue(snapshot.value))
const isFollowerRole = (role: string): boolean => role === 'follower' || role === 'learner'

export function deriveRaftLogLines(step: MemberStepRecord): readonly string[] {
  const { before, after } = step
  const [previousRole, role] = [getRole(before), getRole(after)]
  const memberTag = formatMember(step.name)
  const current = after.context as EtcdMemberContext
  const previous = before?.context as EtcdMemberContext | undefined
  if (!isServing(before))
    return isServing(after) ? deriveStartupLines(current, step.event).map((text) => `${memberTag} ${text}`) : []
  const servingContext = previous as EtcdMemberContext
  return [
    ...deriveVoteLines(step, servingContext, current),
    ...deriveElectionLines(step.event, previousRole, role, servingContext, current),
    ...deriveLeaderChangeLines(servingContext, current),
  ].map((text) => `${memberTag} ${text}`)
}
const isServing = (snapshot: AnyMachineSnapshot | undefined): boolean =>
  snapshot !== undefined && formatStateValue(snapshot.value).startsWith('serving')

/** With an empty disk, Raft starts in term 0. A member that bootstraps the cluster immediately moves to term 1. */
function deriveStartupLines({ term }: EtcdMemberContext, { type }: EventObject): readonly string[] {
  if (type === 'restart') return [`became follower at term ${term}`]
  return ['became follower at term 0', ...(term > 0 ? [`became follower at term ${term}`] : [])]
}

function deriveVoteLines(
  { event, from, at }: MemberStepRecord,
  previous: EtcdMemberContext,
  current: EtcdMemberContext,
): readonly string[] {
  if (event.type !== 'MsgVote' && event.type !== 'MsgPreVote') return []
  const request = event as MsgVote & MsgPreVote
  const requestDelivery = { ...currentEventDeliveryMetadata, from, at }
  const senderTag = formatMember(voter.getRaftSenderId(request, requestDelivery))
  if (voter.isMisdirectedRaftMessage(previous, request, requestDelivery)) return []
  if (voter.shouldIgnoreVoteRequest(previous, request, requestDelivery))
    return [`ignored ${event.type} from ${senderTag} at term ${previous.term}`]
  if (event.type === 'MsgVote' && voter.hasLowerTerm(previous, request)) return []
  const isGranted =
    event.type === 'MsgVote'
      ? voter.shouldGrantVote(previous, request, requestDelivery)
      : voter.shouldGrantPreVote(previous, request, requestDelivery)
  const stepDownLines = current.term > previous.term ? [`became follower at term ${current.term}`] : []
  const verdict = isGranted ? `cast ${event.type} for` : `rejected ${event.type} from`
  return [...stepDownLines, `${verdict} ${senderTag} at term ${current.term}`]
}

function deriveElectionLines(
  { type }: EventObject,
  previousRole: string,
  role: string,
  previous: EtcdMemberContext,
  current: EtcdMemberContext,
): readonly string[] {
  const lines: string[] = []
  const isCandidacy = role === 'candidate' || role === 'leader'
  const startsPreVote = type === 'election.due' && (role === 'preCandidate' || (isCandidacy && previousRole !== role))
  if (startsPreVote || (type === 'MsgTimeoutNow' && role === 'candidate'))
    lines.push(`is starting a new election at term ${previous.term}`)
  if (startsPreVote) lines.push(`became pre-candidate at term ${previous.term}`)
  if (isCandidacy && current.term > previous.term) lines.push(`became candidate at term ${current.term}`)
  if (role === 'leader' && previousRole !== 'leader') lines.push(`became leader at term ${current.term}`)
  const adoptsHigherTerm = current.term > previous.term && !isCandidacy && type !== 'MsgVote'
  if (adoptsHigherTerm || (!isFollowerRole(previousRole) && isFollowerRole(role) && current.term === previous.term))
    lines.push(`became follower at term ${current.term}`)
  return lines
}

function deriveLeaderChangeLines(previous: EtcdMemberContext, { lead, term }: EtcdMemberContext): readonly string[] {
  if (lead === previous.lead) return []
  if (lead === '') return [`lost leader ${formatMember(previous.lead)} at term ${term}`]
  if (previous.lead === '') return [`elected leader ${formatMember(lead)} at term ${term}`]
  return [`changed leader from ${formatMember(previous.lead)} to ${formatMember(lead)} at term ${term}`]
}
