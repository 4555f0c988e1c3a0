/**
 * A stand-in for PostgreSQL: its wire protocol in front of `pg-mem`. It accepts any user, and its data is lost when the
 * container ends. See https://www.postgresql.org/docs/current/protocol-message-formats.html.
 */
import { createServer } from 'node:net'
import { newDb } from 'pg-mem'

const { Client } = newDb().adapters.createPg()
const database = new Client()

const SSL_REQUEST_CODE = 80_877_103
const TYPE_IDS = { boolean: 16, integer: 23, text: 25, json: 114, float: 701, timestamp: 1184 }

const int16 = (value) => Buffer.from(Int16Array.of(value).buffer).swap16()
const int32 = (value) => Buffer.from(Int32Array.of(value).buffer).swap32()
const string = (text) => Buffer.from(`${text}\0`)

function createMessage(type, ...parts) {
  const body = Buffer.concat(parts)
  return Buffer.concat([Buffer.from(type), int32(body.length + 4), body])
}
const READY = createMessage('Z', Buffer.from('I'))

/** The adapter of `pg-mem` returns values without their SQL types. */
function inferType(values) {
  const value = values.find((each) => each !== null)
  if (typeof value === 'number') return values.every((each) => Number.isInteger(each ?? 0)) ? 'integer' : 'float'
  if (value instanceof Date) return 'timestamp'
  return { boolean: 'boolean', object: 'json' }[typeof value] ?? 'text'
}

function encodeValue(value) {
  if (value === null || value === undefined) return int32(-1)
  const bytes = Buffer.from(formatValue(value))
  return Buffer.concat([int32(bytes.length), bytes])
}

function formatValue(value) {
  if (typeof value === 'boolean') return value ? 't' : 'f'
  if (value instanceof Date) return value.toISOString().replace('T', ' ').replace('Z', '+00')
  return typeof value === 'object' ? JSON.stringify(value) : String(value)
}

function describeColumn(name, rows) {
  const typeId = TYPE_IDS[inferType(rows.map((row) => row[name]))]
  return Buffer.concat([string(name), int32(0), int16(0), int32(typeId), int16(-1), int32(-1), int16(0)])
}

/** Returns the messages with the rows of a query, or with its error. */
async function runQuery(text, values) {
  try {
    // In `pg-mem`, a later ROLLBACK would silently keep the changes.
    if (/^\s*(?:begin|start transaction)\b/i.test(text)) throw new Error('this stand-in has no transactions')
    const { rows, rowCount, command } = await database.query(text, values)
    const names = Object.keys(rows[0] ?? {})
    return [
      createMessage('T', int16(names.length), ...names.map((name) => describeColumn(name, rows))),
      ...rows.map((row) => createMessage('D', int16(names.length), ...names.map((name) => encodeValue(row[name])))),
      createMessage('C', string(`${command === 'INSERT' ? 'INSERT 0' : command} ${rowCount}`)),
    ]
  } catch (error) {
    const fields = ['SERROR', `C${error.code ?? 'XX000'}`, `M${error.data?.error ?? error.message}`, '']
    return [createMessage('E', ...fields.map(string))]
  }
}

/** Reads a Bind message, whose parameters must be text. */
function parseBind(body) {
  const [portal, statement] = body.toString('latin1').split('\0')
  let offset = portal.length + statement.length + 2
  offset += 2 + 2 * body.readInt16BE(offset)
  const count = body.readInt16BE(offset)
  offset += 2
  const values = Array.from({ length: count }, () => {
    const length = body.readInt32BE(offset)
    offset += 4 + Math.max(0, length)
    return length < 0 ? null : body.toString('utf8', offset - length, offset)
  })
  return { statement, values }
}

/** Returns the handlers for the messages of one connection, by their type. */
function createSession() {
  const statements = new Map()
  let bound
  return {
    Q: async (body) => [...(await runQuery(body.toString().slice(0, -1))), READY],
    P(body) {
      const [name, text] = body.toString().split('\0')
      statements.set(name, text)
      return [createMessage('1')]
    },
    B(body) {
      bound = parseBind(body)
      return [createMessage('2')]
    },
    E: () => runQuery(statements.get(bound.statement), bound.values),
    S: () => [READY],
  }
}

createServer((socket) => {
  const session = createSession()
  let buffer = Buffer.alloc(0)
  let hasStarted = false
  let previous = Promise.resolve()
  socket.on('error', () => socket.destroy())
  socket.on('data', (data) => {
    buffer = Buffer.concat([buffer, data])
    for (;;) {
      // The first message has no type.
      const start = hasStarted ? 1 : 0
      if (buffer.length < start + 4 || buffer.length < start + buffer.readInt32BE(start)) return
      const type = buffer.toString('latin1', 0, start)
      const body = buffer.subarray(start + 4, start + buffer.readInt32BE(start))
      buffer = buffer.subarray(start + 4 + body.length)
      if (hasStarted)
        previous = previous.then(async () => {
          for (const message of (await session[type]?.(body)) ?? []) socket.write(message)
        })
      else {
        hasStarted = body.readInt32BE(0) !== SSL_REQUEST_CODE
        socket.write(hasStarted ? Buffer.concat([createMessage('R', int32(0)), READY]) : 'N')
      }
    }
  })
}).listen(5432)

process.on('SIGTERM', () => process.exit(0))
