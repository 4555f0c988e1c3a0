/** The data with which a timer is declared periodic or housekeeping. */
import type { Duration } from './options/duration.ts'

/**
 * What the runtime must know to skip the ticks of a periodic timer. For a named delay, `round` and `idleFor` may be
 * functions of the context, which return milliseconds.
 */
export interface PeriodicOptions<Time = number> {
  /**
   * How long the timer's loop must keep ticking to notice everything that it reacts to. The simulator lets it tick for
   * this long before and after it skips idle time. The default is the timer's delay. If the delay is longer than this,
   * the timer ticks once within this time after a skip. With 0, the simulator never waits for a tick.
   */
  readonly round?: Duration | Time | undefined
  /**
   * How long the loop must run after a skip, if it needs less than its round there.
   *
   * @internal
   */
  readonly catchUpMs?: number | undefined
  /**
   * Marks the timer as a timeout that heartbeats keep resetting, and gives the interval of those heartbeats. After
   * skipping idle time, the simulator sends the heartbeats first, so that the timeout does not fire by mistake.
   */
  readonly heartbeat?: Duration
  /**
   * For how long the ticks will change nothing if nothing else happens, as for a poll that waits for a deadline. The
   * simulator does not skip beyond that time. With 0, the next tick is not skipped. Default: Infinity.
   */
  readonly idleFor?: Duration | Time
  /**
   * The timer stands for a tick at this interval up to its due time, because the loop sleeps while its result cannot
   * change. An actor cannot see a fault such as a pause coming, so any fault brings the timer forward to its next tick.
   *
   * @internal
   */
  readonly tickMs?: number
  /**
   * The loop's phase depends only on when its process happened to start. All seeds share one boot, so a new seed brings
   * the pending tick forward by a random amount.
   *
   * @internal
   */
  readonly hasRandomPhase?: boolean
}

/** The options of a periodic timer, in milliseconds. */
export interface PeriodicTimes<Time = number> extends Omit<PeriodicOptions, 'round' | 'heartbeat' | 'idleFor'> {
  readonly roundMs?: number | Time | undefined
  readonly heartbeatMs?: number
  readonly idleForMs?: number | Time
}

/** The class of a timer that is not ordinary. */
export type TimerDeclaration<Time = number> =
  ({ readonly class: 'periodic' } & PeriodicTimes<Time>) | { readonly class: 'housekeeping' }
