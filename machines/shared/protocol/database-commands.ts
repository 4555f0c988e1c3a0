/** Finds the commands in what a client writes to Redis or PostgreSQL. Values are skipped by their lengths. */
import { SortedMap } from '#actor-model/base/sorted-map'
import { type DatabaseCommand, describeSql } from './sql-statements.ts'

const REDIS_READS =
  /^(H?M?GET|HGETALL|H?EXISTS|H?KEYS|HVALS|[HSZ]?SCAN|([HLX]|STR)LEN|[SZ]CARD|P?TTL|TYPE|DBSIZE|LINDEX|SMEMBERS|SM?ISMEMBER|[LXZ](REV)?RANGE(BY\w+)?|ZM?SCORE|Z(LEX)?COUNT|Z(REV)?RANK|XREAD)$/
const REDIS_AUXILIARIES = /^(AUTH|CLIENT|COMMAND|DISCARD|HELLO|INFO|MULTI|PING|QUIT|SCRIPT|SELECT|(UN)?WATCH)$/

function describeRedisCommand(name: string): DatabaseCommand {
  if (REDIS_AUXILIARIES.test(name)) return { name, access: 'auxiliary' }
  return { name, access: REDIS_READS.test(name) ? 'read' : 'write' }
}

/** A command is an array of bulk strings. See https://redis.io/docs/latest/develop/reference/protocol-spec/. */
export function listRedisCommands(bytes: string): DatabaseCommand[] {
  const commands: DatabaseCommand[] = []
  const header = /(\*\d+\r\n)?\$(\d+)\r\n/y
  for (let match = header.exec(bytes); match !== null; match = header.exec(bytes)) {
    const end = header.lastIndex + Number(match[2])
    const word = bytes.slice(header.lastIndex, end)
    const isName = match[1] !== undefined && /^[\w.]+$/.test(word)
    if (isName) commands.push(describeRedisCommand(word.toUpperCase()))
    header.lastIndex = end + '\r\n'.length
  }
  return commands
}

/** The prepared statements of a connection to PostgreSQL, by name. A client sends the text of each only once. */
export type PreparedStatements = SortedMap<readonly DatabaseCommand[]>

type MessageTable = readonly (readonly [start: RegExp, command: DatabaseCommand])[]

const FIRST_POSTGRES_MESSAGES: MessageTable = [
  [/^\0\0..\0\x03\0.\w+\0/s, { name: 'StartupMessage', access: 'auxiliary' }],
  [/^\0\0\0\x08\x04\xd2\x16\x2f/, { name: 'SSLRequest', access: 'auxiliary' }],
]

/** The messages that run no new statement. They name a write only if nothing else does. */
const OTHER_POSTGRES_MESSAGES: MessageTable = [
  ...FIRST_POSTGRES_MESSAGES,
  [/^p\0\0/, { name: 'PasswordMessage', access: 'auxiliary' }],
  [/^X\0\0\0\x04/, { name: 'Terminate', access: 'auxiliary' }],
  [/^S\0\0\0\x04/, { name: 'Sync', access: 'auxiliary' }],
  [/^P\0\0/, { name: 'Parse', access: 'auxiliary' }],
  [/^E\0\0\0/, { name: 'Execute', access: 'write' }],
]

/** See https://www.postgresql.org/docs/current/protocol-message-formats.html. */
function* splitPostgresMessages(bytes: string): Generator<{ type: string; strings: string[] }> {
  const header = /([BCDEHPQS])\0(...)/sy
  for (let match = header.exec(bytes); match !== null; match = header.exec(bytes)) {
    const [, type = '', digits = ''] = match
    const length = digits.split('').reduce((sum, digit) => sum * 256 + digit.charCodeAt(0), 0)
    const end = match.index + 1 + length
    yield { type, strings: bytes.slice(header.lastIndex, end).split('\0', 2) }
    header.lastIndex = end
  }
}

/**
 * Lists the statements that the messages Query and Bind run, and remembers those that Parse prepares.
 *
 * @param known Undefined until the connection has shown that it leads to PostgreSQL.
 */
export function listPostgresCommands(bytes: string, known: PreparedStatements | undefined) {
  const commands: DatabaseCommand[] = []
  // The messages of MySQL and MongoDB begin with a length, which can look like one of PostgreSQL's types.
  const isPostgres = known !== undefined || FIRST_POSTGRES_MESSAGES.some(([start]) => start.test(bytes))
  if (!isPostgres) return { commands, prepared: undefined }
  let prepared: PreparedStatements = known ?? SortedMap.of()
  for (const { type, strings } of splitPostgresMessages(bytes)) {
    const [first = '', second = ''] = strings
    if (type === 'Q') for (const command of describeSql(first)) commands.push(command)
    if (type === 'B') commands.push(...(prepared.get(second) ?? []))
    if (type === 'P') prepared = prepared.set(first, describeSql(second))
  }
  if (commands.length > 0) return { commands, prepared }
  const others = OTHER_POSTGRES_MESSAGES.filter(([start]) => start.test(bytes))
  return { commands: others.map(([, command]) => command), prepared }
}
