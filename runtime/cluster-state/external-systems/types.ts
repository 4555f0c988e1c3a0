/** The types of `defineExternalSystem`. */
import type { AnyStateMachine } from 'xstate'
import type { Duration } from '#actor-model/options/duration'

/**
 * The calls of an external system, by name. Each receives a copy of the state and the caller's arguments, and returns
 * the next `state`, a `result`, or both. If it throws, the state does not change and the caller gets the error.
 */
export type ExternalCalls<State> = Readonly<
  Record<string, (state: State, ...args: never[]) => { readonly state?: State; readonly result?: unknown }>
>

/** The argument of {@link defineExternalSystem}. */
export interface ExternalSystemOptions<State, Calls> {
  /**
   * The system's name, in lower case. Faults refer to the system by this name, and the address of its actor is
   * `external-<name>/external`.
   */
  readonly name: string
  /** The initial state, as JSON data. */
  readonly state: State
  /** Synchronous functions that depend only on their arguments. Arguments and results are JSON data. */
  readonly calls: Calls
  /** The simulated time from the execution of a call to its response. Default `'100ms'`. */
  readonly latency?: Duration
}

/** The result of {@link defineExternalSystem}, for the `externalSystems` option of a cluster. */
export interface ExternalSystem<State = unknown, Calls = Readonly<Record<string, unknown>>> {
  readonly name: string
  readonly initialState: State
  readonly calls: Calls
  /** The statechart of the system's actor. */
  readonly machine: AnyStateMachine
}

type ResultOf<Outcome> = Outcome extends unknown
  ? 'result' extends keyof Outcome
    ? Outcome['result']
    : undefined
  : never

/** The calls of an external system as a controller sees them: without the state, and returning their `result`. */
export type ExternalClient<Calls> = {
  readonly [Name in keyof Calls]: Calls[Name] extends (state: never, ...args: infer Args) => infer Outcome
    ? (...args: Args) => ResultOf<Outcome>
    : never
}

/** A call to an external system that a fault rejected, or that got no response. */
export class ExternalCallError extends Error {
  override name = 'ExternalCallError'
  /**
   * The HTTP status of a `fail-request` fault, or 0 if no response arrived. With 0, the external system may still have
   * executed the call.
   */
  readonly code: number
  /** Such as `InternalError`, `ConnectionReset` or `RequestTimeout`. */
  readonly reason: string

  constructor(message: string, { code, reason }: Pick<ExternalCallError, 'code' | 'reason'>) {
    super(message)
    this.code = code
    this.reason = reason
  }
}
