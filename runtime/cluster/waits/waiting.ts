/** The options and defaults that every wait shares. See docs/concepts/waiting.md. */

import * as v from 'valibot'
import { type Duration, formatElapsedTime, toMilliseconds } from '#actor-model/options/duration'
import { durationSchema, parseOptions } from '#actor-model/options/parse'
import { closedObject } from '#base/schema'

/**
 * The options of a wait, such as `eventually` or `waitForReady`. Durations are in simulated time: milliseconds, or text
 * such as `'90s'` or `'30d'`.
 */
export interface WaitOptions {
  /**
   * The timeout: how long the condition may take to become true. The time for which it must then stay true
   * (`stableFor`) may end after this timeout. Default `'10m'`.
   */
  readonly within?: Duration | undefined
  /**
   * How long the condition must stay true once it has become true. With 0, a single moment is enough. The default is
   * one minute. The simulator extends that default, up to ten minutes, if a failure could take longer to appear, as
   * with a slow liveness probe or a lost node.
   */
  readonly stableFor?: Duration | undefined
}

/** The option of every command that blocks. */
export interface LimitOptions {
  /** The timeout in simulated time, including any retries: milliseconds, or text such as `'90s'`. Default `'10m'`. */
  readonly within?: Duration | undefined
}

/** Outlasts the eviction of a lost node's pods, which takes six minutes. */
export const DEFAULT_WITHIN = '10m'
export const DEFAULT_WITHIN_MS = toMilliseconds(DEFAULT_WITHIN)
export const MIN_WINDOW_MS = 60_000
/** After ten minutes the kubelet, too, stops treating a container as crash-looping. */
export const MAX_WINDOW_MS = 600_000
/** The time that a change may take to show in a status. */
export const STATUS_LAG_MS = 10_000

export const waitEntries = { within: v.optional(durationSchema), stableFor: v.optional(durationSchema) }
const waitSchema = closedObject(waitEntries)

/** The result may be parsed again, so it must not be in microseconds. */
function addUnit(duration: Duration): Duration {
  const isInRange = typeof duration === 'number' && (duration === 0 || duration >= 1) && duration < Infinity
  if (!isInRange) return duration
  return formatElapsedTime(duration) as Duration
}

export interface ResolvedWait {
  /** With its unit, for messages. */
  readonly within: Duration
  readonly withinMs: number
  /** Whether nobody has set the limit, so that generated faults extend it. */
  readonly isDefault?: boolean
  /** Undefined for the default window. */
  readonly stableForMs: number | undefined
}

/**
 * @param source The function that received the options, for error messages.
 * @throws {InvalidOptionsError} When an option is unknown or is not a duration.
 */
export function resolveWait(source: string, options: WaitOptions = {}, defaults: WaitOptions = {}): ResolvedWait {
  const parsed = parseOptions(waitSchema, options, source)
  const within = parsed.within ?? defaults.within ?? DEFAULT_WITHIN
  const stableFor = parsed.stableFor ?? defaults.stableFor
  return {
    within: addUnit(within),
    withinMs: toMilliseconds(within),
    isDefault: (parsed.within ?? defaults.within) === undefined,
    stableForMs: stableFor === undefined ? undefined : toMilliseconds(stableFor),
  }
}

export type ResolvedLimit = Pick<ResolvedWait, 'within' | 'withinMs' | 'isDefault'>
const limitSchema = closedObject({ within: waitEntries.within })

/** Like `resolveWait`, for a command, which has no stability window. */
export const resolveLimit = (source: string, options: LimitOptions = {}): ResolvedLimit =>
  resolveWait(source, parseOptions(limitSchema, options, source))

/** A shorter explicit window asks to be decided before a silent node or controller manager can be noticed. */
export const isFullWindow = (stableForMs: number | undefined): boolean =>
  (stableForMs ?? MIN_WINDOW_MS) >= MIN_WINDOW_MS

export const describeTimeout = (within: ResolvedWait['within'], wasTrue: boolean): string =>
  `not within ${within}${wasTrue ? ': the condition became true, but did not stay true' : ''}`
