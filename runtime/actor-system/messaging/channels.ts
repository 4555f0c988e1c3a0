/** Opens, closes and resets calls and streams, notifying each end as a real connection would. */
import type { EventObject } from 'xstate'
import type {
  Address,
  CallEffect,
  CloseChannelEffect,
  OpenStreamEffect,
  PushToStreamEffect,
} from '#actor-model/contract'
import type { OpenChannel } from '../state/channel-table.ts'
import { enqueueMessage, getProcessAddress, sendRuntimeEvent } from '../state/scheduling.ts'
import type { ActorRecord, ActorSystemState, DisconnectNotice } from '../state/state.ts'

export function openChannel(
  state: ActorSystemState,
  from: Address,
  actor: ActorRecord,
  effect: CallEffect | OpenStreamEffect,
): void {
  const { to, event, channel, do: kind, connectMs } = effect
  closeChannelByName(state, from, actor, channel)
  const number = state.seq
  enqueueMessage(state, actor.incarnation.process, { kind: 'message', from, to, event, number })
  const open: OpenChannel =
    connectMs === undefined ? { channel, number, to, kind } : { channel, number, to, kind, connectMs }
  actor.channels = actor.channels.with(open)
  adjustInboundChannelCount(state, to, 1)
  if (kind === 'stream') state.streams.set(number, { client: from, channel, server: to, request: event })
}

export function applyCloseChannel(
  state: ActorSystemState,
  from: Address,
  actor: ActorRecord,
  { channel }: CloseChannelEffect,
): void {
  if (channel !== undefined) closeChannelByName(state, from, actor, channel)
  else for (const open of actor.channels.all) closeChannelByName(state, from, actor, open.channel)
}

function closeChannelByName(state: ActorSystemState, from: Address, actor: ActorRecord, channel: string): void {
  const open = actor.channels.getByName(channel)
  if (open === undefined) return
  actor.channels = actor.channels.without(open)
  adjustInboundChannelCount(state, open.to, -1)
  if (open.kind === 'stream') closeStreamFromClient(state, from, open.number)
}

/** Closes a stream from the client side. The server receives `stream.closed` after the client's earlier messages. */
export function closeStreamFromClient(state: ActorSystemState, client: Address, number: number): void {
  const open = state.streams.get(number)
  if (open === undefined) return
  state.streams.delete(number)
  sendRuntimeEvent(state, client, open.server, { type: 'stream.closed', stream: number } as EventObject)
}

/** Sends a server's event to the client of a stream, or counts a dead letter if the stream is closed. */
export function applyPushToStream(
  state: ActorSystemState,
  from: Address,
  actor: ActorRecord,
  { stream, event, isImmediate }: PushToStreamEffect,
): void {
  const open = state.streams.get(stream)
  if (open === undefined) {
    state.deadLetters++
    return
  }
  const message = { kind: 'push', from, to: open.client, event, number: stream } as const
  enqueueMessage(state, actor.incarnation.process, message, isImmediate)
}

/** Ends a stream from the server side. The client receives `stream.ended` after all pushed events. */
export function endStreamFromServer(
  state: ActorSystemState,
  from: Address,
  actor: ActorRecord,
  stream: number,
  reason: 'ended' | 'reset',
): void {
  const open = state.streams.get(stream)
  if (open === undefined) return
  const event = { type: 'stream.ended', channel: open.channel, reason } as EventObject
  enqueueMessage(state, actor.incarnation.process, { kind: 'respond', from, to: open.client, event, number: stream })
  state.streams.delete(stream)
}

/** Aborts a client's call or stream with reason `reset`. */
export function resetChannelFromServer(
  state: ActorSystemState,
  from: Address,
  actor: ActorRecord,
  to: Address,
  number: number,
): void {
  if (state.streams.has(number)) return endStreamFromServer(state, from, actor, number, 'reset')
  const actorChannel = state.actors.get(to)?.channels.getByNumber(number)
  const open = actorChannel ?? state.externalChannels.get(number)
  if (open === undefined) return
  const event = createChannelLostEvent(open, 'reset')
  enqueueMessage(state, actor.incarnation.process, { kind: 'respond', from, to, event, number })
}

/** Sends a client `call.lost` or `stream.ended` over the link from the channel's server. */
export function failChannel(
  state: ActorSystemState,
  client: Address,
  channel: OpenChannel,
  reason: 'refused' | 'reset',
): void {
  state.streams.delete(channel.number)
  const event = createChannelLostEvent(channel, reason)
  const process = getProcessAddress(state, channel.to)
  enqueueMessage(state, process, { kind: 'respond', from: channel.to, to: client, event, number: channel.number })
}

/** Opens a call or stream for an external client and returns its ID. */
export function openExternalChannel(
  state: ActorSystemState,
  from: Address,
  to: Address,
  kind: OpenChannel['kind'],
  event: EventObject,
): number {
  const number = state.seq
  enqueueMessage(state, from, { kind: 'message', from, to, event, number })
  state.externalChannels.set(number, { channel: '', number, to, kind, from })
  adjustInboundChannelCount(state, to, 1)
  if (kind === 'stream') state.streams.set(number, { client: from, channel: '', server: to, request: event })
  return number
}

/** Closes an external client's channel and returns whether it was open. */
export function closeExternalChannel(state: ActorSystemState, number: number): boolean {
  const open = state.externalChannels.get(number)
  if (open === undefined) return false
  state.externalChannels.delete(number)
  adjustInboundChannelCount(state, open.to, -1)
  return true
}

export function failExternalChannel(state: ActorSystemState, number: number, reason: 'refused' | 'reset'): void {
  const open = state.externalChannels.get(number)
  if (open !== undefined) failChannel(state, open.from, open, reason)
}

/** Breaks the matching calls and streams and returns the notices for both sides. */
export function breakChannels(
  state: ActorSystemState,
  isBroken: (client: Address, channel: OpenChannel) => boolean,
): DisconnectNotice[] {
  const notices: DisconnectNotice[] = []
  const breakIfMatching = (client: Address, channel: OpenChannel): void => {
    if (!isBroken(client, channel)) return
    notices.push({
      from: channel.to,
      to: client,
      event: createChannelLostEvent(channel, 'reset'),
      number: channel.number,
    })
    if (state.streams.delete(channel.number)) notices.push(createStreamClosedNotice(client, channel))
  }
  for (const [client, { channels }] of state.actors)
    for (const channel of channels.all) breakIfMatching(client, channel)
  for (const channel of state.externalChannels.values()) breakIfMatching(channel.from, channel)
  return notices
}

export const createStreamClosedNotice = (client: Address, { number, to }: OpenChannel): DisconnectNotice => ({
  from: client,
  to,
  event: { type: 'stream.closed', stream: number } as EventObject,
  number: 0,
})

/** Updates the number of open channels to an address. */
export function adjustInboundChannelCount(state: ActorSystemState, to: Address, delta: 1 | -1): void {
  const count = (state.inbound.get(to) ?? 0) + delta
  if (count === 0) state.inbound.delete(to)
  else state.inbound.set(to, count)
}

export const createChannelLostEvent = ({ kind, channel }: OpenChannel, reason: 'refused' | 'reset'): EventObject =>
  ({ type: kind === 'call' ? 'call.lost' : 'stream.ended', channel, reason }) as EventObject
