/** Decides what the result or the exception of a user's condition means. See docs/reference/verdicts.md#conditions. */
import { evaluateClusterPredicate } from '#cluster-core/condition'
import { StorageUnavailableError } from '#cluster-core/queries/object-reader'
import { isAssertionError } from '#runtime/assertion'
import { describeAssertion, isAuthoringError, RunEndedError } from './errors.ts'
import { returnsValue } from './returned-values.ts'
import type { DiagnosticInput } from './verdict.ts'

/** The outcome of one call of a condition. */
export interface Attempt {
  /** Undefined means that an object that the condition reads does not exist. */
  readonly value: boolean | undefined
  /** The exception that has made the value false. The key is absent if the condition has returned. */
  readonly error?: unknown
}

/** A function as the user wrote it. Only its text is read. */
export type ConditionSource = (...args: never) => unknown

/** The parts of a run that the interpreter uses. */
export interface InterpreterContext {
  readonly assertionCount: number
  readonly hasEnded: boolean
  warn(warning: DiagnosticInput): void
}

/** A model's state is an `eventually`. */
type ConditionKind = 'always' | 'eventually' | 'linearizable'
type Completion = { readonly result: unknown } | { readonly error: unknown }

/** Interprets the calls of one condition in one run. */
export class ConditionInterpreter {
  private readonly run: InterpreterContext
  private readonly kind: ConditionKind
  private readonly label: string
  private readonly source: ConditionSource
  private hasHeldByAssertions = false
  private hasReadSource = false

  constructor(run: InterpreterContext, kind: ConditionKind, name: string, source: ConditionSource) {
    this.run = run
    this.kind = kind
    this.label = `${kind}: ${name}`
    this.source = source
  }

  /**
   * @throws {UsageError} When the result is not a truth value. An exception of the condition that does not count as
   *   false is thrown as it is.
   */
  attempt(call: () => unknown): Attempt {
    const { assertionCount } = this.run
    let completion: Completion
    try {
      completion = { result: call() }
    } catch (error) {
      completion = { error }
    }
    return this.interpret(completion, this.run.assertionCount > assertionCount)
  }

  /** Like `attempt`, for a system that is not simulated, whose conditions may be async. */
  async attemptAsync(call: () => unknown): Promise<Attempt> {
    const { assertionCount } = this.run
    let completion: Completion
    try {
      completion = { result: await call() }
    } catch (error) {
      completion = { error }
    }
    return this.interpret(completion, this.run.assertionCount > assertionCount)
  }

  private interpret(completion: Completion, hasAsserted: boolean): Attempt {
    if ('error' in completion) {
      const { error } = completion
      const isFalse = this.kind === 'eventually' ? isRetryable(error) && !this.run.hasEnded : isAssertionError(error)
      if (!isFalse) throw error
      return { value: false, error }
    }
    const { result } = completion
    // An `always` that asserts in a loop makes no assertion while its list is empty.
    const usesAssertions = hasAsserted || (this.kind === 'always' && this.hasHeldByAssertions)
    const holdsByAssertions = usesAssertions && (result === undefined || (hasAsserted && isChaiAssertion(result)))
    if (!holdsByAssertions) return { value: evaluateClusterPredicate(() => result, undefined, this.label) }
    this.hasHeldByAssertions = true
    if (result === undefined) this.warnIfValueIsMissing()
    return { value: true }
  }

  /** A block of assertions returns undefined, but so does `?.` on a missing field. Only the source tells them apart. */
  private warnIfValueIsMissing(): void {
    if (this.hasReadSource) return
    this.hasReadSource = true
    if (!returnsValue(String(this.source))) return
    const message =
      `${this.label} (the condition returned undefined, and counted as true only because its assertions passed. ` +
      'Assert the value that it returns too, or return a boolean in every case, as with "=== true")'
    this.run.warn({ kind: 'coverage', property: `result of ${this.label}`, message })
  }
}

/** Some of vitest's matchers return a Chai object. */
const isChaiAssertion = (result: unknown): boolean =>
  typeof result === 'object' && result !== null && '__flags' in result

const isRetryable = (error: unknown): boolean =>
  !(error instanceof RunEndedError || error instanceof StorageUnavailableError || isAuthoringError(error))

/** Explains why the last attempt of a wait was not true, unless the condition has simply returned false. */
export function describeLastAttempt(attempt: Attempt): string[] {
  if ('error' in attempt) return [`The last attempt threw: ${describeAssertion(attempt.error).message}`]
  if (attempt.value !== undefined) return []
  return [
    "The condition returned undefined, which is true only after a call of vitest's expect or the context's assert.",
  ]
}
