/**
 * `KubectlResult`, which has the exit code and the output of a kubectl or Helm command, and `KubectlError`, which a
 * failed command throws. The error's message hides the values of Secrets, whereas its `result` keeps them.
 */

import { deepFreeze } from '#base/collections/deep-freeze'
import { formatFieldPaths } from '#base/collections/field-changes'
import { isUnavailable } from '#client/errors'
import type { Status } from '#protocol/api'
import type { KubectlCommand, KubectlFailure, KubectlFinished, WarnedObject } from '#protocol/kubectl'
import type { ApiObject } from '#protocol/objects'
import { getRedactor, learnCommand } from '#runtime/inspection/redaction/cluster-redactor'
import type { SecretRedactor } from '#runtime/inspection/redaction/redact'

/** The exit code and output of a kubectl or Helm command. The optional fields are absent if the command succeeded. */
export interface KubectlResult {
  readonly exitCode: number
  readonly stdout: string
  readonly stderr: string
  /**
   * The warnings that the API server returned, such as `unknown field "spec.replica"`, and the simulator's warnings
   * about likely mistakes in the command.
   */
  readonly warnings: readonly string[]
  /** @internal */
  readonly warnedObjects?: readonly WarnedObject[]
  /**
   * All errors of the command, in order. There can be several, because kubectl continues with the next object after one
   * has failed.
   */
  readonly failures?: readonly KubectlFailure[]
  /**
   * Why the command failed, such as `NotFound` or `ConnectionRefused`. If there were several errors, this is the reason
   * of the first one that a retry cannot resolve, or else of the first one.
   */
  readonly reason?: KubectlFailure['reason']
  /**
   * The Status object that the API server returned for the error in `reason`. It is absent if the server did not
   * respond.
   */
  readonly status?: Status
  /**
   * Lines that explain the failure, such as why the objects that the command waited for were not ready, or which
   * immutable fields an update tried to change.
   */
  readonly details?: readonly string[]
}

/** The hook or object that a wait has given up on. The command may delete it or roll it back afterwards. */
export interface Blocker {
  /** `Kind/namespace/name`. */
  readonly object: string
  /** The simulated time at which the wait ended. */
  readonly objectAtMs: number
}

const selectMainFailure = (failures: readonly KubectlFailure[] = []): KubectlFailure | undefined =>
  failures.find((failure) => !isUnavailable(failure)) ?? failures[0]

export function toResult(finished: Omit<KubectlFinished, 'type'>): KubectlResult {
  const { exitCode, stdout, stderr, warnings, warnedObjects, failures } = finished
  const output = { exitCode, stdout, stderr, warnings, ...(warnedObjects && { warnedObjects }) }
  if (exitCode === 0) return deepFreeze(output)
  const { reason = 'CommandFailed', status } = selectMainFailure(failures) ?? {}
  const details = failures?.flatMap((failure) => describeChangedFields(failure.status)) ?? []
  return deepFreeze({ ...output, failures, reason, ...(status && { status }), ...(details.length > 0 && { details }) })
}

/** Returns a line that names the immutable fields for which an update was rejected, if the message does not. */
export function describeChangedFields(status: Status | undefined): string[] {
  if (status?.changedFields === undefined) return []
  const { kind, name } = status.details ?? {}
  return [`The update of ${kind} ${name} changes what is immutable: ${formatFieldPaths(status.changedFields)}`]
}

/** The result of a command that ended with one error. */
export const toFailedResult = (failure: KubectlFailure): KubectlResult =>
  toResult({ exitCode: 1, stdout: '', stderr: `${failure.message}\n`, warnings: [], failures: [failure] })

/** Describes a failed command by its errors, and then by its warnings, progress and details. */
export function formatCommandFailure(title: string, result: KubectlResult): string {
  const { exitCode, stdout, stderr, failures = [], details = [] } = result
  const errors = failures.map(({ message }) => message).filter((message) => `\n${stderr}`.includes(`\n${message}`))
  const texts = [...errors, stderr, stdout].map((text) => text.trimEnd()).filter(Boolean)
  // The errors are also in stderr, and a drain repeats its lines every five seconds.
  const lines = new Set(texts.flatMap((text) => text.split('\n')))
  return [`${title} ended with ${exitCode}: ${[...lines].join('\n')}`, ...details].join('\n  ')
}

/** Keeps fields readable, but out of what Node.js prints for an error that ends a script or a `node:test` case. */
function hideFields<T extends object>(target: T, fields: readonly (keyof T)[]): T {
  for (const field of fields) Object.defineProperty(target, field, { enumerable: false })
  return target
}

/**
 * Thrown when a kubectl command exits with a non-zero code. If you expect the command to fail, call `kubectl.attempt`,
 * which does not throw. To tell errors apart, use functions such as `isNotFound` and `isConflict`, and not the message.
 */
export class KubectlError extends Error {
  override name = 'KubectlError'
  /** The command's exit code and output. */
  readonly result: KubectlResult
  readonly exitCode: number
  readonly stderr: string
  /**
   * Why the command failed: the API server's reason, such as `NotFound`, or a reason such as `ConnectionRefused` if the
   * server did not respond.
   */
  readonly reason: KubectlFailure['reason']
  /** The API server's Status, with `code`, `reason` and `details.causes`, if it responded with an error. */
  readonly status: Status | undefined
  /** The entry of `result.failures` that `reason` and `status` come from. */
  declare readonly cause: KubectlFailure | undefined
  /** @internal */
  blocker: Blocker | undefined

  /**
   * @param title The command line.
   * @param redact Removes Secret values from the message. `result` keeps them.
   */
  constructor(title: string, result: KubectlResult, redact: (text: string) => string = getRedactor().redactText) {
    // The title is redacted first, because the filter would miss a part of a Secret value.
    const firstLine = redact(title).replace(/\n.*/s, ' …')
    super(redact(formatCommandFailure(firstLine, result)), { cause: selectMainFailure(result.failures) })
    this.result = result
    this.exitCode = result.exitCode
    this.stderr = result.stderr
    this.reason = result.reason ?? 'CommandFailed'
    this.status = result.status
    const json = JSON.stringify(result)
    if (redact(json) === json) return
    hideFields(this, ['result', 'stderr', 'status', 'blocker'])
    // Node.js prints a `cause` in any case.
    if (this.cause !== undefined) Object.assign(this, { cause: hideFields({ ...this.cause }, ['message', 'status']) })
  }

  /**
   * Returns the error without the fields that could contain the value of a Secret, because vitest's reporters print
   * this form.
   */
  toJSON(): object {
    const { name, message, exitCode, reason } = this
    // Vitest would fill a missing `cause` with the original.
    return { name, message, exitCode, reason, cause: this.cause && { reason: this.cause.reason } }
  }
}

/**
 * Returns the error of a command, after teaching `redactor` the Secret values in the command, which the API server may
 * never have stored.
 */
export function createCommandError(
  title: string,
  command: KubectlCommand,
  result: KubectlResult,
  redactor: SecretRedactor,
): KubectlError {
  learnCommand(redactor, command)
  for (const { status } of result.failures ?? []) {
    const { kind, name } = status?.details ?? {}
    if (status?.reason === 'Invalid') redactor.learnNames({ kind, metadata: { name } } as ApiObject)
  }
  return new KubectlError(title, result, redactor.redactText)
}

/** Whether the cluster has refused a command. One that was accepted, and has then waited in vain, shows a failure. */
export const isRefusal = (error: unknown): boolean =>
  error instanceof KubectlError && error.reason !== 'WaitTimeout' && error.reason !== 'NotSimulated'
