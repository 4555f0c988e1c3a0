/**
 * A stand-in for the image `postgres`: PGlite, which is PostgreSQL compiled to WebAssembly, behind `pglite-socket`.
 * PGlite has only one session. This file lends it to one connection at a time, and reports whatever would tell that
 * from separate sessions. See https://www.postgresql.org/docs/current/protocol-message-formats.html.
 */
import { existsSync, mkdirSync, readdirSync, readFileSync } from 'node:fs'
import { createServer } from 'node:net'
import { PGlite, protocol } from '@electric-sql/pglite'
import { citext } from '@electric-sql/pglite/contrib/citext'
import { pg_trgm } from '@electric-sql/pglite/contrib/pg_trgm'
import { pgcrypto } from '@electric-sql/pglite/contrib/pgcrypto'
import { uuid_ossp } from '@electric-sql/pglite/contrib/uuid_ossp'
import { dataDir as readEmptyDatabase } from '@electric-sql/pglite-prepopulatedfs'
import { PGLiteSocketHandler } from '@electric-sql/pglite-socket'

// This program looks only for volumes and its own data, so a missing file needs no assumption about the image.
process.env.ORRERY_IMAGE_FILES = 'none'

const { PGDATA = '/var/lib/postgresql/data', PGPORT = 5432, SERIAL_TRANSACTIONS } = process.env
const { POSTGRES_USER = 'postgres', POSTGRES_DB = POSTGRES_USER, POSTGRES_PASSWORD } = process.env
const INIT_FOLDER = '/docker-entrypoint-initdb.d'
/** Where the images of Bitnami, Red Hat and Crunchy Data, and `postgres:18`, keep their data. */
const OTHER_DATA_FOLDERS = ['/bitnami', '/var/lib/pgsql', '/pgdata', '/var/lib/postgresql/18']
const MAX_CONNECTIONS = 100
const MAX_WAIT_SECONDS = 5

/** Statements that need other sessions, other databases, a clock that runs during a query, or a dialogue. */
const UNSUPPORTED_SQL = [
  /\bpg_(sleep\w*|backend_pid|terminate_backend|cancel_backend|stat_activity)\b/i,
  /\b(idle_in_transaction_session|idle_session|transaction)_timeout\b(?!\s*=\s*0)/i,
  /\b(create|drop|alter)\s+(database|system|subscription)\b/i,
  /\balter\s+(role|user)\b|\bsession[\s_]+authorization\b/i,
  /\b(discard|deallocate)\s+all\b/i,
  /\bfrom\s+stdin\b/i,
]

/** Errors that a real server might not give, by their code and the routine that raises them. */
const DOUBTFUL_ERRORS = {
  '0A000 parse_extension_control_file': 'An extension that postgres.mjs does not import',
  '55000 currval_oid': "currval after another connection's query",
  '55000 lastval': "lastval after another connection's query",
  '26000 exec_bind_message': "Reusing the unnamed statement after another connection's query",
}

/** Lists the state of the session that cannot be put aside for another connection. */
const SESSION_STATE = `
  SELECT 'an advisory lock' AS state FROM pg_locks WHERE locktype = 'advisory'
  UNION SELECT 'a LISTEN' FROM pg_listening_channels()
  UNION SELECT 'a temporary table' FROM pg_class WHERE relnamespace = pg_my_temp_schema()
  UNION SELECT 'a cursor' FROM pg_cursors WHERE is_holdable
  UNION SELECT 'a PREPARE' FROM pg_prepared_statements WHERE from_sql`

const reported = new Set()

function report(text, code = 'ORRERY_NOT_SIMULATED') {
  if (!reported.has(text)) process.emitWarning(text, { code })
  reported.add(text)
}

function createMessage(type, body) {
  const message = Buffer.from(`${type}\0\0\0\0${body}`, 'latin1')
  message.writeInt32BE(message.length - 1, 1)
  return message
}

async function openDatabase() {
  const options = { dataDir: PGDATA, extensions: { citext, pg_trgm, pgcrypto, uuid_ossp } }
  if (existsSync(`${PGDATA}/PG_VERSION`)) return PGlite.create({ ...options, database: POSTGRES_DB })
  for (const folder of OTHER_DATA_FOLDERS)
    if (existsSync(folder) && !`${PGDATA}/`.startsWith(`${folder}/`))
      report(`Keeping PostgreSQL's data in ${folder} without PGDATA`)
  mkdirSync(PGDATA, { recursive: true })
  // Loading an empty database and renaming it takes a fraction of the time of initdb.
  const created = await PGlite.create({ ...options, loadDataDir: await readEmptyDatabase() })
  await created.query('UPDATE pg_database SET datname = $1 WHERE datname = current_database()', [POSTGRES_DB])
  if (POSTGRES_USER !== 'postgres') await created.exec(`CREATE ROLE "${POSTGRES_USER}" SUPERUSER LOGIN`)
  for (const name of existsSync(INIT_FOLDER) ? readdirSync(INIT_FOLDER).sort() : []) {
    // The image runs each script in a new session of that user, and ignores files of other types.
    await created.exec(`RESET ALL; SET ROLE "${POSTGRES_USER}"`)
    if (name.endsWith('.sql')) await created.exec(readFileSync(`${INIT_FOLDER}/${name}`, 'utf8'))
    else if (/\.(sh|sql\.(gz|xz|zst))$/.test(name)) report(`PostgreSQL's initialization script ${name}`)
  }
  return created
}

const flags = process.argv.slice(2).filter((argument) => argument !== 'postgres')
// With these, the real program does one task and exits, as an init container expects.
const task = flags.find((flag) => /^(-[CV?]|--(version|help|single|boot|check|describe-config))$/.test(flag))
if (task !== undefined) {
  report(`postgres ${task}`)
  // The warning is emitted on the next tick.
  await new Promise((resolve) => setImmediate(resolve))
  process.exit(1)
}
if (flags.length > 0) report(`The stand-in for PostgreSQL ignores its arguments: ${flags.join(' ')}`, 'ORRERY_WARNING')
if (!POSTGRES_PASSWORD && process.env.POSTGRES_HOST_AUTH_METHOD !== 'trust')
  report('Without POSTGRES_PASSWORD, the stand-in accepts any password. PostgreSQL may not start.', 'ORRERY_WARNING')

const database = await openDatabase().catch((error) => {
  report(`Opening PostgreSQL's data in ${PGDATA} after "${error.message}"`)
  throw error
})
const greeting = Buffer.from(await database.execProtocolRaw(protocol.serialize.startup({ user: POSTGRES_USER })))

/** By the ID of their handler. Each has its `socket`, and the `settings` that it has made. */
const connections = new Map()
/** The connection whose state the session has. */
let owner
/** Whether the owner has sent a part of an extended query, but not yet its Sync. */
let isInQuery = false
/** `pg_settings` lists neither the role nor custom settings such as `app.tenant`. */
const unlistedSettings = new Set(['role'])

async function switchSession(connection) {
  if (owner !== undefined) {
    for (const { state } of (await database.query(SESSION_STATE)).rows)
      report(`A second connection to PostgreSQL while another has ${state}`)
    const { rows } = await database.query(
      `SELECT name, setting FROM pg_settings WHERE source = 'session' AND name NOT LIKE 'transaction%'
       UNION ALL SELECT name, current_setting(name, true) FROM unnest($1::text[]) AS name`,
      [[...unlistedSettings]],
    )
    owner.settings = rows.filter(({ setting }) => setting !== null).map(({ name, setting }) => [name, setting])
  }
  owner = connection
  await database.exec('RESET ROLE; RESET ALL')
  for (const setting of connection.settings) await database.query('SELECT set_config($1, $2, false)', setting)
  // Like any simple query, this also drops the unnamed statement.
  await database.exec('DISCARD SEQUENCES')
}

async function endSession() {
  if (isInQuery) await database.execProtocolRaw(protocol.serialize.query('ROLLBACK'))
  await database.execProtocolRaw(protocol.serialize.sync())
  await database.exec('ROLLBACK')
  await database.exec('CLOSE ALL; UNLISTEN *; DISCARD TEMP; SELECT pg_advisory_unlock_all()')
  const prepared = await database.query('SELECT quote_ident(name) AS name FROM pg_prepared_statements WHERE from_sql')
  for (const { name } of prepared.rows) await database.exec(`DEALLOCATE ${name}`)
  owner = undefined
  isInQuery = false
}

const waiting = []
let isRunning = false

/** Runs `work` when the session is free for `connection`. */
function runInTurn(connection, work) {
  return new Promise((resolve, reject) => {
    waiting.push({ connection, run: () => work().then(resolve, reject) })
    if (!isRunning) void runWaiting()
  })
}

async function runWaiting() {
  isRunning = true
  for (;;) {
    const isTaken = isInQuery || database.isInTransaction()
    const index = waiting.findIndex(({ connection }) => !isTaken || connection === owner)
    if (index < 0) break
    const [{ run, timer }] = waiting.splice(index, 1)
    clearTimeout(timer)
    await run()
  }
  isRunning = false
  for (const query of waiting) query.timer ??= setTimeout(reportLongWait, MAX_WAIT_SECONDS * 1000)
  if (waiting.length === 0 || !database.isInTransaction()) return
  if (SERIAL_TRANSACTIONS === '1')
    report('PostgreSQL ran transactions one at a time, which hides lost updates and deadlocks.', 'ORRERY_WARNING')
  else report("A query during another connection's transaction (SERIAL_TRANSACTIONS=1 lets PostgreSQL delay it)")
}

/**
 * The owner may be paused, cut off or dead, or may itself wait for that query. A real server would delay only the queries
 * that need its locks. So a client that survives the wait is correct, but one that does not may be correct too.
 */
function reportLongWait() {
  const text = `A query to PostgreSQL waits ${MAX_WAIT_SECONDS} s or more for another connection's transaction or open cursor`
  report(text, 'ORRERY_MAY_CAUSE_FAILURE')
}

function reject({ socket }, code, text) {
  socket.end(createMessage('E', `SFATAL\0C${code}\0M${text}\0\0`))
}

function refuse(connection, what) {
  report(`${what} in PostgreSQL`)
  reject(connection, '0A000', `${what} is not simulated`)
}

function handleStartup(connection, message) {
  const pairs = [...message.toString('utf8', 8).matchAll(/([^\0]+)\0([^\0]*)\0/g)].map((match) => match.slice(1))
  const { user, database: name = user, options = '', ...settings } = Object.fromEntries(pairs)
  for (const [, key, value] of options.matchAll(/(?:-c\s*|--)([\w.]+)=(\S*)/g)) settings[key] = value
  connection.settings = Object.entries({ ...settings, role: user })
  const unsupported = findUnsupported(Object.keys(settings).join(' '))
  if (connections.size > MAX_CONNECTIONS) reject(connection, '53300', 'sorry, too many clients already')
  else if (unsupported !== undefined) refuse(connection, unsupported)
  else if (user !== POSTGRES_USER) refuse(connection, `A user other than POSTGRES_USER (${user})`)
  else if (name !== POSTGRES_DB) refuse(connection, `A database other than POSTGRES_DB (${name})`)
  else connection.socket.write(POSTGRES_PASSWORD ? createMessage('R', '\0\0\0\x03') : greeting)
}

function findUnsupported(sql) {
  return UNSUPPORTED_SQL.map((pattern) => pattern.exec(sql)?.[0]).find(Boolean)
}

/** What precedes the name of a prepared statement in Parse, Bind, Describe and Close. Each connection has its own names. */
const BEFORE_STATEMENT_NAME = { P: /^(?!\0)/, B: /^[^\0]*\0(?!\0)/, D: /^S(?!\0)/, C: /^S(?!\0)/ }

async function execute(connection, type, body) {
  if (!connection.socket.writable) return
  if (connection !== owner) await switchSession(connection)
  if (type === 'Q' || type === 'P') {
    const unsupported = findUnsupported(body)
    if (unsupported !== undefined) return refuse(connection, unsupported)
  }
  // The name of a custom setting may also be a parameter of set_config.
  if (/\bset_config\b/i.test(body)) connection.usesSetConfig = true
  if (connection.usesSetConfig || /\bset\s+(session\s+)?"?\w+\./i.test(body))
    for (const [name] of body.matchAll(/[a-z_]\w*(\.[a-z_]\w*)+/gi)) unlistedSettings.add(name)

  const prefix = BEFORE_STATEMENT_NAME[type]
  const message = createMessage(type, prefix ? body.replace(prefix, (text) => `${text}${connection.id}:`) : body)
  isInQuery = type !== 'Q' && type !== 'S'
  const chunks = []
  await database.execProtocolRawStream(message, { onRawData: (data) => chunks.push(Buffer.from(data)) })
  const response = Buffer.concat(chunks)
  const [, code, routine] = /\0VERROR\0C(\w{5})\0.*?\0R(\w+)\0/s.exec(response.toString('latin1')) ?? []
  const doubt = DOUBTFUL_ERRORS[`${code} ${routine}`]
  if (doubt !== undefined) report(`${doubt} in PostgreSQL`)
  connection.socket.write(response)
}

/** Takes the place of the queue of `pglite-socket`, which shares the session silently. */
const queryQueue = {
  async enqueue(id, bytes) {
    const connection = connections.get(id)
    const message = Buffer.from(bytes)
    const type = message.toString('latin1', 0, 1)
    if (connection.settings === undefined) handleStartup(connection, message)
    else if (type === 'X') await queryQueue.clearTransactionIfNeeded(id).then(() => connection.socket.end())
    else if (type !== 'p') await runInTurn(connection, () => execute(connection, type, message.toString('latin1', 5)))
    else if (message.toString('utf8', 5) === `${POSTGRES_PASSWORD}\0`) connection.socket.write(greeting)
    else reject(connection, '28P01', `password authentication failed for user "${POSTGRES_USER}"`)
  },
  clearQueueForHandler() {},
  async clearTransactionIfNeeded(id) {
    const connection = connections.get(id)
    if (!connections.delete(id) || connection !== owner) return
    await runInTurn(connection, async () => connection === owner && endSession())
  },
}

createServer((socket) => {
  const handler = new PGLiteSocketHandler({ queryQueue, closeOnDetach: true })
  connections.set(handler.handlerId, { id: handler.handlerId, socket })
  handler.addEventListener('error', ({ detail }) => {
    if (detail !== socket.errored) report(`A query for which PGlite fails with "${detail.message}"`)
  })
  void handler.attach(socket)
}).listen(PGPORT, () => console.log('database system is ready to accept connections'))

for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => database.close().then(() => process.exit(0)))
