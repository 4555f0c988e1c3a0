/** Output, exit codes and errors shared by all kubectl commands. */

import { type CallLostEvent, type SendEffect, type StreamEndedEvent, send } from '#actor-model/contract'
import { formatObjectId } from '#api/assumptions/assumption'
import type { ApiResponse, Status } from '#protocol/api'
import type { KubectlFailure, KubectlInput, KubectlOutput, WarnedObject } from '#protocol/kubectl'

/** A kubectl command's input and what it has printed so far. */
export interface KubectlContext<Command extends KubectlInput['command']> extends KubectlInput<Command> {
  readonly output: KubectlOutput
}

export const NO_OUTPUT: KubectlOutput = { stdout: '', stderr: '', warnings: [], failures: [] }

export const reportExit = ({ notify, output }: KubectlContext<KubectlInput['command']>, exitCode: number): SendEffect =>
  send(notify, { type: 'kubectl.finished', exitCode, ...output })

/** Returns the change of a context that prints `more`. */
export const appendOutput = ({ output }: { readonly output: KubectlOutput }, more: Partial<KubectlOutput>) => ({
  output: {
    ...output,
    ...(more.warnedObjects?.length ? { warnedObjects: [...(output.warnedObjects ?? []), ...more.warnedObjects] } : {}),
    stdout: output.stdout + (more.stdout ?? ''),
    stderr: output.stderr + (more.stderr ?? ''),
    warnings: more.warnings?.length ? [...output.warnings, ...more.warnings] : output.warnings,
    failures: more.failures?.length ? [...output.failures, ...more.failures] : output.failures,
  },
})
type Printing = Parameters<typeof appendOutput>[0]

export const appendOutputLine = (context: Printing, line: string) => appendOutput(context, { stdout: `${line}\n` })

/** Prints an error and keeps its data for the result. */
export const appendFailure = (context: Printing, failure: KubectlFailure) =>
  appendOutput(context, { stderr: `${failure.message}\n`, failures: [failure] })

type WarningResponse = Pick<ApiResponse, 'warnings' | 'object'>

/** Pairs each warning of a response with its object. A list and an error have none. */
export function listWarnedObjects({ warnings = [], object }: WarningResponse): WarnedObject[] {
  if (object?.metadata?.name === undefined) return []
  return warnings.map((warning) => ({ warning, object: formatObjectId(object.kind, object.metadata) }))
}

/** Prints the warnings of a response. Like kubectl, it prints each only once. */
export function appendWarnings(context: Printing, response: WarningResponse) {
  const warnings = response.warnings?.filter((warning) => !context.output.warnings.includes(warning)) ?? []
  const stderr = warnings.map((warning) => `Warning: ${warning}\n`).join('')
  return appendOutput(context, { warnings, stderr, warnedObjects: listWarnedObjects(response) })
}

/** An error that kubectl itself finds. */
export const toCommandFailure = (message: string): KubectlFailure => ({
  reason: 'CommandFailed',
  message: `error: ${message}`,
})

export function toApiFailure({ status }: Pick<ApiResponse, 'status'>): KubectlFailure {
  const reason = status?.reason ?? ''
  const warning = status?.releaseHint === undefined ? '' : `Warning: ${status.releaseHint}\n`
  return { reason, message: warning + formatApiError(status), ...(status && { status }) }
}

/** Like `toApiFailure`, but names the object's file if it has one (`AddSourceToErr`). The Status stays the server's. */
export function toFileFailure(
  response: Pick<ApiResponse, 'status'>,
  action: 'creating' | 'replacing' | 'deleting',
  file: string | undefined,
): KubectlFailure {
  const { status } = response
  if (status === undefined || file === undefined) return toApiFailure(response)
  const message = `error when ${action} ${JSON.stringify(file)}: ${status.message}`
  return { ...toApiFailure({ status: { ...status, message } }), status }
}

/**
 * Formats an API error, such as `Error from server (NotFound): deployments.apps "web" not found` (`checkErr` and
 * `StandardErrorMessage` in kubectl/pkg/cmd/util).
 */
function formatApiError(status: Status | undefined): string {
  const { reason = '', message = '', details } = status ?? {}
  const causes = new Set(details?.causes?.map((cause) => `${cause.field ?? ''}: ${cause.message}`))
  const subject = details?.kind || details?.name ? `${details.kind ?? ''} "${details.name ?? ''}"` : 'request'
  if (reason === 'Invalid' && causes.size > 0) return formatMultilineError(`The ${subject} is invalid: `, causes)
  return reason === '' ? `Error from server: ${message}` : `Error from server (${reason}): ${message}`
}

/** Puts a single error on the prefix's line and several errors in a list below it (`util.MultilineError`). */
const formatMultilineError = (prefix: string, messages: ReadonlySet<string>): string =>
  messages.size === 1
    ? prefix + [...messages].join('')
    : [prefix, ...[...messages].map((message) => `* ${message}`)].join('\n')

const CONNECT_TIMEOUT_MESSAGES = { dial: 'dial tcp: i/o timeout', handshake: 'net/http: TLS handshake timeout' }

export function toConnectionFailure({ reason, timeout }: CallLostEvent | StreamEndedEvent): KubectlFailure {
  if (timeout !== undefined)
    return {
      reason: 'RequestTimeout',
      message: `Unable to connect to the server: ${CONNECT_TIMEOUT_MESSAGES[timeout]}`,
    }
  return reason === 'refused'
    ? {
        reason: 'ConnectionRefused',
        message: 'The connection to the server was refused - did you specify the right host or port?',
      }
    : { reason: 'ConnectionReset', message: 'Unable to connect to the server: EOF' }
}

/** Go's HTTP client timed out waiting for response headers. */
export const REQUEST_TIMEOUT_FAILURE: KubectlFailure = {
  reason: 'RequestTimeout',
  message: 'Unable to connect to the server: net/http: request canceled (Client.Timeout exceeded)',
}
