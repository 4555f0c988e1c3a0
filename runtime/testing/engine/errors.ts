/**
 * The exceptions that end a run of any test, with or without a cluster, and their diagnostics, which are the entries of
 * the test's report. A `UsageError` is a mistake in the test, which gives no verdict. evaluation/classify-error.ts has
 * the exceptions of a cluster.
 *
 * A diagnostic's `property`, such as `assertion at web.test.ts:12`, identifies the same failure in other runs.
 */

import { formatException } from '#actor-model/base/assertion'
import { UsageError } from '#actor-model/options/usage-error'
import { InvalidManifestError } from '#runtime/cluster/install/invalid-manifest-error'
import { FailedCommandError } from '#runtime/cluster-state/precondition'
import type { DiagnosticInput } from './verdict.ts'

export class RunEndedError extends Error {
  override name = 'RunEndedError'
  readonly outcome: 'failed' | 'inconclusive'
  readonly diagnostic: DiagnosticInput
  /** For a failed condition, an error whose stack leads to its line. The engine throws from elsewhere. */
  origin: Error | undefined

  constructor(outcome: RunEndedError['outcome'], diagnostic: DiagnosticInput) {
    super(diagnostic.message)
    this.outcome = outcome
    this.diagnostic = diagnostic
  }
}

/** Ends a run that the user has left, as in the inspector. Like any `UsageError`, it gives no verdict. */
export class RunAbandonedError extends UsageError {
  override name = 'RunAbandonedError'

  constructor() {
    super('the run was stopped')
  }
}

const AUTHORING_ERRORS = [UsageError, InvalidManifestError, ReferenceError]

/**
 * Whether an error is certainly a mistake in the test's own code. Such an error is rethrown, and gives no verdict. Any
 * other class may be the application's fault, as a SyntaxError from parsing its output is. A `FailedCommandError`
 * inherits from `UsageError`, but means that a command has run and failed, which fails the test.
 */
export const isAuthoringError = (error: unknown): boolean =>
  !(error instanceof FailedCommandError) && AUTHORING_ERRORS.some((type) => error instanceof type)

/** Whether a condition that throws this may be tried again, as after a TypeError on an object that is still missing. */
export const isRetryable = (error: unknown): boolean => !(error instanceof RunEndedError || isAuthoringError(error))

/**
 * Describes why a real cluster made a run inconclusive. `property` has the message, so distinct reasons are not merged.
 */
export function describeRealClusterError(error: Error): DiagnosticInput {
  const { message } = error
  const location = formatLocation(error)
  const details = location === '' ? [] : [`The test ended${location}.`]
  return { kind: 'coverage', property: `real cluster: ${message}`, message, details }
}

/** Describes an exception from the test's own code. The file and line distinguish one assertion from another. */
export function describeAssertion(error: unknown): DiagnosticInput {
  return { kind: 'assertion', property: `assertion${formatLocation(error)}`, message: formatException(error) }
}

/** Returns ` at web.test.ts:12` for the innermost stack frame outside libraries, or `''`. */
export function formatLocation(error: unknown): string {
  const frames = error instanceof Error ? (error.stack ?? '').replace(error.message, '').split('\n') : []
  const location = frames
    .filter((frame) => !/node_modules|\bnode:/.test(frame))
    // The column is left out, because transpilers do not keep it.
    .map((frame) => /([^/\\]+:\d+):\d+\)?$/.exec(frame)?.[1])
    .find((each) => each !== undefined)
  return location === undefined ? '' : ` at ${location}`
}

export const NEVER_TRUE_REMARK =
  'never true, so nothing was checked; make the condition return a boolean, or wrap a block of assertions in passes(…)'

export const describeFailedAssertion = (error: unknown): string =>
  `The condition threw: ${describeAssertion(error).message}`
