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

function parseScore(text) {
  if (/^[+-]?inf(inity)?$/i.test(text)) return text.startsWith('-') ? -Infinity : Infinity
  if (/^[+-]?0x/i.test(text)) throw new NotSimulatedError('with a hexadecimal score')
  const isDecimal = /^[+-]?(\d+\.?\d*|\.\d+)(e[+-]?\d+)?$/i.test(text)
  if (!isDecimal || !Number.isFinite(Number(text))) throw new ReplyError('ERR value is not a valid float')
  return Number(text)
}

/** Uses the fewest digits, as Redis does since 7.2. Earlier versions print the same number with 17 digits. */
const formatScore = (score) => (score === undefined ? null : String(score).replace('Infinity', 'inf'))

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

function addScores(key, ...words) {
  const flags = []
  while (/^(NX|XX|GT|LT|CH|INCR)$/i.test(words[0])) flags.push(words.shift())
  const { NX, XX, GT, LT, CH, INCR } = parseOptions(flags, ['NX', 'XX', 'GT', 'LT', 'CH', 'INCR'])
  const pairs = toPairs(words).map(([score, member]) => [member, parseScore(score)])
  if (NX && XX) throw new ReplyError('ERR XX and NX options at the same time are not compatible')
  if ((NX && (GT || LT)) || (GT && LT))
    throw new ReplyError('ERR GT, LT, and/or NX options at the same time are not compatible')
  if (INCR && pairs.length > 1) throw new ReplyError('ERR INCR option supports a single increment-element pair')
  return update(key, 'zset', (scores) => {
    let count = 0
    for (const [member, given] of pairs) {
      const previous = scores.get(member)
      const isNew = previous === undefined
      if (isNew ? XX : NX) continue
      const score = INCR && !isNew ? previous + given : given
      if (Number.isNaN(score)) throw new ReplyError('ERR resulting score is not a number (NaN)')
      if ((GT && score <= previous) || (LT && score >= previous)) continue
      scores.set(member, score)
      if (INCR) return formatScore(score)
      if (isNew || (CH && score !== previous)) count++
    }
    return INCR ? null : count
  })
}

const parseScoreBound = (text) => ({ value: parseScore(text.replace(/^\(/, '')), isOpen: text.startsWith('(') })

function parseLexBound(text) {
  if (text === '-') return { value: '', isLowest: true }
  // Members are bytes, so this character follows them all.
  if (text === '+') return { value: '\u0100' }
  if (!/^[([]/.test(text)) throw new ReplyError('ERR min or max not valid string range item')
  return { value: text.slice(1), isOpen: text.startsWith('(') }
}

function isWithin(value, min, max) {
  const isAboveMin = min.isOpen ? value > min.value : value >= min.value
  const isBelowMax = max.isOpen || max.isLowest ? value < max.value : value <= max.value
  return isAboveMin && isBelowMax
}

/** Returns the members and scores between two ranks, or with an option of ZRANGE between two scores or members. */
function selectRange(key, start, stop, { BYSCORE, BYLEX, REV }) {
  const list = () => (REV ? sortByScore(key).reverse() : sortByScore(key))
  if (!BYSCORE && !BYLEX) {
    // Redis checks the arguments before the type of the key.
    const ranks = [start, stop].map(parseInteger)
    return slice(list(), ...ranks)
  }
  const [min, max] = (REV ? [stop, start] : [start, stop]).map(BYSCORE ? parseScoreBound : parseLexBound)
  if (BYLEX && new Set(read(key, 'zset').values()).size > 1)
    throw new NotSimulatedError('by member in a set with different scores')
  return list().filter(([member, score]) => isWithin(BYSCORE ? score : member, min, max))
}

const listMembers = (pairs) => pairs.map(([member]) => member)
const listWithScores = (pairs) => pairs.flatMap(([member, score]) => [member, formatScore(score)])

/** Returns ZRANGE, or one of the older commands that imply some of its options. */
function defineRange(implied) {
  const flags = implied ? ['WITHSCORES'] : ['WITHSCORES', 'BYSCORE', 'BYLEX', 'REV']
  return variadic((key, start, stop, ...words) => {
    const limitIndex = words.findIndex((word) => /^limit$/i.test(word))
    const limit = limitIndex < 0 ? ['LIMIT', '0', '-1'] : words.splice(limitIndex, 3)
    const offset = parseInteger(limit[1])
    const count = parseInteger(limit[2])
    const options = { ...implied, ...parseOptions(words, flags) }
    const { BYSCORE, BYLEX, WITHSCORES } = options
    const isByRank = !BYSCORE && !BYLEX
    if ((isByRank && count !== -1) || (BYLEX && (BYSCORE || WITHSCORES))) throw new ReplyError('ERR syntax error')
    let pairs = selectRange(key, start, stop, options)
    if (!isByRank) pairs = offset < 0 ? [] : pairs.slice(offset, count < 0 ? undefined : offset + count)
    return WITHSCORES ? listWithScores(pairs) : listMembers(pairs)
  })
}

const removeRange = (key, ...range) => removeAll(key, 'zset', listMembers(selectRange(key, ...range)))

function findRank(key, member, options) {
  const rank = listMembers(selectRange(key, '0', '-1', options)).indexOf(member)
  return rank < 0 ? null : rank
}

function popMembers(key, [count = '1', ...others], options) {
  if (others.length > 0) throw new ReplyError('ERR syntax error')
  if (parseInteger(count) < 0) throw new ReplyError('ERR value is out of range, must be positive')
  const pairs = selectRange(key, '0', '-1', options).slice(0, parseInteger(count))
  if (pairs.length > 0) removeAll(key, 'zset', listMembers(pairs))
  return listWithScores(pairs)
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

  zadd: variadic((key, first, second, ...words) => addScores(key, first, second, ...words)),
  zincrby: (key, amount, member) => addScores(key, 'INCR', amount, member),
  zscore: (key, member) => formatScore(read(key, 'zset').get(member)),
  zmscore: variadic((key, member, ...members) => [member, ...members].map((each) => COMMANDS.zscore(key, each))),
  zcard: (key) => read(key, 'zset').size,
  zcount: (key, min, max) => selectRange(key, min, max, { BYSCORE: true }).length,
  zlexcount: (key, min, max) => selectRange(key, min, max, { BYLEX: true }).length,
  zrank: (key, member) => findRank(key, member, {}),
  zrevrank: (key, member) => findRank(key, member, { REV: true }),
  zrange: defineRange(),
  zrevrange: defineRange({ REV: true }),
  zrangebyscore: defineRange({ BYSCORE: true }),
  zrevrangebyscore: defineRange({ BYSCORE: true, REV: true }),
  zrangebylex: defineRange({ BYLEX: true }),
  zrevrangebylex: defineRange({ BYLEX: true, REV: true }),
  zpopmin: variadic((key, ...words) => popMembers(key, words, {})),
  zpopmax: variadic((key, ...words) => popMembers(key, words, { REV: true })),
  zrem: variadic((key, member, ...members) => removeAll(key, 'zset', [member, ...members])),
  zremrangebyrank: (key, start, stop) => removeRange(key, start, stop, {}),
  zremrangebyscore: (key, min, max) => removeRange(key, min, max, { BYSCORE: true }),
  zremrangebylex: (key, min, max) => removeRange(key, min, max, { BYLEX: true }),
}
