/**
 * A stand-in for the image `redis`, with RESP2 and RESP3. It has the commands of redis-commands.mjs, MULTI and Lua
 * scripts, and reports everything else as not simulated. It saves its data when the real server would.
 */
import { createHash } from 'node:crypto'
import { appendFileSync, existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:net'
import { parseArgs } from 'node:util'
import { COMMANDS, changedKeys, entries, NotSimulatedError, OK, ReplyError, variadic } from './redis-commands.mjs'

// This program looks only for volumes and its own data, so a missing file needs no assumption about the image.
process.env.ORRERY_IMAGE_FILES = 'none'

const reportNotSimulated = (text) => process.emitWarning(text, { code: 'ORRERY_NOT_SIMULATED' })

function readConfiguration() {
  // Redis saves in its working directory. Without a `workingDir`, that is /data in the image, and /app for a program.
  const defaultDir = process.cwd() === '/app' ? '/data' : process.cwd()
  const values = { port: '6379', dir: defaultDir, appendonly: 'no', save: '3600 1 300 100 60 10000', requirepass: '' }
  const harmless = ['loglevel', 'appendfsync', 'protected-mode']
  let name
  for (const token of parseArgs({ strict: false, tokens: true }).tokens) {
    if (token.kind === 'option') {
      name = token.name
      if (!(name in values || harmless.includes(name))) reportNotSimulated(`The option --${name} of Redis`)
      values[name] = ''
    } else if (name !== undefined) values[name] = `${values[name]} ${token.value}`.trim()
    else if (token.value !== 'redis-server') reportNotSimulated(`The configuration file ${token.value} of Redis`)
  }
  return values
}

const { port, dir, appendonly, save, requirepass } = readConfiguration()
// The images of Bitnami and Red Hat keep their data in these folders.
for (const folder of ['/bitnami', '/var/lib/redis/data'])
  if (existsSync(folder) && !`${dir}/`.startsWith(`${folder}/`))
    reportNotSimulated(`Keeping Redis's data in ${folder} without --dir`)

// Persistence. The file has a line of JSON for each version of a key.

const DATA_FILE = `${dir}/${appendonly === 'yes' ? 'appendonly' : 'dump'}.jsonl`
const savePoints = [...save.matchAll(/(\d+) (\d+)/g)]
let savedAtMs = Date.now()
let unsavedChanges = 0
let saveTimer

/** JSON has neither maps nor infinite scores. */
function encodeValue(_, value) {
  if (value === Infinity || value === -Infinity) return { score: String(value) }
  return value instanceof Map ? { map: [...value] } : value
}

function decodeValue(_, value) {
  if (value?.score) return Number(value.score)
  return Array.isArray(value?.map) ? new Map(value.map) : value
}

function writeKeys(write, keys) {
  try {
    mkdirSync(dir, { recursive: true })
    write(DATA_FILE, Array.from(keys, (key) => `${JSON.stringify([key, entries.get(key)], encodeValue)}\n`).join(''))
  } catch (error) {
    reportNotSimulated(`A Redis that loses its data because it cannot write to ${dir} (${error.code})`)
  }
}

function saveSnapshot() {
  writeKeys(writeFileSync, entries.keys())
  savedAtMs = Date.now()
  unsavedChanges = 0
}

function saveChanges() {
  if (changedKeys.size === 0) return
  if (appendonly === 'yes') writeKeys(appendFileSync, changedKeys)
  unsavedChanges += changedKeys.size
  changedKeys.clear()
  const delays = savePoints.filter(([, , changes]) => unsavedChanges >= changes).map(([, seconds]) => seconds * 1000)
  clearTimeout(saveTimer)
  if (delays.length > 0) saveTimer = setTimeout(saveSnapshot, Math.max(0, savedAtMs + Math.min(...delays) - Date.now()))
}

for (const line of existsSync(DATA_FILE) ? readFileSync(DATA_FILE, 'utf8').split('\n').slice(0, -1) : []) {
  const [key, entry] = JSON.parse(line, decodeValue)
  if (entry === null) entries.delete(key)
  else entries.set(key, entry)
}

// Scripts. Values enter Lua as its source code, and leave it as JSON, so that every byte stays as it is.

const LUA_PRELUDE = String.raw`
  local function encode(value)
    if type(value) == 'string' then
      return '"' .. value:gsub('%W', function(byte) return ('\\u%04x'):format(byte:byte()) end) .. '"'
    end
    if type(value) == 'number' then return ('%.0f'):format((math.modf(value))) end
    if type(value) ~= 'table' then return value and '1' or 'null' end
    if value.err then return '{"err":' .. encode(value.err) .. '}' end
    if value.ok then return '{"ok":' .. encode(value.ok) .. '}' end
    local items = {}
    for i, item in ipairs(value) do items[i] = encode(item) end
    return '[' .. table.concat(items, ',') .. ']'
  end
  local function refuse(name) reportMissing(name) error(name .. ' is not simulated') end
  local redis = setmetatable({}, { __index = function(_, name) refuse('redis.' .. name) end })
  function redis.error_reply(text) return { err = text } end
  function redis.status_reply(text) return { ok = text } end
  function redis.pcall(...)
    local words = { ... }
    for i = 1, select('#', ...) do
      if type(words[i]) == 'number' then words[i] = ('%.17g'):format(words[i]) end
      if type(words[i]) ~= 'string' then return { err = 'ERR command arguments must be strings or integers' } end
    end
    return loadstring('return ' .. runCommand(encode(words)))()
  end
  function redis.call(...)
    local reply = redis.pcall(...)
    if type(reply) == 'table' and reply.err then error(reply) end
    return reply
  end
  function runScript(source, keys, arguments)
    local globals = { redis = redis, KEYS = keys, ARGV = arguments }
    for name in ('assert error ipairs math next pairs select string table tonumber tostring type unpack'):gmatch('%S+') do
      globals[name] = _G[name]
    end
    setmetatable(globals, {
      __index = function(_, name) refuse(name) end,
      __newindex = function() error('Attempt to modify a readonly table') end,
    })
    local isDone, result = pcall(function() return setfenv(assert(loadstring(source)), globals)() end)
    if not isDone and type(result) ~= 'table' then result = { err = 'ERR ' .. tostring(result) } end
    return encode(result)
  end`

const scripts = new Map()
let lua

function toLua(value) {
  if (typeof value === 'string')
    return `"${value.replaceAll(/\W/g, (byte) => `\\${String(byte.charCodeAt(0)).padStart(3, '0')}`)}"`
  if (Array.isArray(value)) return `{${value.map(toLua).join(',')}}`
  if (value?.ok) return `{ok=${toLua(value.ok)}}`
  if (value?.err) return `{err=${toLua(value.err)}}`
  return String(value ?? false)
}

/** Redis has Lua 5.1, whose numbers differ from those of later versions. */
async function loadLua() {
  const { Lua } = await import('wasmoon-lua5.1')
  lua = await Lua.create()
  lua.ctx.runCommand = (json) => toLua(execute(JSON.parse(json), COMMANDS))
  lua.ctx.reportMissing = (name) => reportNotSimulated(`${name} in a script of Redis`)
  lua.doStringSync(LUA_PRELUDE)
}

function addScript(source) {
  const hash = createHash('sha1').update(source, 'latin1').digest('hex')
  scripts.set(hash, source)
  return hash
}

function runScript(hash, keyCount, ...words) {
  const source = scripts.get(hash.toLowerCase())
  if (source === undefined) throw new ReplyError('NOSCRIPT No matching script. Please use EVAL.')
  if (!/^\d+$/.test(keyCount) || keyCount > words.length) throw new ReplyError('ERR invalid number of keys')
  const parameters = [source, words.slice(0, keyCount), words.slice(keyCount)]
  return JSON.parse(lua.doStringSync(`return runScript(${parameters.map(toLua).join(',')})`))
}

// Connections

function requireOneOf(word, ...allowed) {
  if (!allowed.includes(word.toUpperCase())) throw new NotSimulatedError(word.toUpperCase())
  return OK
}

const VERSION = '7.0.0'

const SERVER_COMMANDS = {
  ...COMMANDS,
  eval: variadic((source, keyCount, ...words) => runScript(addScript(source), keyCount, ...words)),
  evalsha: variadic(runScript),
  script: variadic((action, source = '') => requireOneOf(action, 'LOAD') && addScript(source)),
  select: (index) => requireOneOf(index, '0'),
  client: variadic((action) => requireOneOf(action, 'SETNAME', 'SETINFO')),
  info: () => `redis_version:${VERSION}\r\nloading:0\r\nrole:master\r\n`,
}

/** Returns the error for a command that cannot even be queued. */
function validate([name, ...args], commands) {
  const run = Object.hasOwn(commands, name.toLowerCase()) && commands[name.toLowerCase()]
  if (!run) return refuse(name.toUpperCase())
  if (args.length < run.length) return { err: `ERR wrong number of arguments for '${name}' command` }
  if (args.length > run.length && !run.isVariadic) return refuse(`${name.toUpperCase()} with ${args.length} arguments`)
  return undefined
}

function refuse(command) {
  reportNotSimulated(`The Redis command ${command}`)
  return { err: `ERR ${command} is not simulated` }
}

function execute([name, ...args], commands) {
  try {
    return validate([name, ...args], commands) ?? commands[name.toLowerCase()](...args)
  } catch (error) {
    if (error instanceof ReplyError) return { err: error.message }
    return refuse(`${name.toUpperCase()} ${error.message}`)
  }
}

function authenticate(session, args) {
  if (requirepass === '' && args.length === 1)
    return { err: 'ERR AUTH <password> called without any password configured for the default user.' }
  const isRight = (args.at(-2) ?? 'default') === 'default' && (requirepass === '' || args.at(-1) === requirepass)
  session.isAuthenticated ||= isRight
  return isRight ? OK : { err: 'WRONGPASS invalid username-password pair or user is disabled.' }
}

/** Answers HELLO, which selects the protocol, and may also authenticate and name the client. */
function greet(session, [protocol = session.protocol, ...options]) {
  if (protocol !== '2' && protocol !== '3') return { err: 'NOPROTO unsupported protocol version' }
  while (options.length > 0) {
    const option = options.shift().toUpperCase()
    if (option === 'AUTH' && options.length >= 2) {
      const reply = authenticate(session, options.splice(0, 2))
      if (reply !== OK) return reply
    } else if (option === 'SETNAME' && options.length >= 1) options.shift()
    else return { err: `ERR Syntax error in HELLO option '${option}'` }
  }
  if (!session.isAuthenticated) return { err: 'NOAUTH HELLO must be called with the client already authenticated' }
  session.protocol = protocol
  const server = { server: 'redis', version: VERSION, proto: Number(protocol), id: session.id }
  const fields = Object.entries({ ...server, mode: 'standalone', role: 'master', modules: [] }).flat()
  return protocol === '3' ? { map: fields } : fields
}

const toDouble = (score) => (typeof score === 'string' ? { double: score } : score)
const toScoredPairs = (words) => words.flatMap((word, i) => (i % 2 === 0 ? [[word, toDouble(words[i + 1])]] : []))

/** Gives a reply the type that it has in RESP3. Commands return those of RESP2, which scripts see too. */
function toResp3([command, ...args], reply) {
  const name = command.toUpperCase()
  if (reply?.err) return reply
  if (name === 'HGETALL') return { map: reply }
  if (name === 'SMEMBERS') return { set: reply }
  if (name === 'INFO') return { verbatim: `txt:${reply}` }
  if (['ZADD', 'ZINCRBY', 'ZSCORE'].includes(name)) return toDouble(reply)
  if (name === 'ZMSCORE') return reply.map(toDouble)
  if (name.startsWith('ZPOP')) return args.length > 1 ? toScoredPairs(reply) : toScoredPairs(reply).flat()
  const hasScores = /^Z(REV)?RANGE/.test(name) && args.some((word, i) => i >= 3 && /^withscores$/i.test(word))
  return hasScores ? toScoredPairs(reply) : reply
}

function executeForClient({ protocol }, words) {
  const reply = execute(words, SERVER_COMMANDS)
  return protocol === '3' ? toResp3(words, reply) : reply
}

function answer(session, words) {
  const name = words[0].toUpperCase()
  const { transaction } = session
  if (name === 'HELLO' && transaction === undefined) return greet(session, words.slice(1))
  if (name === 'QUIT') return OK
  if (name === 'AUTH') return authenticate(session, words.slice(1))
  if (!session.isAuthenticated) return { err: 'NOAUTH Authentication required.' }
  if (name === 'MULTI') {
    session.transaction ??= { commands: [], hasError: false }
    return transaction ? { err: 'ERR MULTI calls can not be nested' } : OK
  }
  if (name === 'EXEC' || name === 'DISCARD') {
    session.transaction = undefined
    if (transaction === undefined) return { err: `ERR ${name} without MULTI` }
    if (name === 'DISCARD') return OK
    if (transaction.hasError) return { err: 'EXECABORT Transaction discarded because of previous errors.' }
    return transaction.commands.map((queued) => executeForClient(session, queued))
  }
  if (transaction === undefined) return executeForClient(session, words)
  const error = validate(words, SERVER_COMMANDS)
  transaction.hasError ||= error !== undefined
  transaction.commands.push(words)
  return error ?? { ok: 'QUEUED' }
}

/** Returns the first command in `text` and its length, or undefined if it is incomplete. */
function parseCommand(text) {
  let offset = 0
  const readLine = () => {
    const end = text.indexOf('\n', offset)
    if (end < 0) return undefined
    const line = text.slice(offset, end).trim()
    offset = end + 1
    return line
  }
  const first = readLine()
  if (first === undefined) return undefined
  if (!first.startsWith('*')) return { words: first.split(/\s+/), length: offset }
  const words = []
  while (words.length < Number(first.slice(1))) {
    const length = Number(readLine()?.slice(1) ?? Infinity)
    if (offset + length + 2 > text.length) return undefined
    words.push(text.slice(offset, offset + length))
    offset += length + 2
  }
  return { words, length: offset }
}

function encodeReply(reply, protocol) {
  const encodeAll = (items) => items.map((item) => encodeReply(item, protocol)).join('')
  if (reply === null) return protocol === '3' ? '_\r\n' : '$-1\r\n'
  if (typeof reply === 'number') return `:${reply}\r\n`
  if (typeof reply === 'string') return `$${reply.length}\r\n${reply}\r\n`
  if (Array.isArray(reply)) return `*${reply.length}\r\n${encodeAll(reply)}`
  if ('map' in reply) return `%${reply.map.length / 2}\r\n${encodeAll(reply.map)}`
  if ('set' in reply) return `~${reply.set.length}\r\n${encodeAll(reply.set)}`
  if ('double' in reply) return `,${reply.double}\r\n`
  if ('verbatim' in reply) return `=${reply.verbatim.length}\r\n${reply.verbatim}\r\n`
  return 'ok' in reply ? `+${reply.ok}\r\n` : `-${reply.err.replaceAll(/\s/g, ' ')}\r\n`
}

/** As in Redis, the commands of all connections run one after another. */
let previous = Promise.resolve()
let connectionCount = 0

createServer({ noDelay: true, keepAlive: true, keepAliveInitialDelay: 300_000 }, (socket) => {
  const session = { id: ++connectionCount, protocol: '2', isAuthenticated: requirepass === '' }
  let text = ''
  socket.on('error', () => socket.destroy())
  socket.setEncoding('latin1').on('data', (data) => {
    text += data
    for (let command = parseCommand(text); command !== undefined; command = parseCommand(text)) {
      const { words, length } = command
      text = text.slice(length)
      previous = previous.then(async () => {
        if (lua === undefined && /^eval/i.test(words[0]))
          await loadLua().catch(({ code }) => reportNotSimulated(`A script of Redis without wasmoon-lua5.1 (${code})`))
        const reply = answer(session, words)
        saveChanges()
        socket.write(encodeReply(reply, session.protocol), 'latin1')
        if (/^quit$/i.test(words[0])) socket.end()
      })
    }
  })
}).listen(port, () => console.log('Ready to accept connections'))

process.on('SIGTERM', () => {
  if (savePoints.length > 0 && unsavedChanges > 0) saveSnapshot()
  process.exit(0)
})
