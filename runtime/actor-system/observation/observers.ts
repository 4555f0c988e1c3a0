/**
 * The listeners through which tests, traces and reports observe an actor system. A step is one event handled by one
 * actor. If a listener throws during a step, the exception is kept until `finishStep`, so that it cannot leave the
 * system with half of a step's effects.
 */

import type { ExternalOperation, RecordedExternalOperation } from '../operations.ts'
import type { EventQueueItem } from '../queue/queue-item.ts'
import type { OperationListener, TraceSink } from './trace.ts'

/** The listeners for one kind of event. */
export class Emitter<Args extends unknown[]> {
  /** Replaced on each change, so that a listener can unsubscribe while it is being called. */
  listeners: readonly ((...args: Args) => void)[] = []

  get isObserved(): boolean {
    return this.listeners.length > 0
  }

  /** Returns a function that unsubscribes. */
  subscribe(listener: (...args: Args) => void): () => void {
    this.listeners = [...this.listeners, listener]
    return () => {
      this.listeners = this.listeners.filter((other) => other !== listener)
    }
  }

  emit(...args: Args): void {
    for (const listener of this.listeners) listener(...args)
  }
}

export class Observers {
  /** Every delivery and actor start. A listener's exception is thrown to the step's caller once the step has finished. */
  readonly trace = new Emitter<Parameters<TraceSink>>()
  /** A message was due, but is lost, or is held by a partition or a pause. */
  readonly undelivered = new Emitter<[EventQueueItem, 'lost' | 'held']>()
  /** A step, operation or restore has had all its effects. */
  readonly afterStep = new Emitter<[]>()
  /** An operation is about to be applied, unless it belongs to a scheduled fault. Listeners may advance time. */
  readonly beforeOperation = new Emitter<[ExternalOperation]>()
  /** Every applied operation, including those of scheduled faults, with the simulated time at which it began. */
  readonly operations = new Emitter<Parameters<OperationListener>>()
  /** Every operation that a replay needs, even after `discardRecording()`. */
  readonly recording = new Emitter<[RecordedExternalOperation]>()
  /** The end of each `restore()`. */
  readonly restores = new Emitter<[]>()
  /** A `MachineCrashedError` for each exception that a non-strict system catches, which is its `cause`. */
  readonly internalErrors = new Emitter<[Error]>()
  /** An observer's exception or an actor's failed assertion is about to be thrown to the caller. */
  readonly deferredErrors = new Emitter<[unknown]>()
  /** Whether the listeners of `trace` get the microsteps of each step too. */
  needsMicrosteps = false
  private readonly extensions = new Map<unknown, unknown>()
  private deferred: { readonly error: unknown } | undefined
  /** Whether a listener is running. */
  isNotifying = false
  /** Whether a user's subscriber is running, which it also does while it subscribes. */
  isInSubscriber = false
  /** Whether a user has ever subscribed, or has set a timer of RxJS. */
  hasSubscriber = false
  private isAfterStepDue = false

  /**
   * Returns this system's instance of a class that holds the observers of a higher layer, and creates it on first use.
   *
   * @internal
   */
  getExtension<T>(Extension: new () => T): T {
    if (!this.extensions.has(Extension)) this.extensions.set(Extension, new Extension())
    return this.extensions.get(Extension) as T
  }

  /** Emits an event during a step. Exceptions are deferred, so that the step can finish. */
  notify<Args extends unknown[]>({ listeners }: Emitter<Args>, ...args: Args): void {
    const wasNotifying = this.isNotifying
    this.isNotifying = true
    for (const listener of listeners)
      try {
        listener(...args)
      } catch (error) {
        this.defer(error)
      }
    this.isNotifying = wasNotifying
  }

  /** Keeps the first error for `finishStep`. */
  defer(error: unknown): void {
    this.deferred ??= { error }
  }

  /** Emits `afterStep`, and throws any deferred error, but not into an observer that has applied an operation. */
  finishStep(): void {
    this.notifyAfterStep()
    const { deferred } = this
    if (deferred === undefined || this.isNotifying) return
    this.deferred = undefined
    this.deferredErrors.emit(deferred.error)
    throw deferred.error
  }

  /** Ends a step that is about to throw. Its failure takes the place of any exception that it causes in an observer. */
  finishFailedStep(reportFailure: () => void): void {
    const { deferred } = this
    reportFailure()
    this.notifyAfterStep()
    this.deferred = deferred
  }

  /** Calls the listeners again if one of them has caused another step or operation. */
  private notifyAfterStep(): void {
    this.isAfterStepDue = this.afterStep.isObserved
    while (this.isAfterStepDue && !this.isNotifying) {
      this.isAfterStepDue = false
      this.notify(this.afterStep)
    }
  }
}
