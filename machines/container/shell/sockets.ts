/**
 * Bash's redirections to `/dev/tcp/HOST/PORT`. A command connects while its words are expanded, and is expanded again
 * when the result has arrived, as after a `$(…)`. Only the connection is simulated, and no data passes through it.
 */
import type { RequestResult } from '../network/types.ts'
import { awaitRequest, formatSocketError, isPortNumber } from './commands/network.ts'
import { requireKnownArguments } from './commands/tool.ts'
import { isUnknownShell } from './dialect.ts'
import { UnsupportedScriptError } from './limits.ts'
import type { ProcessBlockReason, ShellProcess, ShellRunContext } from './process.ts'

export const SOCKET_PATH = /^\/dev\/(tcp|udp)\/([^/]*)\/(.*)$/

/** Interrupts the expansion of a command until its connection has opened or failed. */
export class PendingConnection extends Error {
  override name = 'PendingConnection'
  readonly wait: ProcessBlockReason

  constructor(wait: ProcessBlockReason) {
    super('a redirection waits for its connection')
    this.wait = wait
  }
}

/** `failures` has the lines of Bash's error message, and is empty if the connection is open. */
export interface SocketConnection {
  readonly failures: readonly string[]
}

/**
 * Returns the connection of a redirection, or undefined if the shell takes `target` for the name of a file.
 *
 * @param results The results that the command has got so far. The first is removed, because it belongs to `target`.
 * @throws {PendingConnection} When the result has yet to arrive.
 */
export function connectSocket(
  run: ShellRunContext,
  process: ShellProcess,
  target: string,
  results: RequestResult[],
): SocketConnection | undefined {
  const [, protocol, host = '', port = ''] = SOCKET_PATH.exec(target) ?? []
  if (protocol === undefined) return undefined
  // The real `sh` may be Bash.
  if (isUnknownShell(run, process.dialect)) throw new UnsupportedScriptError(target, 'network-client')
  if (process.dialect !== 'bash') return undefined
  const mayBeServiceName = /^[a-z][a-z\d-]*$/.test(port)
  if (protocol === 'udp' || mayBeServiceName) throw new UnsupportedScriptError(target, 'network-client')
  const invocation = { run, process, argv: [target] }
  if (host === '' || !isPortNumber(port)) {
    requireKnownArguments(invocation)
    return { failures: [`${target}: Invalid argument`] }
  }
  const result = results.shift()
  if (result === undefined)
    throw new PendingConnection(awaitRequest(invocation, { host, port: Number(port), payload: { kind: 'connect' } }))
  if (result.ip === '') return { failures: [`${host}: Name or service not known`, `${target}: Invalid argument`] }
  if (result.failure === undefined) return { failures: [] }
  const reason = formatSocketError(result.failure)
  return { failures: [`connect: ${reason}`, `${target}: ${reason}`] }
}
