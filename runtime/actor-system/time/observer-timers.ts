/** Timers of the code that observes a run. They are not events of the system, so no fork or recording has them. */
import type { ActorSystemState } from '../state/state.ts'

interface ObserverTimer {
  readonly dueMs: number
  readonly callback: () => void
}

/** A sum of delays can miss the end of a wait by a floating-point error. The clock itself counts microseconds. */
const ROUNDING_ERROR_MS = 0.000_1

export class ObserverTimers {
  /** Whether the system keeps pace with something in real time, so that its observers have the real clock by default. */
  hasRealTimePeer = (): boolean => false
  firedCount = 0
  /** The functions, such as `setTimeout`, with which observers have set a real timer in place of one of these. */
  readonly realTimerCalls = new Set<string>()
  private readonly state: ActorSystemState
  /** Earliest first, and in the order of their creation if they are due together. */
  private timers: ObserverTimer[] = []
  private firing: ObserverTimer | undefined
  private interruptions = 0

  constructor(state: ActorSystemState) {
    this.state = state
  }

  get isEmpty(): boolean {
    return this.timers.length === 0
  }

  /** The simulated time in ms at which the next timer fires, or Infinity. */
  get nextDueMs(): number {
    return this.timers[0]?.dueMs ?? Infinity
  }

  /** The timers that have yet to fire, earliest first. */
  get pending(): readonly { readonly dueMs: number }[] {
    return this.timers
  }

  /** The simulated time in ms. A callback never reads a time before its own. */
  get now(): number {
    return Math.max(this.state.now, this.firing?.dueMs ?? 0)
  }

  /** Returns a function that cancels the timer. */
  add(delayMs: number, callback: () => void): () => void {
    const timer = { dueMs: this.now + delayMs, callback }
    this.timers.splice(this.timers.findLastIndex(({ dueMs }) => dueMs <= timer.dueMs) + 1, 0, timer)
    return () => {
      this.timers = this.timers.filter((other) => other !== timer)
    }
  }

  /** Must be called before the system is changed, advanced or copied, because a callback may be the caller. */
  interrupt(): void {
    if (this.firing !== undefined) this.interruptions++
  }

  /**
   * Moves the clock to each timer that is due by `limitMs`, and calls it.
   *
   * @returns False as soon as a callback has acted on the system, whose next event may now be a different one.
   */
  fireUntil(limitMs: number): boolean {
    const { state, firing, interruptions } = this
    for (let timer = this.timers[0]; timer && timer.dueMs <= limitMs + ROUNDING_ERROR_MS; timer = this.timers[0]) {
      this.timers.shift()
      state.now = Math.max(state.now, Math.min(timer.dueMs, limitMs))
      this.firing = timer
      this.firedCount++
      try {
        timer.callback()
      } finally {
        this.firing = firing
      }
      if (this.interruptions !== interruptions) return false
    }
    return true
  }
}
