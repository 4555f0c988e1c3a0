/** Timers of the code that observes a run. They are not events of the system, so no fork or recording has them. */
import type { ActorSystemState } from './state.ts'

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
  private readonly state: ActorSystemState
  /** Earliest first, and in the order of their creation if they are due together. */
  private timers: ObserverTimer[] = []
  private firing: ObserverTimer | undefined
  private interruptions = 0
  private isCatchingUp = false
  private catchUp: (() => void) | undefined

  constructor(state: ActorSystemState) {
    this.state = state
  }

  get isEmpty(): boolean {
    return this.timers.length === 0
  }

  /** The virtual time in ms at which the next timer fires, or Infinity. */
  get nextDueMs(): number {
    return this.timers[0]?.dueMs ?? Infinity
  }

  /** The timers that have yet to fire, earliest first. */
  get pending(): readonly { readonly dueMs: number }[] {
    return this.timers
  }

  /** The virtual time in ms. A callback never reads a time before its own. */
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

  /**
   * Must be called before the system is changed, advanced or copied, because a callback may be the caller.
   *
   * @returns Whether the system had to catch up with the time of that callback.
   */
  interrupt(): boolean {
    if (this.firing === undefined) return false
    this.interruptions++
    const { catchUp } = this
    this.catchUp = undefined
    catchUp?.()
    return catchUp !== undefined
  }

  /**
   * Moves the clock to each timer that is due by `limitMs`, and calls it.
   *
   * @returns False as soon as a callback has acted on the system, whose next event may now be a different one.
   */
  fireUntil(limitMs: number): boolean {
    // Other timers of the same instant wait for the callback that is about to act.
    if (this.isCatchingUp) return true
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

  /**
   * Calls the timers within idle time that is about to be skipped, and puts the clock back, so that the skip is the
   * same as without them. If a callback acts, `advanceTo` first brings the system to the time of that callback.
   *
   * @returns Whether the skip can still be made.
   */
  fireBeforeSkip(toMs: number, advanceTo: (atMs: number) => void): boolean {
    const { state } = this
    const fromMs = state.now
    this.catchUp = () => {
      const atMs = state.now
      state.now = fromMs
      this.isCatchingUp = true
      try {
        advanceTo(atMs)
      } finally {
        this.isCatchingUp = false
      }
    }
    try {
      return this.fireUntil(toMs)
    } finally {
      if (this.catchUp !== undefined) state.now = fromMs
      this.catchUp = undefined
    }
  }
}
