/**
 * The data and the commands of the stand-in for Redis. A test compares each command and option with a real server.
 * Keys and values are bytes, held as `latin1` text. A reply is a string, an integer, null, an array or `{ ok: status }`.
 */
import { createHash } from 'node:crypto'

export class ReplyError extends Error {}
export class NotSimulatedError extends Error {}

export const OK = { ok: 'OK' }

/** Each key has `{ type, value, expiresAtMs }`. A list is an array, and a hash, set or sorted set is a Map. */
export const entries = new Map()
/** The keys that commands may have changed. Whoever saves them clears this. */
export const changedKeys = new Set()

function find(key, type) {
  if (entries.get(key)?.expiresAtMs < Date.now()) entries.delete(key)
  const entry = entries.get(key)
  if (entry && type && entry.type !== type)
    throw new ReplyError('WRONGTYPE Operation against a key holding the wrong kind of value')
  return entry
}

function store(key, entry) {
  changedKeys.add(key)
  if (entry === undefined) entries.delete(key)
  else entries.set(key, entry)
}

function remove(key) {
  if (!find(key)) return false
  store(key, undefined)
  return true
}

const get = (key) => find(key, 'string')?.value ?? null
const read = (key, type) => find(key, type)?.value ?? (type === 'list' ? [] : new Map())

/** Changes a collection, which exists only while it has elements. */
function update(key, type, change) {
  const value = read(key, type)
  const reply = change(value)
  store(key, (value.length ?? value.size) > 0 ? { ...find(key), type, value } : undefined)
  return reply
}

function parseInteger(text) {
  if (!/^(0|-?[1-9]\d*)$/.test(text)) throw new ReplyError('ERR value is not an integer or out of range')
  if (!Number.isSafeInteger(Number(text))) throw new NotSimulatedError('with an integer above 2^53')
  return Number(text)
}

/** Versions of Redis print fractions differently. */
function parseScore(text) {
  if (!/^-?\d+$/.test(text)) throw new NotSimulatedError(`with ${text} in place of an integer score`)
  return parseInteger(text)
}

/** Returns options by their upper-case name. `flags` stand alone, and `valued` ones take one argument. */
function parseOptions(words, flags, valued = []) {
  const options = {}
  for (let i = 0; i < words.length; i++) {
    const name = words[i].toUpperCase()
    if (flags.includes(name)) options[name] = true
    else if (valued.includes(name)) options[name] = words[++i] ?? ''
    else throw new NotSimulatedError(`with the option ${name}`)
  }
  return options
}

function toPairs(words) {
  if (words.length === 0 || words.length % 2 > 0) throw new ReplyError('ERR wrong number of arguments')
  return Array.from({ length: words.length / 2 }, (_, i) => words.slice(2 * i, 2 * i + 2))
}

function set(key, value, ...words) {
  const { NX, XX, GET, KEEPTTL, EX, PX } = parseOptions(words, ['NX', 'XX', 'GET', 'KEEPTTL'], ['EX', 'PX'])
  if ((NX && XX) || [KEEPTTL, EX, PX].filter(Boolean).length > 1) throw new ReplyError('ERR syntax error')
  const previous = find(key, GET && 'string')
  let expiresAtMs = KEEPTTL && previous?.expiresAtMs
  if ((EX ?? PX) !== undefined) {
    const lifetimeMs = parseInteger(EX ?? PX) * (EX ? 1000 : 1)
    if (lifetimeMs <= 0) throw new ReplyError("ERR invalid expire time in 'set' command")
    expiresAtMs = Date.now() + lifetimeMs
  }
  const isAllowed = previous ? !NX : !XX
  if (isAllowed) store(key, { type: 'string', value, expiresAtMs })
  if (GET) return previous?.value ?? null
  return isAllowed ? OK : null
}

function increment(key, amount) {
  const sum = parseInteger(String(parseInteger(get(key) ?? '0') + amount))
  store(key, { ...find(key), type: 'string', value: String(sum) })
  return sum
}

function expire(key, lifetimeMs, words) {
  const { NX, XX } = parseOptions(words, ['NX', 'XX'])
  if (NX && XX) throw new ReplyError('ERR NX and XX options at the same time are not compatible')
  const entry = find(key)
  if (!entry || (entry.expiresAtMs ? NX : XX)) return 0
  store(key, lifetimeMs > 0 ? { ...entry, expiresAtMs: Date.now() + lifetimeMs } : undefined)
  return 1
}

function getLifetime(key, unitMs) {
  const entry = find(key)
  if (!entry) return -2
  return entry.expiresAtMs ? Math.round((entry.expiresAtMs - Date.now()) / unitMs) : -1
}

function listKeys(pattern) {
  if (/[[\\]/.test(pattern)) throw new NotSimulatedError('with a pattern other than * and ?')
  const source = pattern.replaceAll(/\W/g, (sign) => ({ '*': '.*', '?': '.' })[sign] ?? `\\${sign}`)
  return [...entries.keys()].filter((key) => new RegExp(`^${source}$`, 's').test(key) && find(key))
}

const getScanPosition = (key) => createHash('sha1').update(key).digest().readUIntBE(0, 6)

/** As in Redis, a page is chosen before the pattern applies, and a cursor stays valid while keys come and go. */
function scan(cursor, ...words) {
  const { MATCH = '*', COUNT = '10' } = parseOptions(words, [], ['MATCH', 'COUNT'])
  const start = parseInteger(cursor)
  const count = parseInteger(COUNT)
  if (count < 1) throw new ReplyError('ERR syntax error')
  const remaining = listKeys('*')
    .map(getScanPosition)
    .filter((position) => position >= start)
  const end = remaining.sort((a, b) => a - b)[count]
  const isInPage = (position) => position >= start && position < (end ?? Infinity)
  return [String(end ?? 0), listKeys(MATCH).filter((key) => isInPage(getScanPosition(key)))]
}

function flush() {
  for (const key of entries.keys()) remove(key)
  return OK
}

/** Both ends are included, and negative ones count from the end. */
const slice = (list, start, stop) => list.slice(parseInteger(start), parseInteger(stop) + 1 || undefined)

function addAll(key, type, pairs) {
  return update(key, type, (map) => {
    const { size } = map
    for (const [name, value] of pairs) map.set(name, value)
    return map.size - size
  })
}

const removeAll = (key, type, names) => update(key, type, (map) => names.filter((name) => map.delete(name)).length)

function move(source, destination, from, to) {
  const pop = parseOptions([from], ['LEFT', 'RIGHT']).LEFT ? COMMANDS.lpop : COMMANDS.rpop
  const push = parseOptions([to], ['LEFT', 'RIGHT']).LEFT ? COMMANDS.lpush : COMMANDS.rpush
  if (!find(source, 'list')) return null
  const expiresAtMs = find(destination, 'list')?.expiresAtMs
  const value = pop(source)
  push(destination, value)
  find(destination).expiresAtMs = expiresAtMs
  return value
}

const sortByScore = (key) => [...read(key, 'zset')].sort(([a, x], [b, y]) => x - y || (a < b ? -1 : 1))

function selectByScore(key, min, max) {
  // Scores are integers, so an exclusive bound is the next integer.
  const parseBound = (text, step) => {
    if (/^[+-]?inf$/i.test(text)) return text.startsWith('-') ? -Infinity : Infinity
    return text.startsWith('(') ? parseScore(text.slice(1)) + step : parseScore(text)
  }
  return sortByScore(key).filter(([, score]) => score >= parseBound(min, 1) && score <= parseBound(max, -1))
}

function formatMembers(pairs, words = []) {
  return parseOptions(words, ['WITHSCORES']).WITHSCORES ? pairs.flat().map(String) : pairs.map(([member]) => member)
}

/** Marks a command that takes more arguments than its function names. */
export const variadic = (run) => Object.assign(run, { isVariadic: true })

export const COMMANDS = {
  ping: () => ({ ok: 'PONG' }),
  echo: (text) => text,
  flushall: flush,
  flushdb: flush,
  dbsize: () => listKeys('*').length,
  keys: listKeys,
  scan: variadic(scan),
  type: (key) => ({ ok: find(key)?.type ?? 'none' }),
  exists: variadic((key, ...keys) => [key, ...keys].filter((each) => find(each)).length),
  del: variadic((key, ...keys) => [key, ...keys].filter(remove).length),
  unlink: variadic((key, ...keys) => COMMANDS.del(key, ...keys)),
  expire: variadic((key, seconds, ...words) => expire(key, parseInteger(seconds) * 1000, words)),
  pexpire: variadic((key, ms, ...words) => expire(key, parseInteger(ms), words)),
  ttl: (key) => getLifetime(key, 1000),
  pttl: (key) => getLifetime(key, 1),

  get,
  set: variadic(set),
  setnx: (key, value) => Number(set(key, value, 'NX') === OK),
  setex: (key, seconds, value) => set(key, value, 'EX', seconds),
  psetex: (key, ms, value) => set(key, value, 'PX', ms),
  getset: (key, value) => set(key, value, 'GET'),
  getdel(key) {
    const value = get(key)
    remove(key)
    return value
  },
  mget: variadic((key, ...keys) => [key, ...keys].map((each) => (find(each)?.type === 'string' ? get(each) : null))),
  mset: variadic((...words) => {
    for (const [key, value] of toPairs(words)) set(key, value)
    return OK
  }),
  incr: (key) => increment(key, 1),
  decr: (key) => increment(key, -1),
  incrby: (key, amount) => increment(key, parseInteger(amount)),
  decrby: (key, amount) => increment(key, -parseInteger(amount)),

  hset: variadic((key, ...words) => addAll(key, 'hash', toPairs(words))),
  hmset: variadic((key, ...words) => {
    COMMANDS.hset(key, ...words)
    return OK
  }),
  hsetnx: (key, field, value) => (read(key, 'hash').has(field) ? 0 : COMMANDS.hset(key, field, value)),
  hget: (key, field) => read(key, 'hash').get(field) ?? null,
  hmget: variadic((key, field, ...fields) => [field, ...fields].map((each) => COMMANDS.hget(key, each))),
  hgetall: (key) => [...read(key, 'hash')].flat(),
  hkeys: (key) => [...read(key, 'hash').keys()],
  hvals: (key) => [...read(key, 'hash').values()],
  hlen: (key) => read(key, 'hash').size,
  hexists: (key, field) => Number(read(key, 'hash').has(field)),
  hdel: variadic((key, field, ...fields) => removeAll(key, 'hash', [field, ...fields])),
  hincrby(key, field, amount) {
    const sum = parseInteger(String(parseInteger(amount) + parseInteger(COMMANDS.hget(key, field) ?? '0')))
    COMMANDS.hset(key, field, String(sum))
    return sum
  },

  lpush: variadic((key, value, ...values) => update(key, 'list', (list) => list.unshift(...values.reverse(), value))),
  rpush: variadic((key, value, ...values) => update(key, 'list', (list) => list.push(value, ...values))),
  lpop: (key) => update(key, 'list', (list) => list.shift() ?? null),
  rpop: (key) => update(key, 'list', (list) => list.pop() ?? null),
  lmove: move,
  rpoplpush: (source, destination) => move(source, destination, 'RIGHT', 'LEFT'),
  llen: (key) => read(key, 'list').length,
  lindex: (key, index) => read(key, 'list').at(parseInteger(index)) ?? null,
  lrange: (key, start, stop) => slice(read(key, 'list'), start, stop),
  ltrim(key, start, stop) {
    update(key, 'list', (list) => list.splice(0, list.length, ...slice(list, start, stop)))
    return OK
  },
  lrem(key, count, value) {
    const limit = Math.abs(parseInteger(count)) || Infinity
    return update(key, 'list', (list) => {
      let removed = 0
      for (; removed < limit && list.includes(value); removed++)
        list.splice(count < 0 ? list.lastIndexOf(value) : list.indexOf(value), 1)
      return removed
    })
  },

  sadd: variadic((key, member, ...members) => addAll(key, 'set', new Set([member, ...members]).entries())),
  srem: variadic((key, member, ...members) => removeAll(key, 'set', [member, ...members])),
  sismember: (key, member) => Number(read(key, 'set').has(member)),
  smembers: (key) => [...read(key, 'set').keys()],
  scard: (key) => read(key, 'set').size,

  zadd: variadic((key, first, ...words) => {
    // An option would come first, and must be reported before the arguments are counted.
    parseScore(first)
    const scores = toPairs([first, ...words]).map(([score, member]) => [member, parseScore(score)])
    return addAll(key, 'zset', scores)
  }),
  zrem: variadic((key, member, ...members) => removeAll(key, 'zset', [member, ...members])),
  zscore: (key, member) => read(key, 'zset').get(member)?.toString() ?? null,
  zcard: (key) => read(key, 'zset').size,
  zrange: variadic((key, start, stop, ...words) => {
    parseOptions(words, ['WITHSCORES'])
    return formatMembers(slice(sortByScore(key), start, stop), words)
  }),
  zrangebyscore: variadic((key, min, max, ...words) => formatMembers(selectByScore(key, min, max), words)),
  zremrangebyscore: (key, min, max) => removeAll(key, 'zset', formatMembers(selectByScore(key, min, max))),
}
