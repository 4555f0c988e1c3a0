/**
 * Describes an actor system so that equal descriptions imply equal futures in a search. A search ignores due times, so
 * latencies and the seed from which they derive are excluded.
 */

import type { AnyMachineSnapshot } from 'xstate'
import { MachineData } from '#actor-model/base/fingerprint'
import type { ActorSystem } from '../../actor-system.ts'
import type { CallFrame } from '../../engines/call-stack.ts'
import type { CompiledSnapshot } from '../../engines/compile/compile.ts'
import type { ActorSnapshot } from '../../engines/logic.ts'
import { isXStateSnapshot, type XStateActorSnapshot } from '../../engines/xstate/snapshot.ts'
import { hasPartitionTimedOut } from '../../faults/faults.ts'
import { listLiveMonitors } from '../../processes/lifecycle.ts'
import type { EventQueueItem } from '../../queue/queue-item.ts'
import { isLostToConnectionReset } from '../../state/network.ts'
import type { ActorSystemState } from '../../state/state.ts'
import { startsChild } from '../../stepping/tree-effects.ts'
import { isStaleQueueItem } from '../choices.ts'

/** Lists everything that determines the future of a system, in a canonical order. */
export const normalizeSystem = (system: ActorSystem): readonly unknown[] => [
  normalizeActors(system.internals),
  normalizeEventQueue(system),
  normalizeCallStacks(system.internals),
  normalizeEnvironment(system.internals),
]

function normalizeActors(state: ActorSystemState): readonly unknown[] {
  const { actors, now } = state
  const addresses = [...actors.keys()].sort()
  return addresses.map((address) => {
    const actor = actors.get(address)
    if (actor === undefined) return undefined
    const { snapshot, timers, channels, busyUntil, mailbox: waiting, incarnation } = actor
    const { value, context, status } = snapshot
    const mailbox = waiting.map(createItemNormalizer(state))
    const timerKeys = timers.map(({ key }) => key).sort()
    return [
      address,
      incarnation.logic.id,
      value,
      status,
      getHistoryValue(isXStateSnapshot(snapshot) ? snapshot.xstate : snapshot),
      normalizeXStateSnapshot(snapshot),
      new MachineData(context),
      timerKeys,
      channels.all,
      busyUntil > now,
      mailbox,
    ]
  })
}

/** Returns what else a user's machine keeps, such as its output and children. */
function normalizeXStateSnapshot(snapshot: ActorSnapshot): unknown {
  if (!isXStateSnapshot(snapshot)) return false
  const { xstate, identity } = snapshot
  if (identity.logic !== undefined) return Object.entries(xstate).map(([name, value]) => [name, new MachineData(value)])
  const children = Object.entries(xstate.children).map(([id, child]) => [id, new MachineData(child)])
  return [xstate.status, new MachineData(xstate.output), new MachineData(xstate.error), children]
}

function normalizeFinalSnapshot(snapshot: XStateActorSnapshot): readonly unknown[] {
  const { status, value, context, xstate } = snapshot
  const wasActive = status === 'active' && xstate.status === 'active'
  return [new MachineData(context), wasActive || [status, value, normalizeXStateSnapshot(snapshot)]]
}

const normalizeCallStacks = ({ callStacks }: ActorSystemState): readonly unknown[] =>
  sortEntries(callStacks).map(([, { frames, unstarted }]) => [
    frames.map(normalizeFrame),
    [...unstarted.values()].map(normalizeFrame),
  ])

function normalizeFrame({ address, effects, position, isPublished, choices, mailbox }: CallFrame): readonly unknown[] {
  // A child that is about to start is described among the actors.
  const remaining = effects
    .slice(position)
    .map((effect) => (startsChild(effect) ? effect.address : new MachineData(effect)))
  return [address, remaining, isPublished, choices, mailbox.map(({ from, event }) => [from, new MachineData(event)])]
}

/** Returns the recorded history states. */
function getHistoryValue(snapshot: object): unknown {
  const { configuration, historyValue } = snapshot as Partial<CompiledSnapshot> & Partial<InterpretedSnapshot>
  if (configuration !== undefined) return configuration.key
  return Object.entries(historyValue ?? {}).map(([id, nodes]) => [id, nodes.map((node) => node.id)])
}

interface InterpretedSnapshot {
  readonly historyValue: AnyMachineSnapshot['historyValue']
}

/** Lists queued items in per-link order. */
function normalizeEventQueue(system: ActorSystem): readonly unknown[] {
  const { internals: state } = system
  const liveItems = state.eventQueue.items.filter((item) => !isStaleQueueItem(system, item))
  const ordered = liveItems.sort((a, b) => a.due - b.due || a.seq - b.seq)
  const byLink = Map.groupBy(ordered, ({ link, kind, to, key }) => (link === '' ? `${kind} ${to} ${key}` : link))
  return [...byLink]
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(([link, items]) => [link, items.map((item) => createItemNormalizer(state)(item))])
}

/** Strips run-specific data from an item: its sequence number, incarnation ID and due time. */
const createItemNormalizer = (state: ActorSystemState) => (item: EventQueueItem) => {
  const { kind, to, from, event, number, key, receiverStartSeq, upTo } = item
  const recipient =
    receiverStartSeq === 0 ? 'any' : receiverStartSeq === state.actors.get(to)?.incarnation.startSeq ? 'this' : 'former'
  const syncOffset = kind === 'synced' ? upTo - (state.disks.get(key)?.writeCount ?? 0) : 0
  return {
    kind,
    to,
    from,
    event: new MachineData(event),
    number,
    text: key,
    recipient,
    isLost: item.link !== '' && isLostToConnectionReset(state.network, item),
    syncOffset,
  }
}

/**
 * Lists network, host and disk state sorted by key, so that insertion order is irrelevant. The boot count is omitted
 * although it seeds how many writes survive a power loss, so explorations must set that number in the operation.
 */
function normalizeEnvironment(state: ActorSystemState): unknown {
  const { network, hosts, paused, heldStreams, pendingChoices, disks, monitors } = state
  const normalizeItem = createItemNormalizer(state)
  return {
    partitions: [...network.partitions.keys()].sort().map((pair) => [pair, hasPartitionTimedOut(state, pair)]),
    held: sortEntries(network.held).map(([pair, items]) => [pair, items.map(normalizeItem)]),
    stalls: sortEntries(network.stalls).map(([link, { isConnecting }]) => [link, isConnecting]),
    hosts: sortEntries(hosts).map(([name, { up, skewMs, diskFull, timedOut, pendingNotices, connectAttempts }]) => {
      return [name, up, skewMs, diskFull, timedOut, pendingNotices, connectAttempts]
    }),
    paused: sortEntries(paused).map(([process, { timedOut, items }]) => [process, timedOut, items.map(normalizeItem)]),
    heldStreams: sortEntries(heldStreams).map(([address, items]) => [address, items.map(normalizeItem)]),
    retained: sortEntries(state.retainedMessages).map(([address, messages]) => [
      address,
      messages.entries().map(([key, { from, event }]) => [key, from, new MachineData(event)]),
    ]),
    pending: pendingChoices.map(({ address, key, options }) => [address, key, options]),
    // An empty disk is the same as none.
    disks: sortEntries(disks).flatMap(([process, { written, synced, unsynced }]) =>
      written.size === 0 && unsynced.length === 0 ? [] : [[process, new MachineData([written, synced, unsynced])]],
    ),
    // The handle of a stopped actor still shows its last context, and how it ended.
    stopped: sortEntries(state.finalSnapshots).flatMap(([address, snapshot]) =>
      isXStateSnapshot(snapshot) && !state.actors.has(address) ? [[address, ...normalizeFinalSnapshot(snapshot)]] : [],
    ),
    streams: normalizeStreams(state),
    outside: [...state.externalChannels.values()].map(({ number, from, to, kind }) => ({ number, from, to, kind })),
    monitors: sortEntries(monitors).map(([address]) => [
      address,
      listLiveMonitors(state, address).map((each) => each.address),
    ]),
  }
}

/** Sorts streams by client and channel, because stream IDs are arbitrary. */
function normalizeStreams({ streams }: ActorSystemState): readonly unknown[] {
  const open = [...streams].map(([number, { client, channel, server }]) => ({
    number,
    client,
    channel,
    server,
  }))
  return open.sort((a, b) => (`${a.client} ${a.channel}` < `${b.client} ${b.channel}` ? -1 : 1))
}

const sortEntries = <V>(table: ReadonlyMap<string, V>): (readonly [string, V])[] =>
  [...table].sort(([a], [b]) => (a < b ? -1 : 1))
