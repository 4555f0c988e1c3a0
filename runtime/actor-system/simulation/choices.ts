/** The nondeterministic choices available in an actor system during state-space exploration. */
import type { EventObject } from 'xstate'
import { type ActorSystem, TEST_ADDRESS } from '../actor-system.ts'
import type { EventQueueItem } from '../queue/queue-item.ts'
import { isLostToConnectionReset } from '../state/network.ts'
import type { PendingNondeterministicChoice } from '../state/state.ts'

/**
 * One possible next step: delivering a queued item or resolving a `choose` effect. A restart loses the messages in
 * flight, but the test could have sent its own afterwards, so those may also be delivered with `isSentAfterRestart`.
 */
export type ExplorationChoice =
  | { readonly kind: 'deliver'; readonly item: EventQueueItem; readonly isSentAfterRestart?: true }
  | { readonly kind: 'option'; readonly pending: PendingNondeterministicChoice; readonly option: string }

/**
 * Lists the deliveries and `choose` options that may come next: connections interleave freely, and any timer may fire
 * at any point. The caller adds faults.
 */
export function listEnabledExplorationChoices(system: ActorSystem): readonly ExplorationChoice[] {
  const { pendingChoices, eventQueue } = system.internals
  const [first] = pendingChoices
  if (first !== undefined) return first.options.map((option) => ({ kind: 'option', pending: first, option }))
  const heads = listDeliverableItems(system, eventQueue.items)
  const internal = heads.filter(({ link, kind, due }) => link === '' && kind !== 'timer' && due <= system.now)
  if (internal.length > 0) return [{ kind: 'deliver', item: firstItem(internal) }]
  return heads.flatMap((item): ExplorationChoice[] => {
    const choice = { kind: 'deliver', item } as const
    return isTestMessageLostToRestart(system, item) ? [choice, { ...choice, isSentAfterRestart: true }] : [choice]
  })
}

export const isSentByTest = ({ kind, from }: EventQueueItem): boolean => kind === 'message' && from === TEST_ADDRESS

function isTestMessageLostToRestart({ internals }: ActorSystem, item: EventQueueItem): boolean {
  const startSeq = internals.actors.get(item.to)?.incarnation.startSeq
  return isSentByTest(item) && startSeq !== undefined && ![0, startSeq].includes(item.receiverStartSeq)
}

/** Addresses a message of the test, and those that follow it, to the restarted actor. Returns the new `first`. */
function sendAfterRestart(system: ActorSystem, first: EventQueueItem): EventQueueItem {
  const { actors, eventQueue } = system.internals
  const readdress = (item: EventQueueItem) => ({
    ...item,
    receiverStartSeq: actors.get(item.to)?.incarnation.startSeq ?? 0,
  })
  for (const item of eventQueue.items) {
    if (item.link !== first.link || !isTestMessageLostToRestart(system, item)) continue
    eventQueue.remove(item)
    eventQueue.add(readdress(item))
  }
  return readdress(first)
}

/** Applies a choice to a fork of the system and returns the fork. */
export function forkSystemWithExplorationChoice(system: ActorSystem, choice: ExplorationChoice): ActorSystem {
  const next = system.fork()
  applyExplorationChoice(next, choice)
  return next
}

/** Applies a choice to the system in place. The clock stands still. */
export function applyExplorationChoice(system: ActorSystem, choice: ExplorationChoice): void {
  if (choice.kind === 'option') system.resolveChoice(choice.pending, choice.option)
  else {
    system.internals.eventQueue.remove(choice.item)
    const item = choice.isSentAfterRestart ? sendAfterRestart(system, choice.item) : choice.item
    system.perform({ ...item, due: Math.min(item.due, system.now) })
  }
}

/** Describes a choice, such as `client/a → server/b: ping`. The text is the same in every fork. */
export function formatExplorationChoice(choice: ExplorationChoice): string {
  if (choice.kind === 'option') return `${choice.pending.address} chooses ${choice.pending.key}: ${choice.option}`
  const { kind, from, to, event, key: text } = choice.item
  if (kind === 'check') return `health check of ${text}`
  if (choice.isSentAfterRestart) return `${from} → ${to}: ${event.type} (sent after the restart)`
  if (from !== to) return `${from} → ${to}: ${event.type}`
  const key = kind === 'timer' && text !== event.type ? ` (${text})` : formatKeySuffix(event)
  return `${to}: ${event.type}${key}`
}

/** Formats an event's `key`, such as that of `disk.synced`, as a suffix. */
const formatKeySuffix = (event: EventObject & { readonly key?: unknown }): string =>
  typeof event.key === 'string' && event.key !== '' ? ` (${event.key})` : ''

/** Lists the head of each link and all local items, in due order, excluding stale items. */
function listDeliverableItems(system: ActorSystem, items: readonly EventQueueItem[]): EventQueueItem[] {
  const liveItems = items
    .filter((item) => !isStaleQueueItem(system, item))
    .sort((a, b) => a.due - b.due || a.seq - b.seq)
  const seen = new Set<string>()
  return liveItems.filter(({ link }) => link === '' || (!seen.has(link) && seen.add(link)))
}

/** Returns whether an item can no longer have any effect, such as a cancelled timer. */
export function isStaleQueueItem(system: ActorSystem, item: EventQueueItem): boolean {
  const { kind, to, seq, key, link } = item
  const { actors, disks, network } = system.internals
  if (link !== '' && isLostToConnectionReset(network, item)) return true
  const actor = actors.get(to)
  if (kind === 'timer') return actor?.timers.some((timer) => timer.seq === seq) !== true
  return kind === 'synced' && actor === undefined && (disks.get(key)?.unsynced.length ?? 0) === 0
}

const firstItem = (items: readonly EventQueueItem[]): EventQueueItem => items[0] as EventQueueItem
