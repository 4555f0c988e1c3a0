/**
 * What the network clients share. A client blocks on a request and is then invoked again with the results so far, so it
 * must not print an earlier result again.
 */
import { readResolverConfig } from '../../network/resolver.ts'
import type { NetworkRequest, RequestFailure, RequestResult } from '../../network/types.ts'
import { UnsupportedScriptError } from '../limits.ts'
import { isSinkFull, type ProcessBlockReason, recordShellSimulationGap } from '../process.ts'
import { isShellOutputCaptured } from '../unknown.ts'
import { assumeBusyBox, type ShellCommandInvocation } from './command.ts'
import { failArgument, failInBusyBox } from './tool.ts'
import { isOutputRead, printText, writeStderr } from './tool-io.ts'
import { handleFailedWrite } from './write-errors.ts'

/** The cost of a request in interpreter steps. It limits a loop without `sleep` to about 50 requests per second. */
const REQUEST_STEPS = 200
/** The default of wget, used for every client without a timeout. */
const DEFAULT_TIMEOUT_MS = 900_000

export function awaitRequest(
  { run, process, argv, results = [] }: ShellCommandInvocation,
  fields: Pick<NetworkRequest, 'host'> & Partial<NetworkRequest>,
  limitMs = DEFAULT_TIMEOUT_MS,
): ProcessBlockReason {
  run.steps += REQUEST_STEPS
  const timeoutMs = process.deadline === undefined ? limitMs : Math.min(limitMs, process.deadline.at - run.now + 1)
  const request = { port: 0, resolver: readResolverConfig(run.files), timeoutMs, ...fields }
  return { on: 'network', id: ++run.requestCount, argv, results, request }
}

export const isPortNumber = (text: string): boolean => /^\d+$/.test(text) && Number(text) <= 65_535

/** Converts curl's number of seconds to milliseconds. Zero means no limit. */
export function parseTimeLimit(invocation: ShellCommandInvocation, seconds: string | undefined): number | undefined {
  if (seconds === undefined) return undefined
  if (!/^\d{0,9}\.?\d+$/.test(seconds)) failArgument(invocation, `invalid number '${seconds}'`)
  return Number(seconds) * 1_000 || undefined
}

/** As `parseTimeLimit`, for the clients of BusyBox. Only other implementations take a fraction or a unit. */
export function parseWholeTimeLimit(
  invocation: ShellCommandInvocation,
  seconds: string | undefined,
): number | undefined {
  if (seconds === undefined || /^\d+$/.test(seconds)) return parseTimeLimit(invocation, seconds)
  if (/^[\d.]+[a-z]*$/.test(seconds)) failInBusyBox(invocation, `invalid number '${seconds}'`)
  assumeBusyBox(invocation, 'exits with 1 for an invalid number')
  failArgument(invocation, `invalid number '${seconds}'`)
}

/** @throws {UnsupportedScriptError} When the script reads a response whose content is unknown. */
export function printResponseBody(invocation: ShellCommandInvocation, result: RequestResult): void {
  const { process, argv } = invocation
  if (result.body !== undefined) printText(invocation, result.body)
  else if (isShellOutputCaptured(process)) throw new UnsupportedScriptError(`response to ${argv[0]}`, 'unknown-program')
  else if (isOutputRead(process)) reportUnknownBody(invocation, result)
}

/** Without the notice, a missing body would look like an empty one. */
export function reportUnknownBody(
  invocation: ShellCommandInvocation,
  result: RequestResult,
  sink = invocation.process.out,
): void {
  const [name = ''] = invocation.argv
  if (isSinkFull(invocation.run, sink)) handleFailedWrite(invocation.run, invocation.process, name)
  const feature = result.hasBinaryBody ? 'binary-response' : 'unknown-response'
  recordShellSimulationGap(invocation.run, feature, `the body that ${name} reads`)
  writeStderr(invocation, `${name}: the server responded, but the body is not simulated\n`)
}

const SOCKET_ERRORS: Partial<Record<RequestFailure['error'], string>> = {
  refused: 'Connection refused',
  unreachable: 'No route to host',
  timeout: 'Connection timed out',
}
export const formatSocketError = ({ error }: RequestFailure): string =>
  SOCKET_ERRORS[error] ?? 'Connection reset by peer'
