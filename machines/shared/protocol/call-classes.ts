/** Tells a program's calls apart, so that a random search tries those that do its real work first. */
import type { EventObject } from 'xstate'
import type { ExternalRequest } from './external-system.ts'
import { OTHER_PROTOCOL_CALL } from './packet.ts'
import type { Segment } from './segment.ts'

export interface CallClass {
  /** Equal for calls that probably come from the same place in the code. */
  readonly site: string
  readonly isRead: boolean
  /** Whether the call seems only to prepare for the real work, as a handshake or a leader election does. */
  readonly isAuxiliary: boolean
}

/** @param packet The packet in which `findOutgoingRequest` has found the call. */
export function classifyOutgoingCall({ system, call }: ExternalRequest, packet: EventObject): CallClass {
  if (call !== OTHER_PROTOCOL_CALL) return classifyHttpCall(system, call)
  return classifyWrite(system, String(Reflect.get((packet as Segment).payload.message, 'bytes')))
}

const ID_SEGMENT = /\/[^/]*\d[^/]*/g

/** Whether an HTTP method is meant only to read (RFC 9110, section 9.2.1). */
export const isSafeMethod = (method: string): boolean => ['GET', 'HEAD', 'OPTIONS'].includes(method)

/** @param call The method and the path. */
export function classifyHttpCall(server: string, call: string): CallClass {
  const isRead = isSafeMethod(call.split(' ')[0] as string)
  return { site: `${server} ${call.replace(ID_SEGMENT, '/*')}`, isRead, isAuxiliary: false }
}

const REDIS_COMMAND = /^\*\d+\r\n\$\d+\r\n(\w+)/
/** The messages Query and Parse. */
const POSTGRES_STATEMENT = /^(?:Q\0.{3}|P\0.{3}[^\0]*\0)\s*(\w+)/s
const READ_COMMANDS = new Set(['EXISTS', 'GET', 'HGET', 'HGETALL', 'LRANGE', 'MGET', 'SELECT', 'SMEMBERS'])
const AUXILIARY_COMMANDS = new Set(['AUTH', 'BEGIN', 'CLIENT', 'CREATE', 'HELLO', 'INFO', 'PING', 'QUIT'])

/** The messages StartupMessage, PasswordMessage and Terminate. */
const POSTGRES_SESSION_MESSAGE = /^(?:\0.{7}user\0|[pX]\0\0)/s
const TLS_HANDSHAKE_PREFIX = '\x16\x03'
const HTTP2_PREFACE = 'PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n'
const HTTP2_FRAME_HEADER_BYTES = 9

/** Whether the bytes are only short frames of stream 0, such as SETTINGS and PING, which carry no request. */
function isHttp2Control(bytes: string): boolean {
  let rest = bytes.replace(HTTP2_PREFACE, '')
  while (/^\0\0.{3}\0{4}/s.test(rest)) rest = rest.slice(HTTP2_FRAME_HEADER_BYTES + rest.charCodeAt(2))
  return rest === ''
}

/** Classifies a write in a protocol other than HTTP/1. In an unknown protocol, only its rough size distinguishes it. */
export function classifyWrite(server: string, bytes: string): CallClass {
  const command = (REDIS_COMMAND.exec(bytes) ?? POSTGRES_STATEMENT.exec(bytes))?.[1]?.toUpperCase()
  if (command !== undefined)
    return {
      site: `${server} ${command}`,
      isRead: READ_COMMANDS.has(command),
      isAuxiliary: AUXILIARY_COMMANDS.has(command),
    }
  const isAuxiliary =
    bytes.startsWith(TLS_HANDSHAKE_PREFIX) || POSTGRES_SESSION_MESSAGE.test(bytes) || isHttp2Control(bytes)
  const name = isAuxiliary ? 'session' : bytes.length.toString(2).length
  return { site: `${server} ${name}`, isRead: false, isAuxiliary }
}
