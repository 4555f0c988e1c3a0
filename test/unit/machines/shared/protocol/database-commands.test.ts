import { expect, test } from 'vitest'
import { listPostgresCommands, listRedisCommands } from '#protocol/database-commands'

test.each([
  ['read', 'GET HMGET EXISTS KEYS SCAN ZSCAN LLEN SCARD TTL SISMEMBER LRANGE ZREVRANGEBYSCORE ZSCORE ZCOUNT ZRANK'],
  ['write', 'GETDEL XREADGROUP ZRANGESTORE ZREMRANGEBYSCORE JSON.FORGET MULTISET MAPPING'],
  ['auxiliary', 'WATCH UNWATCH PING'],
])('Redis commands with the access %s', (access, names) => {
  for (const name of names.split(' '))
    expect(listRedisCommands(`*10\r\n$${name.length}\r\n${name}\r\n`)).toEqual([{ name, access }])
})

test('a text that is no name of a Redis command is not shown', () => {
  expect(listRedisCommands('*1\r\n$10\r\nset secret\r\n')).toEqual([])
})

const STARTUP = '\0\0\0\x10\0\x03\0\0user\0a\0\0'
const { prepared } = listPostgresCommands(STARTUP, undefined)

function encode(type: string, body = ''): string {
  const length = body.length + 4
  return `${type}\0\0${String.fromCharCode(Math.floor(length / 256), length % 256)}${body}`
}

test.each([
  ['StartupMessage', 'auxiliary', STARTUP],
  ['SSLRequest', 'auxiliary', '\0\0\0\x08\x04\xd2\x16\x2f'],
  ['PasswordMessage', 'auxiliary', encode('p', 'secret\0')],
  ['Terminate', 'auxiliary', encode('X')],
  ['Sync', 'auxiliary', encode('S')],
  ['Parse', 'auxiliary', encode('P', 'name\0select 1\0\0\0')],
  ['Execute', 'write', encode('E', '\0\0\0\0\0')],
])("PostgreSQL's %s is recognized, but not within data", (name, access, bytes) => {
  expect(listPostgresCommands(bytes, prepared).commands).toEqual([{ name, access }])
  expect(listPostgresCommands(encode('d', bytes), prepared).commands).toEqual([])
})

test('each Bind runs the statement of its name, which an earlier write has prepared', () => {
  const parse = encode('P', `a\0${'delete from t'.padEnd(300)}\0\0\0`) + encode('P', '\0select 1\0\0\0')
  const known = listPostgresCommands(parse, prepared).prepared
  const binds = ['a', 'unknown', ''].map((name) => encode('B', `\0${name}\0`) + encode('E', '\0\0\0\0\0'))
  const { commands } = listPostgresCommands(binds.join(''), known)
  expect(commands.map(({ name }) => name)).toEqual(['DELETE FROM t', 'SELECT'])
})
