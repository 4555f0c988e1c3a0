/** Tells a program's calls apart, so that a random search tries those that do its real work first. */
import { listPostgresCommands, listRedisCommands, type PreparedStatements } from './database-commands.ts'
import { type CallClass, OTHER_PROTOCOL_CALL, type ProgramCall } from './packet.ts'
import { HELLO_PREFIX } from './program.ts'
import type { DatabaseCommand } from './sql-statements.ts'

export type { CallClass }

export const HTTP_REQUEST_LINE = /^[A-Z]+ \S+ HTTP\/1\.[01]\r\n/

/** Whether the name of a call is a method and a request target (RFC 9112, section 3.2). No other name has these signs. */
export const isHttpCall = (call: string): boolean => /[/:*]/.test(call)

const ID_SEGMENT = /\/[^/]*\d[^/]*/g

/** Whether an HTTP method is meant only to read (RFC 9110, section 9.2.1). */
export const isSafeMethod = (method: string): boolean => ['GET', 'HEAD', 'OPTIONS'].includes(method)

/** @param call The method and the path. */
export function classifyHttpCall(server: string, call: string): CallClass {
  const isRead = isSafeMethod(call.split(' ')[0] as string)
  return { site: `${server} ${call.replace(ID_SEGMENT, '/*')}`, isRead, isAuxiliary: false }
}

const TLS_HANDSHAKE_PREFIX = '\x16\x03'
const HTTP2_PREFACE = 'PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n'
const HTTP2_FRAME_HEADER_BYTES = 9

/** Whether the bytes are only short frames of stream 0, such as SETTINGS and PING, which carry no request. */
function isHttp2Control(bytes: string): boolean {
  let rest = bytes.replace(HTTP2_PREFACE, '')
  while (/^\0\0.{3}\0{4}/s.test(rest)) rest = rest.slice(HTTP2_FRAME_HEADER_BYTES + rest.charCodeAt(2))
  return rest === ''
}

/** The first request can share a segment with the TLS hello. */
export const skipTlsHello = (bytes: string): string =>
  bytes.startsWith(HELLO_PREFIX) ? bytes.slice(bytes.indexOf('\n') + 1) : bytes

const MAX_NAMED_COMMANDS = 6

/** Each command is named once, so that pipelines of different lengths come from one site. */
function describeCommands(system: string, commands: readonly DatabaseCommand[]): ProgramCall {
  const names = [...new Set(commands.map(({ name }) => name))]
  if (names.length > MAX_NAMED_COMMANDS) names.splice(MAX_NAMED_COMMANDS, names.length, '...')
  const call = names.join(', ')
  const isAuxiliary = commands.every(({ access }) => access === 'auxiliary')
  const isRead = !isAuxiliary && commands.every(({ access }) => access !== 'write')
  return { system, call, callClass: { site: `${system} ${call}`, isRead, isAuxiliary } }
}

/** In an unknown protocol, only its rough size distinguishes a write. */
function describeUnknownWrite(system: string, bytes: string): ProgramCall {
  const isAuxiliary = bytes.startsWith(TLS_HANDSHAKE_PREFIX) || isHttp2Control(bytes)
  const site = `${system} ${isAuxiliary ? 'session' : bytes.length.toString(2).length}`
  return { system, call: OTHER_PROTOCOL_CALL, callClass: { site, isRead: false, isAuxiliary } }
}

export function describeHttpCall(system: string, method: string, path: string): ProgramCall {
  const call = `${method} ${path}`
  return { system, call, callClass: classifyHttpCall(system, call) }
}

/** Names the call that a client's write begins. Pass the returned `prepared` with the next write of the connection. */
export function describeWrite(
  system: string,
  bytes: string,
  known?: PreparedStatements,
): { readonly request: ProgramCall; readonly prepared?: PreparedStatements | undefined } {
  if (HTTP_REQUEST_LINE.test(bytes)) {
    const [method = '', path = ''] = bytes.split(/[ ?]/, 2)
    return { request: describeHttpCall(system, method, path) }
  }
  const content = skipTlsHello(bytes)
  const postgres = listPostgresCommands(content, known)
  const commands = [...postgres.commands, ...listRedisCommands(content)]
  const request = commands.length > 0 ? describeCommands(system, commands) : describeUnknownWrite(system, bytes)
  return { request, prepared: postgres.prepared }
}

/** Describes a call as its server sees it, whose own address is only a port. */
export function toServedCall({ system, call, callClass }: ProgramCall, port: number): ProgramCall {
  const address = `:${port}`
  return { system: address, call, callClass: { ...callClass, site: callClass.site.replace(system, address) } }
}
