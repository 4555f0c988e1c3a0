/**
 * Finds the class of a timer that an actor sets, which tells the clock whether it may skip idle time across that timer.
 * An ordinary timer has no declaration, and must fire. A periodic one, such as the renewal of a Lease, may miss ticks
 * while nothing else happens. A housekeeping timer fires on time, but keeps no test running.
 *
 * A watchdog is a timer that heartbeats keep restarting, such as an election timeout.
 */
import type { SetTimerEffect } from '#actor-model/effects'
import { getDeclaredDelays } from '#actor-model/timer-class'
import { getHostSkewMs, getHostTime } from '../processes/lifecycle.ts'
import type { ActorRecord, ActorSystemState, ActorTimer } from '../state/state.ts'

/**
 * Adds the declaration of an `after` transition to the effect that sets its timer. A periodic timer that is restarted
 * before it has fired is a watchdog, whether or not it says so.
 *
 * @param earlierTimers The actor's timers before the step, without the one that has fired.
 */
export function withDeclaration(
  state: ActorSystemState,
  { incarnation, snapshot }: ActorRecord,
  timer: SetTimerEffect,
  earlierTimers: readonly ActorTimer[],
): SetTimerEffect {
  const declaration = timer.declaration ?? getDeclaredDelays(incarnation.logic.machine).get(timer.key)
  if (declaration === undefined) return timer
  const { key, afterMs, event } = timer
  if (declaration.class === 'housekeeping') return { do: 'setTimer', key, afterMs, event, declaration }
  const { idleForMs = Infinity, roundMs, catchUpMs, tickMs = 0, hasRandomPhase = false } = declaration
  const isRestarted = roundMs === undefined && earlierTimers.some((earlier) => earlier.key === key)
  const { heartbeatMs = isRestarted ? afterMs : 0 } = declaration
  const resolve = (time: typeof idleForMs): number =>
    typeof time === 'number'
      ? time
      : time(snapshot.context, getHostTime(state, incarnation.host), getHostSkewMs(state, incarnation.host))
  return {
    do: 'setTimer',
    key,
    afterMs,
    event,
    declaration: {
      class: 'periodic',
      heartbeatMs,
      tickMs,
      hasRandomPhase,
      roundMs: roundMs === undefined ? undefined : resolve(roundMs),
      catchUpMs,
      idleForMs: resolve(idleForMs),
    },
  }
}
