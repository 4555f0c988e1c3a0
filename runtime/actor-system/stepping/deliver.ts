/** Decides what happens to a queue item when it is due: delivery, deferral or loss. */

import type { EventObject } from 'xstate'
import type { RefusalTracking } from '#actor-model/contract'
import { type Address, getAddressHost } from '#actor-model/contract'
import { handleConnectionTimeout, hasPartitionTimedOut } from '../faults/faults.ts'
import {
  adjustInboundChannelCount,
  closeExternalChannel,
  failChannel,
  failExternalChannel,
} from '../messaging/channels.ts'
import {
  createChannelLostNotice,
  getConnectTimeoutMs,
  needsNewConnection,
  scheduleConnectTimeout,
  TLS_HANDSHAKE_TIMEOUT_MS,
} from '../messaging/connection-timeouts.ts'
import { reportLostMessage } from '../messaging/lost-messages.ts'
import type { DeliverableActorEvent } from '../messaging/resolved-delivery.ts'
import { holdBehindLostData, holdItem, isAwaitingAcknowledgement, stallLink } from '../messaging/retransmission.ts'
import type { EventQueueItem } from '../queue/queue-item.ts'
import type { ChannelTable, OpenChannel } from '../state/channel-table.ts'
import { syncDiskUpTo } from '../state/disk.ts'
import { isLostToConnectionReset, toHostPairKey } from '../state/network.ts'
import { createLocalQueueItem, findTimerIndex, removeTimerAt, sendRuntimeEvent } from '../state/scheduling.ts'
import { type ActorRecord, type ActorSystemState, getWritableActor, type HostState } from '../state/state.ts'

/** Resolves an arrived item to a delivery. Returns undefined if it is stale, lost, deferred or handled by the runtime. */
export function resolveDeliverableActorEvent(
  state: ActorSystemState,
  item: EventQueueItem,
): DeliverableActorEvent | undefined {
  if (item.kind === 'check') return handleConnectionTimeout(state, item)
  if (item.kind === 'synced') completeDiskSync(state, item)
  const actor = state.actors.get(item.to)
  if (actor === undefined) return handleMissingActor(state, item)
  if (item.kind === 'timer' && findTimerIndex(actor.timers, item.seq) < 0) return discardStaleTimer(state)
  if (item.receiverStartSeq !== 0 && item.receiverStartSeq !== actor.incarnation.startSeq)
    return handleUndeliverable(state, item)
  if (state.paused.size > 0 && deferIfPaused(state, actor, item)) return undefined
  if (state.heldStreams.size > 0 && deferIfStreamsHeld(state, item)) return undefined
  if (item.kind === 'idle') return takeFromMailbox(state, actor)
  if (actor.busyUntil > state.now || actor.mailbox.length > 0) return enqueueInMailbox(state, actor, item)
  return resolveChannel(state, actor, item)
}

/** Returns false if the item is held by a partition or was lost in a connection reset. */
export function crossNetwork(state: ActorSystemState, item: EventQueueItem): boolean {
  const { network } = state
  if (isLostToConnectionReset(network, item)) {
    reportLostMessage(state, item)
    return false
  }
  if (network.partitions.size > 0 && holdAtPartition(state, item)) return false
  return network.stalls.size === 0 || !holdBehindLostData(state, item)
}

/** Holds an item sent across a partition. A partition in the reverse direction blocks new connections and stalled links. */
function holdAtPartition(state: ActorSystemState, item: EventQueueItem): boolean {
  const { partitions } = state.network
  const hosts = toHostPairKey(item.link)
  const [from, to] = hosts.split('>')
  const partitionKey = partitions.has(hosts) ? hosts : `${to}>${from}`
  const since = partitions.get(partitionKey)
  if (since === undefined) return false
  const timedOut = hasPartitionTimedOut(state, partitionKey)
  const connecting = needsNewConnection(state, item, { since, timedOut })
  if (connecting || !timedOut) stallLink(state, item, connecting)
  if (partitionKey !== hosts && !connecting && !isAwaitingAcknowledgement(state, item.link)) return false
  if (connecting) scheduleConnectTimeout(state, item, partitionKey, getConnectTimeoutMs(state, item))
  holdItem(state, partitionKey, item)
  return true
}

/** Completes a disk sync, even if the requesting actor has terminated. */
function completeDiskSync({ disks }: ActorSystemState, { key: process, upTo }: EventQueueItem): void {
  const disk = disks.get(process)
  if (disk !== undefined) disks.set(process, syncDiskUpTo(disk, upTo))
}

/** Handles an item whose address has no actor: passes it to an external handler if one is bound, or drops it. */
function handleMissingActor(state: ActorSystemState, item: EventQueueItem): undefined {
  if (item.kind === 'timer') return discardStaleTimer(state)
  const gateway = state.externalHandlers.get(item.to)
  if (item.kind === 'respond' || item.kind === 'push') {
    const open =
      item.kind === 'push' ? state.externalChannels.has(item.number) : closeExternalChannel(state, item.number)
    return gateway === undefined || !open ? countDeadLetter(state) : deliverToGateway(gateway, item)
  }
  if (gateway !== undefined) return deliverToGateway(gateway, item)
  return handleUndeliverable(state, item)
}

function deliverToGateway(gateway: (item: EventQueueItem) => void, item: EventQueueItem): undefined {
  gateway(item)
  return undefined
}

function countDeadLetter(state: ActorSystemState): undefined {
  state.deadLetters++
  return undefined
}

/** Drops an item and refuses it if it is a message. Internal `idle` and `synced` items are not dead letters. */
function handleUndeliverable(state: ActorSystemState, item: EventQueueItem): undefined {
  if (item.kind === 'idle' || item.kind === 'synced') return undefined
  if (item.kind === 'message') refuseMessage(state, item)
  return countDeadLetter(state)
}

function refuseMessage(state: ActorSystemState, item: EventQueueItem): void {
  const { to, from, event, number, link, seq } = item
  const host = state.hosts.get(getAddressHost(to))
  if (host?.up === false) return handlePoweredOffHost(state, item, host)
  if (number > 0 && state.externalChannels.has(number)) return failExternalChannel(state, number, 'refused')
  const { ifRefused } = event as RefusalTracking
  if (ifRefused !== undefined) return sendRuntimeEvent(state, to, ifRefused.notify, ifRefused.event)
  const sender = state.actors.get(from)
  const channel = number > 0 ? sender?.channels.getByNumber(number) : undefined
  if (channel !== undefined) return failChannel(state, from, channel, 'refused')
  // Only the incarnation that sent the message is notified, and only across processes.
  if (link === '' || sender === undefined || seq < sender.incarnation.startSeq) return
  if (sender.incarnation.logic.handles('send.refused'))
    sendRuntimeEvent(state, to, from, { type: 'send.refused', to, event: event.type } as EventObject)
}

/** A powered-off host does not respond. The caller finds out through a health check or a connect timeout. */
function handlePoweredOffHost(state: ActorSystemState, item: EventQueueItem, host: HostState): void {
  const hasChannel = item.number !== 0
  if (!hasChannel) return reportLostMessage(state, item)
  const name = getAddressHost(item.to)
  const connecting = needsNewConnection(state, item, host)
  const loss = createChannelLostNotice(state, item, connecting ? 'refused' : 'reset')
  // Channels that were open at power-off already have a pending notice.
  if (loss === undefined || host.pendingNotices.some(({ number }) => number === item.number)) return
  state.hosts.set(
    name,
    connecting
      ? { ...host, connectAttempts: [...host.connectAttempts, loss] }
      : { ...host, pendingNotices: [...host.pendingNotices, loss] },
  )
  if (connecting) scheduleConnectTimeout(state, item, `${name}>${name}`, getConnectTimeoutMs(state, item))
  else state.streams.delete(item.number)
}

function discardStaleTimer(state: ActorSystemState): undefined {
  state.staleTimers--
  return undefined
}

/** Defers an item addressed to a paused process until it resumes. */
function deferIfPaused(state: ActorSystemState, { incarnation }: ActorRecord, item: EventQueueItem): boolean {
  const { process } = incarnation
  const pausedProcess = state.paused.get(process)
  if (pausedProcess === undefined) return false
  // The host still accepts TCP connections, so a newly connecting client times out in the TLS handshake.
  if (pausedProcess.isPinged && needsNewConnection(state, item, pausedProcess))
    scheduleConnectTimeout(state, item, process, TLS_HANDSHAKE_TIMEOUT_MS)
  state.paused.set(process, { ...pausedProcess, items: [...pausedProcess.items, item] })
  return true
}

/** Defers stream events, including `stream.ended`, while the receiver's streams are held. */
function deferIfStreamsHeld(state: ActorSystemState, item: EventQueueItem): boolean {
  const held = state.heldStreams.get(item.to)
  if (held === undefined || (item.kind !== 'push' && item.event.type !== 'stream.ended')) return false
  state.heldStreams.set(item.to, [...held, item])
  return true
}

/** Queues an item for a busy actor. Exactly one `idle` item is scheduled while its mailbox is not empty. */
function enqueueInMailbox(state: ActorSystemState, actor: ActorRecord, item: EventQueueItem): undefined {
  if (actor.mailbox.length === 0) scheduleIdle(state, item.to, actor.busyUntil)
  getWritableActor(state, item.to, actor).mailbox = [...actor.mailbox, item]
  return undefined
}

function scheduleIdle(state: ActorSystemState, address: Address, at: number): void {
  const idle = createLocalQueueItem(state, 'idle', address, { seq: state.seq++, key: '', afterMs: 0, event: IDLE })
  state.eventQueue.add({ ...idle, due: at })
}
const IDLE = { type: 'idle' }

/** Takes the next item from the mailbox, unless the previous event made the actor busy again. */
function takeFromMailbox(state: ActorSystemState, actor: ActorRecord): DeliverableActorEvent | undefined {
  const [item, ...rest] = actor.mailbox
  if (item === undefined) return undefined
  if (actor.busyUntil > state.now) {
    scheduleIdle(state, item.to, actor.busyUntil)
    return undefined
  }
  if (rest.length > 0) scheduleIdle(state, item.to, state.now)
  const writableActor = getWritableActor(state, item.to, actor)
  writableActor.mailbox = rest
  if (item.kind === 'timer' && findTimerIndex(writableActor.timers, item.seq) < 0) return discardStaleTimer(state)
  return resolveChannel(state, writableActor, item)
}

/** Builds the delivery. A response or stream event whose channel has closed becomes a dead letter. */
function resolveChannel(
  state: ActorSystemState,
  actor: ActorRecord,
  item: EventQueueItem,
): DeliverableActorEvent | undefined {
  let { timers, channels } = actor
  let call = 0
  let channel = ''
  if (item.kind === 'timer') timers = removeTimerAt(timers, findTimerIndex(timers, item.seq))
  else if (item.kind === 'message') call = item.number
  else if (item.kind !== 'synced') {
    const open = channels.getByNumber(item.number)
    if (open === undefined) return countDeadLetter(state)
    channel = open.channel
    if (item.kind === 'respond') channels = releaseChannel(state, channels, open)
  }
  return { actor, timers, channels, event: item.event, item, call, channel }
}

function releaseChannel(state: ActorSystemState, channels: ChannelTable, open: OpenChannel): ChannelTable {
  adjustInboundChannelCount(state, open.to, -1)
  return channels.without(open)
}
