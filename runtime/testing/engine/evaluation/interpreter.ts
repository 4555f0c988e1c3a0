/**
 * Decides what the result or the exception of a user's condition means. A condition is the function of an `always`,
 * `eventually` or `sometimes`. For example, a TypeError on an object that does not exist yet counts as false in an
 * `eventually`, but ends the run in an `always`. See docs/concepts/waiting.md#what-a-condition-may-do.
 */

import { isAssertionError } from '#actor-model/base/assertion'
import { type Attempt, isBlockFailure, NoDataError, requireTruthValue } from '#runtime/cluster-state/condition'
import { UnsentRequestError } from '#runtime/cluster-state/precondition'
import { isRetryable } from '../errors.ts'
import { isPromiseLike, type Task } from '../task.ts'

export interface InterpreterContext {
  readonly hasEnded: boolean
}

/** The condition of a model's state counts as an `eventually`. */
type ConditionKind = 'always' | 'eventually' | 'sometimes' | 'linearizable'

export class ConditionInterpreter {
  private readonly run: InterpreterContext
  private readonly kind: ConditionKind
  private readonly label: string

  constructor(run: InterpreterContext, kind: ConditionKind, name: string) {
    this.run = run
    this.kind = kind
    this.label = `${kind}: ${name}`
  }

  /**
   * Calls a condition once, and returns its value, with the exception if one has counted as false.
   *
   * @throws {UsageError} When the result is not a truth value. An exception of the condition that does not count as
   *   false is thrown as it is.
   */
  attempt(call: () => unknown): Attempt {
    try {
      return this.interpretResult(call())
    } catch (error) {
      return this.interpretError(error)
    }
  }

  /** Like `attempt`, for a system that is not simulated, whose conditions may be async. */
  *attemptTask(call: () => unknown): Task<Attempt> {
    const attempt = this.startAttempt(call)
    return 'value' in attempt ? attempt : yield* attempt
  }

  /** Like `attemptTask`, but it calls the condition at once, and returns a task only if there is a promise to await. */
  startAttempt(call: () => unknown): Attempt | Task<Attempt> {
    try {
      const result = call()
      return isPromiseLike(result) ? this.awaitResult(result) : this.interpretResult(result)
    } catch (error) {
      return this.interpretError(error)
    }
  }

  private *awaitResult(promise: PromiseLike<unknown>): Task<Attempt> {
    try {
      return this.interpretResult(yield promise)
    } catch (error) {
      return this.interpretError(error)
    }
  }

  /** Accepts a boolean or undefined, and throws for any other result, such as a promise. */
  private interpretResult(result: unknown): Attempt {
    return { value: requireTruthValue(result, this.label) }
  }

  private interpretError(error: unknown): Attempt {
    if (!this.countsAsFalse(error)) throw error
    return { value: false, error }
  }

  /**
   * Whether an exception means that the condition is false, instead of ending the run. An `eventually` may throw until
   * its object exists, or the sender of its request runs. The other kinds accept only missing data and failed
   * assertions, which a `sometimes` must wrap in `passes`.
   */
  private countsAsFalse(error: unknown): boolean {
    const awaitsSender = this.kind === 'eventually' && error instanceof UnsentRequestError
    if (!isRetryable(error) && !awaitsSender) return false
    // An actor or another condition can end the run while this condition waits for a response.
    if (this.kind === 'eventually') return !this.run.hasEnded
    if (isBlockFailure(error) || error instanceof NoDataError) return true
    return this.kind !== 'sometimes' && isAssertionError(error)
  }
}
