/**
 * A member with an empty disk requests its peers' member lists, either to learn its ID (cluster state `existing`) or to
 * detect that it was already bootstrapped (cluster state `new`, `isMemberBootstrapped`).
 */

import {
  call,
  type Effect,
  type EventDeliveryMetadata,
  type RequestDelivery,
  respond,
  writeDisk,
} from '#actor-model/contract'
import type { RaftMember, RaftMembersResponse } from '#protocol/raft'
import type { EtcdContextUpdate, EtcdMemberContext } from '../context.ts'
import { getPeerUrl } from './identity.ts'

const hasEmptyDisk = ({ log, onDisk }: EtcdMemberContext): boolean => onDisk.term === 0 && log.compacted.index === 0
export const shouldJoinCluster = (context: EtcdMemberContext): boolean =>
  hasEmptyDisk(context) && context.input.initialClusterState === 'existing'
export const needsMemberBootstrapCheck = (context: EtcdMemberContext): boolean =>
  hasEmptyDisk(context) && context.input.initialClusterState === 'new' && context.input.members.length > 1

export function requestMemberLists({
  input,
  self,
}: EtcdMemberContext): readonly [EtcdContextUpdate, readonly Effect[]] {
  const others = input.members.filter((member) => member !== self)
  const requests = others.map((member) => call(member, { type: 'raft.Members' }, member))
  return [{ awaitedPeers: others }, requests]
}

/** Finds the entry with this member's peer URL. */
const findSelf = ({ self }: EtcdMemberContext, { members }: RaftMembersResponse): RaftMember | undefined =>
  members.find(({ peerUrls }) => peerUrls.includes(getPeerUrl(self)))

export const isMemberListedByPeer = (context: EtcdMemberContext, response: RaftMembersResponse): boolean =>
  findSelf(context, response) !== undefined
export const isMemberBootstrapped = (context: EtcdMemberContext, response: RaftMembersResponse): boolean =>
  findSelf(context, response)?.isPublished === true

export const recordPeerResponse = (
  { awaitedPeers }: EtcdMemberContext,
  _: unknown,
  { channel }: EventDeliveryMetadata,
): EtcdContextUpdate => ({
  awaitedPeers: awaitedPeers.filter((member) => member !== channel),
})
export const recordPeerUnreachable = (
  { awaitedPeers }: EtcdMemberContext,
  { channel }: { readonly channel: string },
): EtcdContextUpdate => ({
  awaitedPeers: awaitedPeers.filter((member) => member !== channel),
})
export const haveAllPeersResponded = ({ awaitedPeers }: EtcdMemberContext): boolean => awaitedPeers.length === 0

export function adoptMemberId(
  context: EtcdMemberContext,
  response: RaftMembersResponse,
): readonly [EtcdContextUpdate, readonly Effect[]] {
  const { id } = findSelf(context, response) as RaftMember
  return [{ id, awaitedPeers: [] }, [writeDisk('id', id)]]
}

export const respondWithMembers = (
  { replica }: EtcdMemberContext,
  _: unknown,
  { from, call: callId }: RequestDelivery<RaftMembersResponse>,
): Effect =>
  respond(from, callId, {
    type: 'raft.membersResponse',
    members: replica.membership.members,
  })
export const respondWithNoMembers = (
  _: EtcdMemberContext,
  __: unknown,
  { from, call: callId }: RequestDelivery<RaftMembersResponse>,
): Effect => respond(from, callId, { type: 'raft.membersResponse', members: [] })
