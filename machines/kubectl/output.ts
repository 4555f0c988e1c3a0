/** Output, exit codes and errors shared by all kubectl commands. */

import type { ApiResponse, Status } from '#protocol/api'
import type { KubectlFailure, KubectlInput } from '#protocol/kubectl'
import { type CallLostEvent, type SendEffect, send } from '#runtime/contract'

/** A kubectl command's input and what it has printed so far. */
export interface KubectlContext extends KubectlInput {
  readonly lines: readonly string[]
  readonly failures?: readonly KubectlFailure[]
}

export const exitKubectl = ({ notify, lines, failures }: KubectlContext, code: number): SendEffect =>
  send(notify, { type: 'kubectl.finished', code, lines, ...(failures && { failures }) })

export const appendOutputLine = ({ lines }: KubectlContext, line: string): { readonly lines: readonly string[] } => ({
  lines: [...lines, line],
})

/** Prints an error and keeps its data for the result. */
export const appendFailure = (context: KubectlContext, failure: KubectlFailure) => ({
  ...appendOutputLine(context, failure.message),
  failures: [...(context.failures ?? []), failure],
})

export function toApiFailure({ status }: Pick<ApiResponse, 'status'>): KubectlFailure {
  const reason = status?.reason ?? ''
  const warning = status?.releaseHint === undefined ? '' : `Warning: ${status.releaseHint}\n`
  return { reason, message: warning + formatApiError(status), ...(status && { status }) }
}

/**
 * Formats an API error, such as `Error from server (NotFound): deployments.apps "web" not found` (`checkErr` and
 * `StandardErrorMessage` in kubectl/pkg/cmd/util).
 */
function formatApiError(status: Status | undefined): string {
  const { reason = '', message = '', details } = status ?? {}
  const causes = new Set(details?.causes?.map((cause) => `${cause.field ?? ''}: ${cause.message}`))
  if (reason === 'Invalid' && causes.size > 0)
    return formatMultilineError(`The ${details?.kind} "${details?.name}" is invalid: `, causes)
  return reason === '' ? `Error from server: ${message}` : `Error from server (${reason}): ${message}`
}

/** Puts a single error on the prefix's line and several errors in a list below it (`util.MultilineError`). */
const formatMultilineError = (prefix: string, messages: ReadonlySet<string>): string =>
  messages.size === 1
    ? prefix + [...messages].join('')
    : [prefix, ...[...messages].map((message) => `* ${message}`)].join('\n')

export const toConnectionFailure = ({ reason }: CallLostEvent): KubectlFailure =>
  reason === 'refused'
    ? {
        reason: 'ConnectionRefused',
        message: 'The connection to the server was refused - did you specify the right host or port?',
      }
    : { reason: 'ConnectionReset', message: 'Unable to connect to the server: EOF' }

/** Go's HTTP client timed out waiting for response headers. */
export const REQUEST_TIMEOUT_FAILURE: KubectlFailure = {
  reason: 'RequestTimeout',
  message: 'Unable to connect to the server: net/http: request canceled (Client.Timeout exceeded)',
}
