/**
 * What becomes of an Event that tells which action it is about, as those of the scheduler do: repetitions, whatever they
 * say, are a series on the first one (k8s.io/client-go/tools/events/event_broadcaster.go).
 */
import type { EventHappened } from '../../protocol/cache.ts'
import { type Correlated, type Correlator, type Counted, settled } from './event-correlator.ts'
import { recall } from './recent.ts'

/** finishTime: after as long a silence the same is something new. */
export const SERIES_ENDS_MS = 360_000
/** refreshTime: how often the count of a series that goes on is written. */
export const SERIES_TOLD_MS = 1_800_000

/** @returns undefined in place of what to write, when it only counts. */
export function inSeries(
  correlator: Correlator,
  happened: EventHappened,
  name: () => string,
  at: number,
): readonly [Correlator, Correlated | undefined] {
  const { about, kind, reason, action = '' } = happened
  const key = [about.uid ?? about.name, kind, reason, action].join('|')
  const known = recall(correlator.counted, key)
  const goesOn = known !== undefined && at - (known.lastAt ?? known.firstAt) <= SERIES_ENDS_MS
  const now = goesOn ? again(known, at) : { name: name(), count: 1, firstAt: at, lastAt: at, toldAt: at }
  const next = settled(correlator, key, now)
  return [next, now.toldAt === at ? { happened, key, repeated: goesOn, at, ...now } : undefined]
}

/** The second time is told at once, and then every half hour. */
function again({ toldAt = 0, ...known }: Counted, at: number): Counted {
  const isTold = known.count === 1 || at - toldAt >= SERIES_TOLD_MS
  return { ...known, count: known.count + 1, lastAt: at, toldAt: isTold ? at : toldAt }
}
