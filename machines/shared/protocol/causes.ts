/**
 * How a machine declares what causes its steps and effects, for `why` and the diagrams.
 *
 * By default, a step is caused by the step that sent its message or set its timer. That is wrong where a machine queues
 * or batches work, and where it acts because messages are missing. A declaration is the `meta` of a machine or of a
 * transition. Only a recorder or a verdict calls its functions, so they cannot change a run.
 */
import type { EventObject } from 'xstate'
import type { Address, Effect } from '#actor-model/contract'
import type { ApiServerAddress } from './api.ts'
import type { CacheDelta } from './cache.ts'
import type { Lease } from './objects.ts'

/** The step that a declaration is asked about. The start of an actor is not one. */
export interface DeclaredStep<Context> {
  readonly before: Context
  readonly after: Context
  readonly event: EventObject
  readonly self: Address
  readonly from: Address
  /** The changes that a watch has delivered in this step. An initial list has none. */
  readonly deltas: readonly CacheDelta[]
  /** The delay of the timer that fired, in milliseconds. Undefined for a message, and for a periodic timer. */
  readonly timerMs: number | undefined
  /**
   * Set if a verdict asks about a periodic timer that is still pending. The verdict gives the time at which a tick will
   * find something to do, so the words must name that deadline, and not the next tick.
   */
  readonly isDeadline?: boolean
}

/** Identifies work in the queue of one actor: a name, or the queued object itself. */
export type WorkKey = string | object

/** Work that a step has queued. It carries its cause until the key is queued again. */
export interface QueuedWork {
  readonly key: WorkKey
  /** The change that the work is for. Default: the step itself is the cause. */
  readonly delta?: CacheDelta | undefined
  /** Keeps the cause that the key has, if that has a higher rank. Default: replaces the cause, with the rank 0. */
  readonly rank?: number
  /** Forgets the key's cause instead, because the work or the condition is over. */
  readonly isDone?: boolean
}

/** One holder's renewals of a Lease. */
export interface LeaseTerm {
  /** `namespace/name` */
  readonly lease: string
  readonly holder: string
}

/** At most one source is given. With none, the default cause stays. */
export interface Cause {
  /** Whatever queued this work. */
  readonly queued?: WorkKey | undefined
  /** The actor in whose queue that work is. Default: this one. */
  readonly queuedAt?: Address
  /** The write that stored this resourceVersion. */
  readonly written?: string | undefined
  /** Whatever kept the holder from renewing a Lease, of which `observed` is the last version that the actor saw. */
  readonly expired?: LeaseTerm & {
    readonly observed: Lease | undefined
    /** Set if the actor ignored that renewal, because it is dated before an earlier one. */
    readonly isBackdated?: boolean
  }
  /** Whatever kept the messages of one of these processes from arriving within `timeoutMs`. */
  readonly silent?: { readonly peers: readonly Address[]; readonly timeoutMs: number }
  /** Whatever last stopped, paused, started or resumed this process, which a poll has noticed. */
  readonly polled?: Address
  /** Why it happened at this time, such as `no heartbeat for 50s`. A timer's reason also applies to what follows. */
  readonly reason?: string
  /**
   * What a loop has polled for, such as `3 failed liveness probes in a row`, in the form of {@link declareWaits}. A
   * sequence diagram names this in place of the loop's ticks.
   */
  readonly polledFor?: string | undefined
  /** For how long the loop has polled, in milliseconds. An earlier time keeps its own reasons. Default: since the cause. */
  readonly polledMs?: number | undefined
}

export interface Heartbeat extends LeaseTerm {
  readonly apiserver: ApiServerAddress
  /** How long a renewal may take, in milliseconds. A shorter delay is not blamed. */
  readonly timeoutMs: number
  /** Whether a restarted process goes on as the same holder. */
  readonly survivesRestart: boolean
}

export interface CauseDeclaration<Context> {
  /** Lists the work that a step has queued. */
  queue?(step: DeclaredStep<Context>): readonly QueuedWork[]
  /** Returns the cause of a step, or undefined for the default. */
  step?(step: DeclaredStep<Context>): Cause | undefined
  /** Returns the cause of a message that a step sends or of an actor that it starts, or undefined for the default. */
  effect?(effect: Effect, step: DeclaredStep<Context>): Cause | undefined
  /** Says which Lease the actor renews. */
  heartbeat?(context: Context): Heartbeat
  /** Whether requests wait for the end of the silence that the actor last reported. */
  isStalled?(context: Context): boolean
  /** Whether requests are served in batches, so that only its own request is the cause of a response. */
  readonly batchesRequests?: boolean
}

/**
 * Returns the `meta` of a machine or of a transition.
 *
 * @example
 * meta: declareCauses<Context>({
 *   queue: ({ event }) => (event.type === 'api.request' ? [{ key: event }] : []),
 *   effect: (effect) => (effect.do === 'call' ? { queued: effect.event } : undefined),
 * })
 */
export const declareCauses = <Context>(causes: CauseDeclaration<Context>) => ({ causes })

/**
 * By the name of a delay or, for `setTimer`, by the type of the event. A function gets the step in which the timer
 * fires. For a timer that is still pending, both contexts of that step are the present one.
 */
export type WaitDeclarations<Context> = Readonly<Record<string, string | ((step: DeclaredStep<Context>) => string)>>

/**
 * Returns the part of a machine's `meta` that says what each of its timers waits for. A sequence diagram prints that as
 * in "32s later: the launch of the instance", and a verdict as in "Pod/default/db waits for the program's start-up". So
 * write a noun phrase without a comma, for a reader who does not know the machine. A built-in machine declares every
 * timer except `request timeout`.
 *
 * @example
 * meta: declareWaits({ 'launch time': 'the launch of the instance', 'scan.due': "the autoscaler's periodic scan" })
 */
export const declareWaits = <Context>(waits: WaitDeclarations<Context>) => ({ waits })

/** Returns the `meta` of a delayed transition whose expiry explains the change that follows. It gets whole seconds. */
export const declareExpiry = (describe: (seconds: number) => string) =>
  declareCauses({
    step: ({ timerMs = 0 }) => (timerMs < 1_000 ? undefined : { reason: describe(Math.round(timerMs / 1_000)) }),
  })
