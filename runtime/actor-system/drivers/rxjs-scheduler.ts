/** Runs the time-based operators of RxJS in simulated time, and gives subscribers the clock of their system. */
import type { Observable, SchedulerAction, SchedulerLike, Subscriber, TeardownLogic } from 'rxjs'
// The package root would add 200 modules to every start-up.
import { Subscription } from 'rxjs/internal/Subscription'
import { WrappedObservable, withSynchronousErrors } from '#actor-model/base/observable'
import { UsageError } from '#actor-model/options/usage-error'
import type { ActorSystem } from '../actor-system.ts'
import {
  allowTimersOfAsyncCallbacks,
  findClockScope,
  type ScriptClock,
  withRealClock,
  withScriptClock,
} from '../engines/xstate/script-clock.ts'
import { findListener } from '../handles/reads.ts'

/** Work that repeats without a delay, such as `interval(0)`, would stop the clock. Node.js has the same minimum. */
const REPEAT_DELAY_MS = 1

export function createRxjsScheduler(system: ActorSystem): SchedulerLike {
  const { observerTimers, observers } = system
  function schedule<T>(work: (this: SchedulerAction<T>, state?: T) => void, firstDelayMs = 0, firstState?: T) {
    observers.hasSubscriber = true
    let cancel: (() => void) | undefined
    const action: SchedulerAction<T> = Object.assign(new Subscription(() => cancel?.()), {
      schedule: (state?: T, delayMs = 0) => setTimer(state, delayMs > 0 ? delayMs : REPEAT_DELAY_MS),
    })

    function setTimer(state: T | undefined, delayMs: number): Subscription {
      cancel?.()
      if (!action.closed) cancel = observerTimers.add(delayMs, () => execute(state))
      return action
    }

    function execute(state: T | undefined): void {
      try {
        runSubscriber(system, () => work.call(action, state))
      } catch (error) {
        action.unsubscribe()
        observers.deferredErrors.emit(error)
        throw error
      }
    }

    return setTimer(firstState, firstDelayMs > 0 ? firstDelayMs : 0)
  }
  return { now: () => observerTimers.now, schedule }
}

/** Returns the clock that a user's code has on a system, or undefined if that system keeps pace with real time. */
export function findScriptClock(system: ActorSystem): ScriptClock | undefined {
  const { observerTimers } = system
  if (observerTimers.hasRealTimePeer()) return undefined
  // Operators compare this time with dates, as in `timer(date)`, so it counts from the Unix epoch.
  const now = (): number => Math.floor(system.internals.options.epochMs + observerTimers.now)
  return {
    readDate: () => {
      findListener(system)?.onClockRead?.()
      return system.wallClockMs
    },
    scheduler: { ...createRxjsScheduler(system), now },
    noteRealTimer: (name) => void observerTimers.realTimerCalls.add(name),
  }
}

/** Announces a system that the user has just created or forked, so that a model's `setup` can follow its clock. */
export function offerScriptClock(system: ActorSystem): void {
  const clock = findScriptClock(system)
  if (clock !== undefined) findClockScope()?.onOffer?.(clock)
}

/**
 * Calls code that subscribes to `system` or notifies its subscribers. That code has the clock of this system, which may
 * be a fork of the one under test.
 *
 * @throws The exception of any subscriber that the code reaches.
 */
export function runSubscriber<T>(system: ActorSystem, code: () => T): T {
  const run = (): T => {
    const { observers } = system
    const { isInSubscriber } = observers
    observers.isInSubscriber = true
    observers.hasSubscriber = true
    try {
      return withSynchronousErrors(code)
    } finally {
      observers.isInSubscriber = isInSubscriber
    }
  }
  if (system.observerTimers.hasRealTimePeer() || findClockScope()?.forcesRealTime) return withRealClock(run)
  const findClock = () => findScriptClock(system)
  return withScriptClock(findClock, () => withoutRealSchedulers(run))
}

/**
 * Creates an Observable whose operators have the clock of `system` from the start, as `bufferTime` needs. Its `subscribe`
 * throws if the subscriber fails on a value that is emitted at once.
 */
export function createSystemObservable<T>(
  system: ActorSystem,
  onSubscribe: (subscriber: Subscriber<T>) => TeardownLogic,
): Observable<T> {
  return new WrappedObservable((observer, subscribe) => {
    try {
      return runSubscriber(system, () => subscribe(allowTimersOfAsyncCallbacks(observer)))
    } catch (error) {
      system.observers.deferredErrors.emit(error)
      throw error
    }
  }, onSubscribe)
}

let lastRefusal: UsageError | undefined

/** RxJS sets each real timer with `setInterval`, in this method. Minifiers keep the names of methods. */
const RXJS_TIMER_METHOD = 'requestAsyncId'

const SCHEDULER_TRAP: ProxyHandler<typeof globalThis.setInterval> = {
  apply(target, receiver, args) {
    if (!new Error('the caller').stack?.includes(RXJS_TIMER_METHOD)) return Reflect.apply(target, receiver, args)
    lastRefusal = new UsageError(
      'an RxJS operator in one of your subscribers has set a timer that would run in real time, and not in simulated time. If you have two copies of rxjs, remove one, or pass rxjsScheduler to the operator.',
    )
    throw lastRefusal
  },
}

/**
 * Refuses the default scheduler of a second copy of RxJS. Its `debounceTime` would hold back every value without any sign,
 * although the user has asked for no real timer. A user's own `setInterval` goes on working.
 */
function withoutRealSchedulers<T>(code: () => T): T {
  const { setInterval: original } = globalThis
  const earlierRefusal = lastRefusal
  globalThis.setInterval = new Proxy(original, SCHEDULER_TRAP)
  try {
    const result = code()
    // An operator passes an exception on as an error notification, which the subscriber may ignore.
    if (lastRefusal !== earlierRefusal) throw lastRefusal
    return result
  } finally {
    globalThis.setInterval = original
  }
}
