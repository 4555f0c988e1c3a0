/**
 * Correlates Events before they are written (`EventCorrelator` in k8s.io/client-go/tools/record/events_cache.go):
 * aggregates similar Events, counts duplicates, and rate-limits per object and Event type.
 */

import { getMonotonicTime, type HostClock } from '#actor-model/contract'
import type { RecordEventMessage } from '#protocol/cache'
import { STATUS_CONFIG_MAP } from '#protocol/cluster-autoscaler'
import { type ApproximateLruCache, createLruCache, getLruEntry, setLruEntry } from '../util/lru-cache.ts'
import { createTokenBucket, type RateLimit, type TokenBucket, tryTakeToken } from '../util/token-bucket.ts'

/** A recorded Event, whose count is incremented by duplicates. */
export interface EventLogEntry {
  readonly name: string
  readonly count: number
  readonly firstAt: number
  /** For an Event series, the monotonic time of the latest occurrence. */
  readonly lastAt?: number
  readonly lastWrittenAt?: number
}
interface AggregateRecord {
  /** Recent distinct messages, oldest first. */
  readonly messages: readonly string[]
  readonly lastAt: number
}
export interface EventCorrelator {
  readonly aggregates: ApproximateLruCache<AggregateRecord>
  readonly eventLog: ApproximateLruCache<EventLogEntry>
  readonly spamBuckets: ApproximateLruCache<TokenBucket>
}
/** An Event to write: a new one, or a count update to the named Event if `repeated` is set. */
export interface CorrelatedEvent extends EventLogEntry {
  readonly occurrence: RecordEventMessage
  /** The Event's key in the correlator's `eventLog`. */
  readonly key: string
  readonly repeated: boolean
  readonly at: number
}

/** Events with the same key share one rate limit. */
interface SpamFilter {
  readonly rate: RateLimit
  readonly getKey: (occurrence: RecordEventMessage) => string
}

/** After a burst, one Event passes in this time (`defaultSpamQPS`). */
export const EVENT_SPAM_INTERVAL_MS = 300_000
/** The key includes the Event type, so a flood of Warnings does not suppress Normal Events. */
const DEFAULT_SPAM_FILTER: SpamFilter = {
  rate: { perSecond: 1_000 / EVENT_SPAM_INTERVAL_MS, burst: 25 },
  getKey: (occurrence) => [getObjectIdentity(occurrence), occurrence.kind].join('|'),
}
/** The cluster autoscaler's filter (`getCorrelationOptions`). On its own ConfigMap, each message has its own limit. */
const REPEAT_FILTER: SpamFilter = {
  rate: { ...DEFAULT_SPAM_FILTER.rate, burst: 1 },
  getKey(occurrence) {
    if (occurrence.involvedObject.name === STATUS_CONFIG_MAP.name) return occurrence.message
    return [getObjectIdentity(occurrence), occurrence.reason].join('|')
  },
}
/** Upstream's `defaultAggregateMaxEvents`. */
const AGGREGATE_MAX_EVENTS = 10
const EVENT_AGGREGATE_INTERVAL_MS = 600_000
const AGGREGATE_MESSAGE_PREFIX = '(combined from similar events): '

export const newEventCorrelator = (): EventCorrelator => ({
  aggregates: createLruCache(),
  eventLog: createLruCache(),
  spamBuckets: createLruCache(),
})

/**
 * Aggregates, deduplicates and rate-limits an Event (`EventCorrelate`).
 *
 * @param name Generates the name if the Event is new.
 * @returns The updated correlator and the Event to write, which is undefined for spam. Spam is still counted.
 */
export function correlateEvent(
  correlator: EventCorrelator,
  occurrence: RecordEventMessage,
  name: () => string,
  clock: HostClock,
  dropsRepeats = false,
): readonly [EventCorrelator, CorrelatedEvent | undefined] {
  const at = getMonotonicTime(clock)
  const [aggregates, aggregated, key] = aggregateEvent(correlator.aggregates, occurrence, at)
  const previous = getLruEntry(correlator.eventLog, key)
  const entry: EventLogEntry =
    previous === undefined
      ? { name: name(), count: 1, firstAt: clock.at }
      : { name: previous.name, count: previous.count + 1, firstAt: previous.firstAt }
  const eventLog = setLruEntry(correlator.eventLog, key, entry)
  const { rate, getKey } = dropsRepeats ? REPEAT_FILTER : DEFAULT_SPAM_FILTER
  const source = getKey(occurrence)
  const bucket = tryTakeToken(getLruEntry(correlator.spamBuckets, source) ?? createTokenBucket(rate, at), rate, at)
  if (bucket === undefined) return [{ aggregates, eventLog, spamBuckets: correlator.spamBuckets }, undefined]
  const spamBuckets = setLruEntry(correlator.spamBuckets, source, bucket)
  return [
    { aggregates, eventLog, spamBuckets },
    { occurrence: aggregated, key, repeated: previous !== undefined, at: clock.at, ...entry },
  ]
}

/** Records the Event that the API server stored (`UpdateState`). */
export const updateEventCorrelatorState = (
  correlator: EventCorrelator,
  key: string,
  entry: EventLogEntry,
): EventCorrelator => ({
  aggregates: correlator.aggregates,
  eventLog: setLruEntry(correlator.eventLog, key, entry),
  spamBuckets: correlator.spamBuckets,
})

/** Combines similar Events from the tenth distinct message within ten minutes on (`EventAggregate`). */
function aggregateEvent(
  aggregates: ApproximateLruCache<AggregateRecord>,
  occurrence: RecordEventMessage,
  at: number,
): readonly [ApproximateLruCache<AggregateRecord>, RecordEventMessage, key: string] {
  const key = getAggregateKey(occurrence)
  const previous = getLruEntry(aggregates, key)
  const before = previous === undefined || at - previous.lastAt > EVENT_AGGREGATE_INTERVAL_MS ? [] : previous.messages
  const messages = before.includes(occurrence.message) ? before : [...before, occurrence.message]
  if (messages.length < AGGREGATE_MAX_EVENTS)
    return [setLruEntry(aggregates, key, { messages, lastAt: at }), occurrence, getEventKey(key, occurrence)]
  const next = setLruEntry(aggregates, key, { messages: messages.slice(1), lastAt: at })
  return [next, { ...occurrence, message: AGGREGATE_MESSAGE_PREFIX + occurrence.message }, key]
}

/** Identifies the involved object by its UID, or by its other fields if it has none. */
const getObjectIdentity = ({ involvedObject }: RecordEventMessage): string =>
  involvedObject.uid ??
  `${involvedObject.kind}|${involvedObject.namespace ?? ''}|${involvedObject.name}|${involvedObject.apiVersion}`
/** Uses `join` to get a flat string, which is faster to compare in a sorted map. */
const getAggregateKey = (occurrence: RecordEventMessage): string =>
  [getObjectIdentity(occurrence), occurrence.kind, occurrence.reason].join('|')
const getEventKey = (aggregateKey: string, { involvedObject, message }: RecordEventMessage): string =>
  [aggregateKey, involvedObject.fieldPath ?? '', message].join('|')
