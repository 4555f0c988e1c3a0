/** Compares the stand-in for Redis with the real server. */
import { spawnSync } from 'node:child_process'
import { readFileSync, rmSync } from 'node:fs'
import { createConnection } from 'node:net'
import { join } from 'node:path'
import { setTimeout } from 'node:timers/promises'
import { pathToFileURL } from 'node:url'
import { Redis } from 'ioredis'
import { expect, onTestFinished, test } from 'vitest'
import { createTempDirectory } from '#test/support/cli'
import { skipUnlessInstalled } from '#test/support/prerequisites'
import { findFreePort } from '#test/support/real-etcd'
import { soakRows } from '#test/support/soak'
import { STAND_IN_FOLDER, startServer } from './servers.ts'

const directory = createTempDirectory()

/** Every command runs on a missing key and on each of these with a lifetime. Without one, CI tries only the first. */
const VALUES = [
  'set k 7',
  'set k \xff\0',
  'hset k a 1 b x',
  'rpush k a b a c',
  'rpush k a',
  'sadd k a',
  'zadd k 2 a 1 c 1 b',
  'zadd k inf a -inf b 1.5 c inf d',
]
const STATES = [
  'ping',
  'set k 7',
  ...soakRows(...VALUES.slice(1)),
  ...VALUES.map((command) => `${command}, expire k 5000`),
]
const READ_STATE =
  'type k, ttl k, get k, hgetall k, lrange k 0 -1, scard k, zrange k 0 -1 withscores, lrange d 0 -1, dbsize'
const COMMANDS = String.raw`
  ping; echo a; flushall; flushdb; dbsize; keys *; keys ?; keys .; scan 0 match k* count 100; type k; exists k k d; del k d
  scan 0 count 0; scan x
  unlink k; expire k 9000; expire k 9000 nx; expire k 9000 XX; expire k 9 nx xx; expire k 0; expire k x; pexpire k 9000000
  ttl k; pttl d; get k; get; set k v; set k v nx; set k v XX; set k v nx xx; set k v get; set k v nx get; set k v keepttl
  set k v ex 9000; set k v px 9000000 nx; set k v ex 0; set k v ex; set k v ex 1 px 1; setnx k v; setex k 9000 v
  psetex k 9000000 v; getset k v; getdel k; mget k d; mset k 1 d 2; mset k; incr k; decr k; incrby k 5; incrby k 01; decrby k 9
  hset k a 2 c 3; hset k a; hmset k c 1; hsetnx k a 5; hget k a; hmget k a z; hgetall k; hkeys k; hvals k; hlen k; hexists k a
  hdel k a z; hdel k a b; hincrby k a 2; hincrby k b 1; lpush k x y z; rpush k x y; lpop k; rpop k; lmove k d left right
  rpoplpush k d; rpoplpush k k; rpush d x, rpoplpush d k; llen k; lindex k -1; lindex k 9; lrange k 1 -2; lrange k -9 0
  lrange k 0 -9; ltrim k 1 2; lrem k 0 a; lrem k 1 a; lrem k -1 a; sadd k a b b; srem k a; sismember k a; smembers k; scard k
  zadd k 0 a 5 d; zadd k 1; zrem k a z; zscore k a; zcard k; zrange k 0 1; zrangebyscore k (1 +inf withscores
  zrangebyscore k -inf (2; zremrangebyscore k 0 1; multi, incr k, get k, exec; multi, del k, discard; multi, del k, get, exec
  zadd k nx 5 a 5 z; zadd k XX ch 5 a 5 z; zadd k gt ch 1.5 a 1.5 b 0 z; zadd k lt 1.5 a 1.5 b; zadd k ch 2 a 3 z 4 z
  zadd k incr .25 a; zadd k nx incr 1 a; zadd k xx incr 1 z; zadd k gt incr 0 a; zadd k incr 1 a 1 b; zadd k nx xx 1 a
  zadd k gt lt 1 a; zadd k nx gt 1 a; zadd k nx ch; zadd k 1 z x a; zadd k nan a; zadd k 1e999 a; zadd k +1e3 a 1700000000123 b
  zincrby k -0.5 a; zincrby k -inf a; zincrby k x a; zmscore k a z b; zcount k (1 2; zcount k (-inf (inf; zcount k x 1
  zrank k c; zrank k z; zrevrank k b; zrange k -2 -1 rev withscores; zrange k 0 x; zrange k 1 2 byscore limit 1 1
  zrange k +inf (1 BYSCORE REV; zrange k 0 -1 limit 0 1; zrange k 0 -1 limit 1 -1; zrevrange k 0 1 withscores; zrevrange k 2 1
  zrangebyscore k -inf inf limit 1 -1 withscores; zrangebyscore k 0 9 limit -1 2; zrangebyscore k 0 9 limit 0 0
  zrangebyscore k 0 9 limit 1; zrevrangebyscore k 2 1 withscores limit 0 2; zrevrangebyscore k 1 2; zpopmin k; zpopmin k 9
  zpopmax k 2; zpopmin k 0; zpopmin k -1; zpopmax k 1 1; zremrangebyrank k 0 -2; zremrangebyrank k -9 -8; zremrangebyscore k (1 inf
  exec; multi, multi, exec; select 0; client setname a; auth wrong; auth default secret; evalsha 00 0
  script load return(1); eval return(redis.call('get',KEYS[1])) 1 k; eval return(redis.pcall('get','k')==false) 0
  eval return(tostring(tonumber(ARGV[1])/2)) 0 10; eval return{1.9,'a',false,{-2.5},nil,3} 0; eval error('x') 0; eval x=1 0
  eval return(redis.call('set','k',1/3)) 0; eval return(redis.error_reply('NO')) 2; eval ( 0`
  .trim()
  .split(/\s*[;\n]\s*/)

/** Redis defines their results only for members with equal scores. */
const LEXICAL_COMMANDS = `zrangebylex k - +; zrangebylex k (a [c limit 1 1; zrangebylex k a c; zrevrangebylex k (c [a
  zrange k + [b bylex rev; zrange k - + bylex withscores; zlexcount k + -; zlexcount k [b +; zremrangebylex k - (b`.split(
  /\s*[;\n]\s*/,
)

const REFUSED = [
  'watch k',
  'blpop k 1',
  'publish c x',
  'xadd k * a b',
  'config set maxmemory 1',
  'select 1',
  'set k v exat 1',
  'expire k 1 gt',
  'lpop k 2',
  'bzpopmin k 1',
  'zadd k 0x10 a',
  'zrank k a withscore',
  'keys [k]',
  'incrby k 9007199254740993',
  'eval return(cjson.encode(1)) 0',
]

async function connect(command: string, ...args: string[]) {
  const port = await findFreePort()
  const flags = ['--port', String(port), '--dir', directory, '--requirepass', 'secret']
  if (!args.includes('--save')) flags.push('--save', '')
  const takeReports = await startServer(command, [...args, ...flags])
  const client = new Redis({ port, password: 'secret', protocol: 2 })
  onTestFinished(() => client.disconnect())
  async function send(line: string): Promise<string> {
    const [name = '', ...words] = line.split(' ')
    const reply = await client
      .callBuffer(name.toUpperCase(), ...words.map((word) => Buffer.from(word, 'latin1')))
      .catch((error: Error) => error)
    // Real time passes between setting a lifetime and reading it.
    if (name === 'ttl' && Number(reply) > 0) return `${Math.ceil(Number(reply) / 1000)} ks`
    return JSON.stringify(reply, (_, value) => (value instanceof Error ? value.message.split(' ')[0] : value))
  }
  return { run: (script: string) => Promise.all(script.split(', ').map(send)), takeReports, client, port }
}

const connectToStandIn = () => connect(process.execPath, `${STAND_IN_FOLDER}/redis.mjs`)

test('each command has the reply and the effect that it has in Redis', async (context) => {
  skipUnlessInstalled(context, 'redis-server', spawnSync('redis-server', ['--version']).status === 0)
  const real = await connect('redis-server', '--bind', '127.0.0.1')
  const standIn = await connectToStandIn()
  async function compare(state: string, command: string): Promise<void> {
    const script = `flushall, ${state}, ${command}, ${READ_STATE}`
    expect.soft(await standIn.run(script), `${state}, ${command}`).toEqual(await real.run(script))
  }
  for (const state of STATES) for (const command of COMMANDS) await compare(state, command)
  for (const state of ['ping', 'set k 7', 'zadd k 0 c 0 a 0 b 0 \xff'])
    for (const command of LEXICAL_COMMANDS) await compare(state, command)
  for (const options of ['nx xx', 'nx gt', 'gt lt']) {
    const getError = ({ client }: typeof real) => client.call('ZADD', 'k', ...options.split(' '), 1, 'a').catch(String)
    expect(await getError(standIn)).toBe(await getError(real))
  }
  // Versions of Redis print such fractions with different numbers of digits.
  for (const amount of [0.1, 0.2, 1e-7, 1e30]) {
    const add = async ({ client }: typeof real) => Number(await client.zincrby('sum', amount, 'a'))
    expect(await add(standIn)).toBe(await add(real))
  }
  for (const server of [real, standIn]) await server.run('set k v px 1')
  await setTimeout(20)
  expect(await standIn.run(READ_STATE)).toEqual(await real.run(READ_STATE))
  const keys = Array.from({ length: 100 }, (_, i) => `k${i}`).sort()
  for (const { client } of [real, standIn]) {
    await client.flushall()
    await client.mset(keys.flatMap((key) => [key, 1]))
    const pages: string[][] = await client.scanStream().toArray()
    expect(pages.length).toBeGreaterThan(2)
    expect([...new Set(pages.flat())].sort()).toEqual(keys)
  }
  expect(standIn.takeReports()).toEqual([])
})

/** Returns the bytes of the replies, without the texts of errors and what differs between two real servers. */
async function readRawReplies(port: number, script: string): Promise<string> {
  const socket = createConnection(port).setEncoding('latin1')
  for (const line of `${script}, quit`.split(', ')) {
    const words = line.split(' ').map((word) => `$${word.length}\r\n${word}\r\n`)
    socket.write(`*${words.length}\r\n${words.join('')}`, 'latin1')
  }
  const replies = (await socket.toArray()).join('')
  return replies.replaceAll(/^(-[A-Z]+) .*/gm, '$1').replaceAll(/^(version\r\n.*|id)\r\n.*/gm, '')
}

test('after HELLO, each reply has the bytes that it has in Redis', async (context) => {
  skipUnlessInstalled(context, 'redis-server', spawnSync('redis-server', ['--version']).status === 0)
  const real = await connect('redis-server', '--bind', '127.0.0.1')
  const standIn = await connectToStandIn()
  const hello = 'hello 3 auth default secret setname a'
  const commands = [...COMMANDS, 'multi, hgetall k, zscore k a, exec', "eval return(redis.call('hgetall','k')) 0"]
  const inEachState = (command: string) => ['ping', ...VALUES].map((state) => `flushall, ${state}, ${command}`)
  const scripts = [
    `hello 3, hello 4, hello 3 auth default wrong, hello 3 x, ${hello}, hello, get k, hello 2, get k`,
    ...commands.map((command) => [hello, ...inEachState(command)].join(', ')),
  ]
  for (const script of scripts)
    expect.soft(await readRawReplies(standIn.port, script), script).toBe(await readRawReplies(real.port, script))
  for (const { port } of [real, standIn]) expect(await readRawReplies(port, `${hello}, info`)).toMatch(/^=\d+\r\ntxt:/m)
  expect(standIn.takeReports()).toEqual([])
})

test('the comparison covers every command', async () => {
  const implemented = await import(pathToFileURL(`${STAND_IN_FOLDER}/redis-commands.mjs`).href)
  const compared = new Set([...COMMANDS, ...LEXICAL_COMMANDS].map((line) => line.split(' ')[0]))
  expect(Object.keys(implemented.COMMANDS).filter((name) => !compared.has(name))).toEqual([])
})

test('any other command or option is reported', async () => {
  const { run, takeReports } = await connectToStandIn()
  for (const command of REFUSED) {
    expect(await run(command), command).toEqual(['"ERR"'])
    await expect.poll(takeReports, { message: command, timeout: 30_000 }).toHaveLength(1)
  }
})

test('with --appendonly, another process finds every write', async () => {
  const start = () => connect(process.execPath, `${STAND_IN_FOLDER}/redis.mjs`, '--appendonly', 'yes')
  const writer = await start()
  await writer.run('hset k map \xff, expire k 5000, rpush d a b, set gone 1, del gone, zadd z -inf a 0.5 b')
  const reader = await start()
  expect(await reader.run(READ_STATE)).toEqual(await writer.run(READ_STATE))
  expect(await reader.run('dbsize')).toEqual(['3'])
  expect(await reader.client.zmscore('z', 'a', 'b')).toEqual(['-inf', '0.5'])
})

test('a client without the password is refused', async () => {
  const { port } = await connectToStandIn()
  const reply = await createConnection(port).end('GET k\r\n').toArray()
  expect(String(reply)).toMatch(/^-NOAUTH/)
})

test('a snapshot is saved when a save point is reached', async () => {
  const { run } = await connect(process.execPath, `${STAND_IN_FOLDER}/redis.mjs`, '--save', '1 2')
  const file = join(directory, 'dump.jsonl')
  onTestFinished(() => rmSync(file, { force: true }))
  await run('set first 1, set second 2')
  await expect.poll(() => readFileSync(file, 'utf8'), { timeout: 15_000 }).toMatch(/first.*second/s)
})
