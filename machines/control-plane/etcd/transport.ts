/** Sends raft messages, adding member IDs when the actor addresses do not identify the members. */

import { type Effect, send } from '#actor-model/contract'
import type { RaftMessage } from '#protocol/raft'
import type { EtcdMemberContext, OutboundRaftMessage } from './context.ts'
import { getMemberAddress } from './membership/identity.ts'

export const sendRaftMessages = (
  from: EtcdMemberContext,
  messages: readonly OutboundRaftMessage[],
): readonly Effect[] => messages.map(({ to, message }) => send(getMemberAddress(to), withMemberIds(from, to, message)))

function withMemberIds({ id, self }: EtcdMemberContext, to: string, message: RaftMessage): RaftMessage {
  if (id === self && !to.includes('#')) return message
  return { ...message, from: id, to }
}
