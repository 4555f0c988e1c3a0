/**
 * The schedule of the node status loop: every 10 s plus up to 4% jitter (`nodeStatusUpdateFrequency`,
 * `wait.JitterUntil`), starting at registration. Ticks with nothing to do are skipped, and their times are computed on
 * demand.
 */
import { deriveRandom } from '#actor-model/contract'

export interface NodeStatusTick {
  readonly number: number
  /** Time of the tick, in monotonic ms. */
  readonly at: number
}

const STATUS_UPDATE_INTERVAL_MS = 10_000
const JITTER_FACTOR = 0.04
/** A longer gap implies a paused process, so the schedule restarts from the current time. */
const MAX_CATCH_UP_MS = 900_000

const getJitteredPeriodMs = (seed: number, number: number): number =>
  STATUS_UPDATE_INTERVAL_MS * (1 + (JITTER_FACTOR * deriveRandom(seed, 'update interval', number)) / 2 ** 32)

/** Returns the first tick after `last` that is at or after the time `from`. */
export function getNextNodeStatusTick(last: NodeStatusTick, from: number, seed: number): NodeStatusTick {
  const origin = from > last.at + MAX_CATCH_UP_MS ? from : last.at
  let { number, at } = { number: last.number, at: origin }
  do {
    at += getJitteredPeriodMs(seed, number)
    number++
  } while (at < from)
  return { number, at }
}

/** Returns the tick scheduled at time `at`, or `last` if there is none. */
export function getNodeStatusTickAt(last: NodeStatusTick, at: number, seed: number): NodeStatusTick {
  const tick = getNextNodeStatusTick(last, at - 1, seed)
  return tick.at <= at + 1 ? tick : last
}
