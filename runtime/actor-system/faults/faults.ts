/**
 * What the basic faults do to the state of an actor system: crashes and pauses of processes, power loss, network
 * partitions and delays, connection resets, and the loss of disks. `runtime/faults` decides when they happen.
 *
 * As on a real network, nobody is told at once that a peer has gone silent. A pause, a power loss or a partition
 * therefore also queues a health check. For example, after `powerOffHost(state, 'node-1')`:
 *
 *     at once       the host's actors are removed, and its disks may lose unsynced writes
 *     after 45 s    `handleConnectionTimeout` finds the host still off, and tells its peers that their calls are lost
 *
 * A *pair* is one direction between two hosts, such as `'node-1>cp-1'`. A *link* is the same between two processes.
 */

import type { EventObject } from 'xstate'
import { SortedMap } from '#actor-model/base/sorted-map'
import { type Address, deriveRandom, getAddressHost, type PeerLostEvent } from '#actor-model/contract'
import { breakChannels } from '../messaging/channels.ts'
import {
  DIAL_TIMEOUT_MS,
  getConnectTimeoutMs,
  handleConnectTimeout,
  PING_TIMEOUT_MS,
  READ_IDLE_TIMEOUT_MS,
} from '../messaging/connection-timeouts.ts'
import { reportLostMessage } from '../messaging/lost-messages.ts'
import type { DeliverableActorEvent } from '../messaging/resolved-delivery.ts'
import {
  holdItem,
  listStalledLinks,
  recordLastArrivals,
  releaseConnection,
  retransmit,
  scheduleRetransmissions,
} from '../messaging/retransmission.ts'
import { listLiveMonitors, removeActors, terminateActor } from '../processes/lifecycle.ts'
import { listSupervisors } from '../processes/supervision.ts'
import type { EventQueueItem } from '../queue/queue-item.ts'
import type { OpenChannel } from '../state/channel-table.ts'
import { applyPowerLoss, EMPTY_DISK } from '../state/disk.ts'
import { reverseLinkKey, toHostPairKey } from '../state/network.ts'
import {
  createLocalQueueItem,
  enqueueDisconnectNotice,
  getEndpoint,
  getProcessAddress,
  isUrgent,
} from '../state/scheduling.ts'
import type { ActorSystemState, DisconnectNotice, HostState } from '../state/state.ts'

/**
 * An idle HTTP/2 connection is pinged after 30 s and closed 15 s later (client-go's ReadIdleTimeout and PingTimeout).
 */
export const CONNECTION_HEALTH_CHECK_MS = READ_IDLE_TIMEOUT_MS + PING_TIMEOUT_MS

const DEFAULT_HOST: HostState = {
  up: true,
  skewMs: 0,
  boot: undefined,
  boots: 0,
  diskMs: 1,
  diskFull: false,
  since: 0,
  timedOut: false,
  pendingNotices: [],
  connectAttempts: [],
}
export const getHostState = (state: ActorSystemState, name: string): HostState =>
  state.hosts.get(name) ?? { ...DEFAULT_HOST, diskMs: state.options.diskMs }

/**
 * Kills a process.
 *
 * @throws {Error} When it is not running.
 */
export function crashProcess(state: ActorSystemState, process: Address): void {
  if (!state.actors.has(process)) throw new Error(`${process} cannot crash: it is not running`)
  terminateActor(state, process, 'crashed')
}

/**
 * Suspends a process, like SIGSTOP.
 *
 * @throws {Error} When the address is not the root of a running process.
 */
export function pauseProcess(state: ActorSystemState, process: Address): void {
  if (state.actors.get(process)?.incarnation.process !== process)
    throw new Error(`${process} cannot be paused: it is not a running process`)
  if (state.paused.has(process)) return
  const since = state.seq++
  const [role = ''] = process.split('/')
  const afterMs = state.options.healthCheckMsByRole[role] ?? CONNECTION_HEALTH_CHECK_MS
  const isPinged = state.options.healthCheckMsByRole[role] !== null
  state.paused.set(process, { since, isPinged, timedOut: false, items: [] })
  if (!isPinged) return
  const check = { seq: state.seq++, key: process, afterMs, event: { type: 'check' }, upTo: since }
  state.eventQueue.add(createLocalQueueItem(state, 'check', '', check))
}

/** Resumes a paused process. Deferred messages and expired timers are delivered immediately, in order. */
export function resumeProcess(state: ActorSystemState, process: Address): void {
  const items = state.paused.get(process)?.items ?? []
  state.paused.delete(process)
  for (const item of items) {
    const seq = isUrgent(item) ? item.seq : state.seq++
    if (item.kind === 'timer') renumberTimer(state, item, seq)
    state.eventQueue.add({ ...item, seq, due: state.now, link: '' })
  }
}

/** Buffers all stream events for an actor until `releaseStreams`, so that its view becomes stale. */
export function bufferActorStreamEvents(state: ActorSystemState, to: Address): void {
  if (!state.heldStreams.has(to)) state.heldStreams.set(to, [])
}

/** Delivers an actor's buffered stream events in order. */
export function releaseBufferedStreamEvents(state: ActorSystemState, to: Address): void {
  const items = state.heldStreams.get(to) ?? []
  state.heldStreams.delete(to)
  for (const item of items) state.eventQueue.add({ ...item, seq: state.seq++, due: state.now, link: '' })
}

/** Updates a requeued timer's sequence number, which is both its ID and its position in the queue. */
function renumberTimer(state: ActorSystemState, { to, seq: oldSeq }: EventQueueItem, seq: number): void {
  const actor = state.actors.get(to)
  if (actor === undefined) return
  const timers = actor.timers.map((timer) => (timer.seq === oldSeq ? { ...timer, seq } : timer))
  state.actors.set(to, { ...actor, timers })
}

/** Terminates all actors on a host and may lose unsynced writes. Remote peers find out only through health checks. */
export function powerOffHost(state: ActorSystemState, name: string, survivingWrites?: number): void {
  const host = getHostState(state, name)
  if (!host.up) return
  const addresses = [...state.actors]
    .filter(([, { incarnation }]) => incarnation.host === name)
    .map(([address]) => address)
  const notices = removeActors(state, addresses, 'unreachable').filter(
    ({ to, number }) => state.actors.has(to) || state.externalChannels.has(number),
  )
  const since = state.seq++
  state.hosts.set(name, {
    ...host,
    up: false,
    since,
    timedOut: false,
    pendingNotices: [...host.pendingNotices, ...notices],
  })
  for (const [process, disk] of state.disks) {
    if (getAddressHost(process) !== name) continue
    const randomCount = deriveRandom(state.options.seed, 'power loss', process, host.boots) % (disk.unsynced.length + 1)
    state.disks.set(process, applyPowerLoss(disk, survivingWrites ?? randomCount))
  }
  scheduleHealthCheck(state, name, name)
}

/** Powers off a host for good. */
export function removeHost(state: ActorSystemState, name: string): void {
  powerOffHost(state, name)
  state.hosts.set(name, { ...getHostState(state, name), removed: true })
}

/** Powers on a host and returns the actor to boot, or undefined if the host is already running or was removed. */
export function powerOnHost(state: ActorSystemState, name: string): HostState['boot'] {
  const host = getHostState(state, name)
  const isRunning = host.up && host.boots > 0
  if (host.removed || isRunning) return undefined
  state.hosts.set(name, {
    ...host,
    up: true,
    timedOut: false,
    boots: host.boots + 1,
    pendingNotices: [],
    connectAttempts: [],
  })
  for (const notice of [...host.pendingNotices, ...host.connectAttempts]) enqueueDisconnectNotice(state, notice)
  if (host.boot === undefined || host.supervised === undefined) return host.boot
  const installed = listSupervisors(host).map(({ input }) => input)
  return { ...host.boot, input: { ...(host.boot.input as object), installed } }
}

/** Blocks traffic between two hosts, in both directions unless `oneWay`. Messages in flight are held. */
export function partitionHosts(state: ActorSystemState, from: string, to: string, oneWay: boolean): void {
  recordLastArrivals(state, `${from}>${to}`)
  for (const pair of oneWay ? [`${from}>${to}`] : [`${from}>${to}`, `${to}>${from}`]) {
    if (!state.network.partitions.has(pair)) state.network.partitions.set(pair, state.seq++)
  }
  scheduleHealthCheck(state, from, to)
}

/**
 * Returns whether the connections across a partition were reset since it began, so that later messages need a new
 * connection.
 */
export const hasPartitionTimedOut = ({ network: { partitions, resets } }: ActorSystemState, pair: string): boolean =>
  (resets.get(pair) ?? 0) > (partitions.get(pair) ?? 0)

/**
 * Ends a partition, and releases the messages that it has held. On a stalled link, they wait for the next
 * retransmission.
 */
export function healPartition(state: ActorSystemState, from: string, to: string, oneWay = false): void {
  const { partitions, held, stalls } = state.network
  for (const pair of oneWay ? [`${from}>${to}`] : [`${from}>${to}`, `${to}>${from}`]) {
    // Once the old connections have failed, a held message belongs to an attempt to connect, which times out too.
    const earliest = hasPartitionTimedOut(state, pair) ? state.now - DIAL_TIMEOUT_MS : 0
    if (!partitions.delete(pair)) continue
    const items = held.get(pair) ?? []
    held.delete(pair)
    state.network.releasedAtMs = state.now
    for (const item of items) {
      // An attempt with a longer connect timeout is still waiting, and nothing else would end it.
      const isStillConnecting = item.due + getConnectTimeoutMs(state, item) > state.now
      if (item.due < earliest && !isStillConnecting) {
        state.deadLetters++
        reportLostMessage(state, item)
      } else if (stalls.has(item.link)) holdItem(state, pair, item)
      else state.eventQueue.add({ ...item, due: state.now })
    }
  }
  scheduleRetransmissions(state, `${from}>${to}`)
}

/** Sets the extra one-way latency between two hosts. A value of 0 removes it. */
export function setNetworkDelay(state: ActorSystemState, from: string, to: string, ms: number): void {
  if (ms === 0) state.network.delays.delete(`${from}>${to}`)
  else state.network.delays.set(`${from}>${to}`, ms)
}

/** Erases a process's disk. The process notices at its next start. */
export function eraseDisk(state: ActorSystemState, process: Address): void {
  const disk = state.disks.get(process)
  if (disk !== undefined) state.disks.set(process, { ...EMPTY_DISK, writeCount: disk.writeCount })
}

/** Copies everything that a process has written to a backup, which is a disk of its own under the name `backup`. */
export function saveDisk({ disks }: ActorSystemState, process: Address, backup: Address): void {
  const { written } = disks.get(process) ?? EMPTY_DISK
  disks.set(backup, { ...EMPTY_DISK, written, synced: written })
}

/**
 * Ends the processes, and gives each a disk that has `files`, and the backup's content under the key `backup`.
 *
 * @throws {Error} When no disk was saved as `backup`.
 */
export function restoreDisks(
  state: ActorSystemState,
  processes: readonly Address[],
  backup: Address,
  files: Readonly<Record<string, unknown>>,
): void {
  const saved = state.disks.get(backup)
  if (saved === undefined) throw new Error(`there is no backup "${backup}"`)
  const written = SortedMap.of(Object.entries(files)).set('backup', saved.written)
  for (const process of processes) {
    terminateActor(state, process, 'ended')
    // A sync that is still under way refers to the count of writes.
    const { writeCount } = state.disks.get(process) ?? EMPTY_DISK
    state.disks.set(process, { written, synced: written, unsynced: [], writeCount })
  }
}

/** Resets all connections between two hosts. Messages in flight are lost and both ends are notified immediately. */
export function resetConnections(
  state: ActorSystemState,
  a: string,
  b: string,
  cause: PeerLostEvent['cause'] = 'reset',
): void {
  for (const pair of [`${a}>${b}`, `${b}>${a}`]) {
    state.network.resets.set(pair, state.seq++)
    for (const item of state.network.held.get(pair) ?? []) reportLostMessage(state, item)
    state.network.held.delete(pair)
  }
  for (const [link] of listStalledLinks(state, `${a}>${b}`)) state.network.stalls.delete(link)
  for (const notice of disconnectHosts(state, a, b, cause))
    enqueueDisconnectNotice(state, cause === 'partition' ? markUnresponsive(notice) : notice)
}

function markUnresponsive(notice: DisconnectNotice): DisconnectNotice {
  if (notice.event.type !== 'stream.ended') return notice
  return { ...notice, event: { ...notice.event, unresponsive: true } as EventObject }
}

/** Queues the health check of a partition, or of a powered-off host if `from` and `to` are the same. */
function scheduleHealthCheck(state: ActorSystemState, from: string, to: string): void {
  const since = state.network.partitions.get(`${from}>${to}`) ?? getHostState(state, from).boots
  const check = {
    seq: state.seq++,
    key: `${from}>${to}`,
    afterMs: CONNECTION_HEALTH_CHECK_MS,
    event: { type: 'check' },
    upTo: since,
  }
  state.eventQueue.add(createLocalQueueItem(state, 'check', '', check))
}

/** Handles a connect or health check timeout: fails the connections if the partition, power loss or pause persists. */
export function handleConnectionTimeout(
  state: ActorSystemState,
  item: EventQueueItem,
): DeliverableActorEvent | undefined {
  const { key, upTo, number } = item
  // The key is a process for a pause, `host>host` for a power loss, and a pair for a partition. `upTo` identifies the
  // outage, so that the check of an outage that has ended does not fail the connections during a later one.
  const [from, to] = key.split('>') as [string, string | undefined]
  if (number > 0) handleConnectTimeout(state, item)
  else if (item.event.type === 'retransmission') retransmit(state, item)
  else if (item.event.type === 'ping.timeout') timeOutStalledConnection(state, key, upTo)
  else if (to === undefined) timeOutPausedProcess(state, from, upTo)
  else if (from === to) timeOutPoweredOffHost(state, from, upTo)
  else if (state.network.partitions.get(key) === upTo) resetConnections(state, from, to, 'partition')
  return undefined
}

/** Closes a connection whose health check fails after a partition has healed, but before the next retransmission. */
function timeOutStalledConnection(state: ActorSystemState, link: string, stallSeq: number): void {
  if (state.network.stalls.get(link)?.seq !== stallSeq) return
  const links = [link, reverseLinkKey(link)]
  for (const direction of links) state.network.resets.set(direction, state.seq++)
  // The released messages are older than the reset, so they are reported as lost.
  releaseConnection(state, link)
  const usesConnection = (client: Address, { to }: OpenChannel): boolean =>
    links.includes(`${getProcessAddress(state, client)}>${getProcessAddress(state, to)}`)
  for (const notice of breakChannels(state, usesConnection)) enqueueDisconnectNotice(state, markUnresponsive(notice))
}

function timeOutPoweredOffHost(state: ActorSystemState, name: string, boots: number): void {
  const host = getHostState(state, name)
  if (host.up || host.boots !== boots) return
  state.hosts.set(name, { ...host, timedOut: true, pendingNotices: [] })
  for (const notice of host.pendingNotices) enqueueDisconnectNotice(state, markUnresponsive(notice))
}

/**
 * Fails the calls and streams to a paused process, which learns of closed streams when it resumes. Its outbound
 * channels stay open, because servers do not ping.
 */
function timeOutPausedProcess(state: ActorSystemState, process: Address, since: number): void {
  const pausedProcess = state.paused.get(process)
  if (pausedProcess?.since !== since) return
  state.paused.set(process, { ...pausedProcess, timedOut: true })
  const isInbound = (client: Address, { to }: OpenChannel): boolean =>
    getProcessAddress(state, to) === process && getProcessAddress(state, client) !== process
  for (const notice of breakChannels(state, isInbound)) enqueueDisconnectNotice(state, markUnresponsive(notice))
}

/** Returns a test of whether one of two actors is on the host `a`, and the other on `b`. */
const createHostPairTest =
  (state: ActorSystemState, a: string, b: string) =>
  (x: Address, y: Address): boolean => {
    const [hostX, hostY] = [getAddressHost(getEndpoint(state, x)), getAddressHost(getEndpoint(state, y))]
    return (hostX === a && hostY === b) || (hostX === b && hostY === a)
  }

/** Whether two hosts have a call, a stream, a monitor or an undelivered message between them, which a reset would end. */
export function areHostsConnected(state: ActorSystemState, a: string, b: string): boolean {
  const spansHosts = createHostPairTest(state, a, b)
  for (const [client, { channels }] of state.actors)
    for (const { to } of channels.all) if (spansHosts(client, to)) return true
  for (const { from, to } of state.externalChannels.values()) if (spansHosts(from, to)) return true
  for (const address of state.monitors.keys())
    if (listLiveMonitors(state, address).some((watcher) => spansHosts(watcher.address, address))) return true
  const pairs = [`${a}>${b}`, `${b}>${a}`]
  if (pairs.some((pair) => state.network.held.get(pair)?.length)) return true
  return state.eventQueue.items.some(({ link }) => link !== '' && pairs.includes(toHostPairKey(link)))
}

/** Breaks all calls, streams and monitors between two hosts and returns the notices for both sides. */
function disconnectHosts(
  state: ActorSystemState,
  a: string,
  b: string,
  cause: PeerLostEvent['cause'],
): DisconnectNotice[] {
  const spansHosts = createHostPairTest(state, a, b)
  const notices = breakChannels(state, (client, channel) => spansHosts(client, channel.to))
  for (const address of state.monitors.keys()) {
    const watchers = listLiveMonitors(state, address)
    const remoteWatchers = watchers.filter((watcher) => spansHosts(watcher.address, address))
    if (remoteWatchers.length === 0) continue
    const event = { type: 'peer.lost', address, reason: 'unreachable', cause } as EventObject
    for (const { address: to } of remoteWatchers) notices.push({ from: address, to, event, number: 0 })
    state.monitors.set(
      address,
      watchers.filter((watcher) => !remoteWatchers.includes(watcher)),
    )
  }
  return notices
}
