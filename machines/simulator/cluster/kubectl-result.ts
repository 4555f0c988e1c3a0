/** How a kubectl command ends. */
import { isUnavailable } from '#client/errors'
import type { Status } from '#protocol/api'
import type { KubectlFailure, KubectlFinished } from '#protocol/kubectl'

/** The exit code and output of a kubectl command. The other fields are absent on success. */
export interface KubectlResult {
  readonly code: number
  readonly lines: readonly string[]
  /** Every error, in order. `apply` and `create` continue after a rejected object, so they can have several. */
  readonly failures?: readonly KubectlFailure[]
  /** The reason of the first error that a retry cannot resolve, or else of the first error. */
  readonly reason?: KubectlFailure['reason']
  /** The API Status of that error, if the server responded. */
  readonly status?: Status
  /** After a timeout: what the command was waiting for, and the unready workloads, one per line. */
  readonly details?: readonly string[]
}

const selectMainFailure = (failures: readonly KubectlFailure[] = []): KubectlFailure | undefined =>
  failures.find((failure) => !isUnavailable(failure)) ?? failures[0]

export function toResult({ code, lines, failures }: Omit<KubectlFinished, 'type'>): KubectlResult {
  if (code === 0) return { code, lines }
  const all = failures ?? [{ reason: 'CommandFailed', message: lines.at(-1) ?? '' }]
  const { reason = 'CommandFailed', status } = selectMainFailure(all) ?? {}
  return { code, lines, failures: all, reason, ...(status && { status }) }
}

/** The result of a command that ended with one error. */
export const toFailedResult = (failure: KubectlFailure): KubectlResult =>
  toResult({ code: 1, lines: [failure.message], failures: [failure] })

/**
 * Thrown when a kubectl command exits with a non-zero code. Use `Kubectl.attempt` when a failure is expected.
 * Classify it with `isNotFound`, `isConflict`, `isUnavailable` and the like, not by its message.
 */
export class KubectlError extends Error {
  override name = 'KubectlError'
  readonly result: KubectlResult
  /** The reason of `status`, such as `NotFound`, or why there is none, such as `ConnectionRefused`. */
  readonly reason: KubectlFailure['reason']
  /** The API server's Status, with `code`, `reason` and `details.causes`, if it responded with an error. */
  readonly status: Status | undefined
  /** The entry of `result.failures` that `reason` and `status` come from. */
  declare readonly cause: KubectlFailure | undefined

  constructor(command: { readonly command: string }, result: KubectlResult) {
    const message = `kubectl ${command.command} ended with ${result.code}: ${result.lines.join('\n')}`
    super([message, ...(result.details ?? [])].join('\n  '), { cause: selectMainFailure(result.failures) })
    this.result = result
    this.reason = result.reason ?? 'CommandFailed'
    this.status = result.status
  }
}
