/**
 * Timeouts for requests to an unresponsive peer. A request on an existing connection fails when the HTTP/2 health check
 * does (see faults.ts). A request that needs a new connection fails at its connect timeout. It was never sent, so it is
 * reported as `refused` with a `timeout`, and does not arrive after the outage.
 */
import type { Address } from '#actor-model/contract'
import type { EventQueueItem } from '../queue/queue-item.ts'
import type { OpenChannel } from '../state/channel-table.ts'
import { createLocalQueueItem, enqueueDisconnectNotice } from '../state/scheduling.ts'
import type { ActorSystemState, DisconnectNotice } from '../state/state.ts'
import { createChannelLostEvent } from './channels.ts'

/** client-go pings an HTTP/2 connection on which it has read nothing for this long (`ReadIdleTimeout`). */
export const READ_IDLE_TIMEOUT_MS = 30_000
/** client-go closes a connection whose ping has had no answer for this long (`PingTimeout`). */
export const PING_TIMEOUT_MS = 15_000
/** The `net.Dialer` timeout of client-go's transport. */
export const DIAL_TIMEOUT_MS = 30_000
/** client-go's TLSHandshakeTimeout. It applies to a paused process, whose host still accepts TCP connections. */
export const TLS_HANDSHAKE_TIMEOUT_MS = 10_000

/** The sequence number at which a peer became unresponsive, and whether existing connections have timed out. */
export interface ConnectivityOutage {
  readonly since: number
  readonly timedOut: boolean
}

/** Returns whether an item opens a call or stream that cannot reuse a connection from before the outage. */
export function needsNewConnection(
  state: ActorSystemState,
  item: EventQueueItem,
  { since, timedOut }: ConnectivityOutage,
): boolean {
  if (item.kind !== 'message' || item.number === 0) return false
  const channel = findChannel(state, item.from, item.number)
  if (channel === undefined) return false
  return timedOut || channel.connectMs !== undefined || getProcessStartSeq(state, item.from) > since
}
export const getConnectTimeoutMs = (state: ActorSystemState, { from, number }: EventQueueItem): number =>
  findChannel(state, from, number)?.connectMs ?? DIAL_TIMEOUT_MS
export function scheduleConnectTimeout(
  state: ActorSystemState,
  { from, number }: EventQueueItem,
  outageKey: string,
  afterMs: number,
): void {
  if (afterMs === Infinity) return
  const check = createLocalQueueItem(state, 'check', '', {
    seq: state.seq++,
    key: outageKey,
    afterMs,
    event: { type: 'check' },
  })
  state.eventQueue.add({ ...check, from, number })
}

/** Creates the failure notice for the client of a request, or returns undefined if its channel has closed. */
export const createChannelLostNotice = (
  state: ActorSystemState,
  item: EventQueueItem,
  reason: 'refused' | 'reset',
): DisconnectNotice | undefined => {
  const channel = findChannel(state, item.from, item.number)
  if (channel === undefined) return undefined
  return { from: channel.to, to: item.from, event: createChannelLostEvent(channel, reason), number: item.number }
}

/**
 * Drops a request that is still waiting to connect and notifies its client. The item's key identifies the outage: `a>b`
 * for a partition, `a>a` for a powered-off host, or the address of a paused process.
 */
export function handleConnectTimeout(state: ActorSystemState, { from, number, key: outageKey }: EventQueueItem): void {
  const channel = findChannel(state, from, number)
  if (channel === undefined || !removePendingRequest(state, outageKey, number)) return
  state.streams.delete(number)
  const timeout = outageKey.includes('>') ? 'dial' : 'handshake'
  const event = { ...createChannelLostEvent(channel, 'refused'), timeout }
  enqueueDisconnectNotice(state, { from: channel.to, to: from, event, number })
}

/** Whether an item is the connect timeout of a request whose client has given up, so that it will do nothing. */
export const isAbandonedConnectTimeout = (state: ActorSystemState, { kind, from, number }: EventQueueItem): boolean =>
  kind === 'check' && number > 0 && findChannel(state, from, number) === undefined

function removePendingRequest(state: ActorSystemState, outageKey: string, number: number): boolean {
  const [from, to] = outageKey.split('>') as [string, string | undefined]
  if (to === undefined) return removeFromPausedProcess(state, outageKey, number)
  if (from === to) return removeFromPoweredOffHost(state, from, number)
  const { held } = state.network
  const items = held.get(outageKey) ?? []
  held.set(
    outageKey,
    items.filter((item) => item.number !== number),
  )
  return items.some((item) => item.number === number)
}
function removeFromPausedProcess({ paused }: ActorSystemState, process: Address, number: number): boolean {
  const pausedProcess = paused.get(process)
  const isPending = pausedProcess?.items.some((item) => item.number === number) === true
  if (isPending)
    paused.set(process, { ...pausedProcess, items: pausedProcess.items.filter((item) => item.number !== number) })
  return isPending
}
function removeFromPoweredOffHost({ hosts }: ActorSystemState, name: string, number: number): boolean {
  const host = hosts.get(name)
  const isPending = host?.connectAttempts.some((notice) => notice.number === number) === true
  if (isPending)
    hosts.set(name, { ...host, connectAttempts: host.connectAttempts.filter((notice) => notice.number !== number) })
  return isPending
}

const findChannel = (state: ActorSystemState, client: Address, number: number): OpenChannel | undefined =>
  state.actors.get(client)?.channels.getByNumber(number) ?? state.externalChannels.get(number)

/** Returns the sequence number at which an actor's process started, or 0 for an external address. */
export function getProcessStartSeq({ actors }: ActorSystemState, address: Address): number {
  const process = actors.get(address)?.incarnation.process
  return (process === undefined ? undefined : actors.get(process)?.incarnation.startSeq) ?? 0
}
