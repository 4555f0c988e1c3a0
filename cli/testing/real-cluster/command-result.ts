/** Recovers the data of kubectl's errors (`checkErr` in kubectl/pkg/cmd/util), and of Helm's, from their text. */

import type { Status, StatusDetails } from '#protocol/api'
import type { KubectlFailure } from '#protocol/kubectl'
import { type KubectlResult, toResult } from '#runtime/cluster/commands/kubectl-result'
import type { ProcessOutput } from './protocol.ts'

const CODES: Readonly<Record<string, number>> = {
  BadRequest: 400,
  Unauthorized: 401,
  Forbidden: 403,
  NotFound: 404,
  MethodNotAllowed: 405,
  AlreadyExists: 409,
  Conflict: 409,
  Expired: 410,
  RequestEntityTooLarge: 413,
  UnsupportedMediaType: 415,
  Invalid: 422,
  TooManyRequests: 429,
  ServiceUnavailable: 503,
  Timeout: 504,
}
/** Some verbs, such as `create configmap`, print the server's message without its reason. */
const REASON_PATTERNS = {
  Forbidden: / is forbidden: /,
  Invalid: /(?:"|^The request) is invalid\b/,
  AlreadyExists: /" already exists$/,
  NotFound: /(?::|to scale) [a-z][\w.-]*s(?:\.[\w.-]+)? "[^"]+" not found(?: in namespace "[^"]+")?$/,
  InternalError: /Internal error occurred: /,
  Conflict: /Operation cannot be fulfilled on |Apply failed with \d+ conflict/,
}
const CAUSE_REASONS: Readonly<Record<string, string>> = {
  'Invalid value': 'FieldValueInvalid',
  'Required value': 'FieldValueRequired',
  'Unsupported value': 'FieldValueNotSupported',
  'Duplicate value': 'FieldValueDuplicate',
  'Not found': 'FieldValueNotFound',
  'Too long': 'FieldValueTooLong',
  'Too many': 'FieldValueTooMany',
  Forbidden: 'FieldValueForbidden',
}
const CAUSE_START = `(\\S+): (${Object.keys(CAUSE_REASONS).join('|')})`
const CAUSE = new RegExp(`${CAUSE_START}(.*?)(?=(?:, |\\n\\* )${CAUSE_START}|$)`, 'gs')
const ERROR_START =
  /^(?=Error from server|error: |The .* is invalid|The connection to |Unable to connect |timed out waiting)/m
const CONTAINER_EXIT = /command terminated with exit code \d+(?=\n?$)|pod \S+ terminated \(\w*\)/
const CONTAINER_DOWN =
  /container not found|is waiting to start|does not have a host assigned|in a completed pod|pod does not exist|container is not created or running|CONTAINER_EXITED|in a (?:stopped|deleted) state|no running task found|container .* is (?:terminated|not available)/
const WAIT_TIMEOUT = /timed out waiting for the condition|context deadline exceeded|would exceed context deadline/
/** Helm names the event of a hook only for `install` and `upgrade`. */
const HELM_HOOK_ERROR = /failed (?:pre|post)-install|(?:pre|post)-upgrade hooks failed/
/** Helm logs a warning of the server through klog. Newer versions quote it. */
const HELM_WARNING = /^.* warnings\.go:\d+\] (?:"Warning: (.*)"|(.*))$/gm
const WARNING = /(?<=^Warning: ).*/gm
const TRANSPORT_ERROR =
  /Unable to connect to the server|The connection to the server|You must be logged in|provide credentials|^error: (?:unexpected )?EOF$|dial tcp|(?:read|write) tcp|http2: |unexpected EOF\b.*https:|https:.*\bEOF|error reading from error stream|websocket: close|TLS handshake|when reading response body/
const SERVER_OUTAGE =
  /etcdserver: |error dialing backend|:10250\/|failed calling webhook|unable to handle the request|unable to return a response in the time|request did not complete within|too many requests|apiserver is shutting down|Metrics API not available/i

/** Whether the server's message says that the cluster, and not the request, is at fault. */
export const isServerOutage = (message: string): boolean => SERVER_OUTAGE.test(message)

/**
 * Returns the error that leaves the outcome of a command unknown, if there is one.
 *
 * @param hadOutage Whether our own connection has failed meanwhile. Only a rejection by the server or the exit code of
 *   a container is then a result, whatever kubectl's words. Those matter when only kubectl's connection has failed.
 */
export const findOutage = ({ failures = [] }: KubectlResult, hadOutage = false): KubectlFailure | undefined =>
  failures.find(({ reason, status, message }) => {
    if (isServerOutage(status?.message ?? message)) return true
    if (status !== undefined) return hadOutage && status.code >= 500
    return reason !== 'NonZeroExitCode' && (hadOutage || TRANSPORT_ERROR.test(message))
  })

/** Returns a flag that the simulator has accepted, and that the installed version of kubectl lacks. */
export const findUnknownFlag = ({ failures }: KubectlResult): string | undefined =>
  failures?.[0]?.message.match(/^error: unknown flag: (\S+)/)?.[1]

export function parseResult(verb: string, output: ProcessOutput): KubectlResult {
  // What a container prints is not from the server.
  const ownText = verb === 'exec' ? '' : output.stderr
  const warnings = ownText.match(WARNING) ?? []
  return toResult({ ...output, warnings, failures: parseFailures(verb, output.stderr) })
}

/** Rewrites the server's warnings in Helm's log as kubectl and the simulator print them. */
export const normalizeHelmWarnings = (stderr: string): string =>
  stderr.replace(
    HELM_WARNING,
    (_, quoted?: string, plain?: string) => `Warning: ${plain ?? quoted?.replaceAll('\\"', '"')}`,
  )

export function parseHelmResult(verb: string, output: ProcessOutput): KubectlResult {
  const { stderr } = output
  const warnings = stderr.match(WARNING) ?? []
  // What Helm has logged before its error, such as a watch that it has restarted, is not the cause.
  const message = stderr.slice(Math.max(0, stderr.search(/^Error: /m))).trim()
  const isHookError = HELM_HOOK_ERROR.test(message) || (verb === 'test' && !message.includes('release: not found'))
  let failure = parseFailure(verb, message)
  if (failure.status === undefined && isHookError)
    failure = { message, reason: failure.reason === 'WaitTimeout' ? 'HookTimeout' : 'HookFailed' }
  return toResult({ ...output, warnings, failures: [failure] })
}

function parseFailures(verb: string, stderr: string): KubectlFailure[] {
  const exit = ['exec', 'run'].includes(verb) && CONTAINER_EXIT.exec(stderr)
  if (exit) return [{ reason: 'NonZeroExitCode', message: exit[0] }]
  const text = stderr.replace(/^Warning: .*\n/gm, '')
  const errors = text.split(ERROR_START).filter((part) => ERROR_START.test(part))
  if (errors.length === 0) errors.push(text)
  return errors.map((error) => parseFailure(verb, error.trim()))
}

function parseFailure(verb: string, message: string): KubectlFailure {
  const needsPod = verb === 'exec' || verb === 'logs'
  const status = parseStatus(message)
  if (needsPod && CONTAINER_DOWN.test(message)) {
    const known = status ?? createStatus('InternalError', message)
    return { reason: known.reason, message, status: { ...known, isContainerDown: true } }
  }
  if (status !== undefined) {
    const isPodMissing = needsPod && status.reason === 'NotFound'
    return { reason: status.reason, message, status, ...(isPodMissing && { isPodMissing }) }
  }
  if (!WAIT_TIMEOUT.test(message)) return { reason: 'CommandFailed', message }
  if (needsPod) return { reason: 'CommandFailed', message, isPodMissing: true }
  return { reason: 'WaitTimeout', message }
}

function parseStatus(text: string): Status | undefined {
  const prefix = /^(?:error: e|E)rror from server(?: \((\w+)\))?: /.exec(text)
  const reason = prefix?.[1] ?? Object.entries(REASON_PATTERNS).find(([, pattern]) => pattern.test(text))?.[0]
  if (prefix === null && reason === undefined) return undefined
  const message = text
    .slice(prefix?.[0].length)
    .replace(/^error: (?:failed to [^:]*: |no objects passed to scale )?|^The (?=\S+ ")/, '')
    .replace(/^.*error when \w+ "[^"]*": /s, '')
  return createStatus(reason ?? '', message)
}

function createStatus(reason: string, message: string): Status {
  const details = parseDetails(message)
  const code = CODES[reason] ?? 500
  return { kind: 'Status', apiVersion: 'v1', status: 'Failure', reason, code, message, ...(details && { details }) }
}

function parseDetails(message: string): StatusDetails | undefined {
  const [, kind, group, name] = /^(\w+)(?:\.(\S+))? "([^"]*)" /.exec(message) ?? []
  if (kind === undefined || name === undefined) return undefined
  const list = / is invalid: (.*)/s.exec(message)?.[1]?.replace(/^\[(.*)\]$/s, '$1') ?? ''
  const causes = [...list.matchAll(CAUSE)].map(([, field = '', type = '', rest]) => ({
    reason: CAUSE_REASONS[type] as string,
    message: type + rest,
    field,
  }))
  return { name, kind, ...(group && { group }), ...(causes.length > 0 && { causes }) }
}
