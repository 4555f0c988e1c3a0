import { expect, test } from 'vitest'
import { classifyHttpCall, describeWrite, isHttpCall } from '#protocol/call-classes'

test('HTTP calls that differ only in an ID come from one site', () => {
  expect(classifyHttpCall('a:80', 'GET /orders/o-12/items')).toMatchObject({
    site: 'a:80 GET /orders/*/items',
    isRead: true,
  })
  expect(classifyHttpCall('a:80', 'PUT /orders').isRead).toBe(false)
})

const SETTINGS = 'PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\x06\x04\0\0\0\0\0\0\x02\0\0\0\0'

const { prepared } = describeWrite('a:1', '\0\0\0\x10\0\x03\0\0user\0a\0\0')

test("a query to MySQL is not taken for one of PostgreSQL's messages, whatever its length", () => {
  for (let length = 1; length < 256; length++) {
    const bytes = `${String.fromCharCode(length)}\0\0\0${'\x03'.padEnd(length, 'a')}`
    expect(describeWrite('a:1', bytes).request.call).toBe('write')
  }
})

test.for([
  ['write', '*2\r\n$4\r\nincr\r\n$1\r\na\r\n'],
  ['read', '*2\r\n$3\r\nGET\r\n$1\r\na\r\n'],
  ['auxiliary', '*1\r\n$4\r\ninfo\r\n'],
  ['auxiliary', 'P\0\0\0\x10\0select 1\0\0\0'],
  ['read', 'Q\0\0\0\rselect 1\0'],
  ['auxiliary', 'Q\0\0\0\nBEGIN\0'],
  ['auxiliary', '\0\0\0\x10\0\x03\0\0user\0a\0\0'],
  ['auxiliary', 'p\0\0\0\x06a\0'],
  ['auxiliary', '\x16\x03\x01{}'],
  ['auxiliary', SETTINGS],
  ['write', `${SETTINGS}\0\0\x01\x01\x05\0\0\0\x01\x83`],
] as const)('%s: %j', ([expected, bytes]) => {
  expect(describeWrite('a:1', bytes, prepared).request.callClass).toMatchObject({
    isRead: expected === 'read',
    isAuxiliary: expected === 'auxiliary',
  })
})

const name = (bytes: string) => describeWrite('a:1', bytes, prepared).request.call
const encodeRedis = (...words: string[]) =>
  `*${words.length}\r\n${words.map((word) => `$${word.length}\r\n${word}\r\n`).join('')}`

test('a pipeline is a write if any command is, and a value is never taken for a command', () => {
  const bytes = encodeRedis('get', 'a') + encodeRedis('set', 'a', encodeRedis('secret')) + encodeRedis('get', 'b')
  expect(describeWrite('a:1', bytes).request).toMatchObject({ call: 'GET, SET', callClass: { isRead: false } })
  for (let length = 0; length < bytes.length; length++) expect(name(bytes.slice(0, length))).not.toMatch(/sec/i)
  expect(name(['a', 'b', 'c', 'd', 'e', 'f', 'g'].map((word) => encodeRedis(word)).join(''))).toMatch(/F, \.{3}$/)
})

test.for([
  [`insert into "public"."orders"(id) values ('a; drop table secret')`, 'INSERT INTO public.orders'],
  [`/* a /* b */ ; drop table secret */ -- it's\n update only t set a = 1`, 'UPDATE t'],
  [String.raw`select E'\' from secret', 'a\', 'it''s from secret' from t`, 'SELECT FROM t'],
  ['select $a$ $$ from secret $a$, $1, extract(year from d), a is distinct from b from t', 'SELECT FROM t'],
  [`select 'never closed; delete from secret`, 'SELECT'],
  ['select * from jobs for update skip locked', 'SELECT FROM jobs FOR UPDATE'],
  ['with a as (select 1 from t for update) delete from u', 'DELETE FROM u'],
  ['with a as (update t set n = 1 returning n) select * from a', 'UPDATE t'],
  ['with a as (select 1 from t) select * from a', 'SELECT FROM a'],
  ['select pg_advisory_lock(42)', 'SELECT pg_advisory_lock()'],
  ['select exists(select 1)', 'SELECT'],
  ['begin; create table if not exists t (a int); commit;', 'BEGIN, CREATE TABLE t, COMMIT'],
  [`alter role shop password 'secret'; set app.key = secret`, 'ALTER, SET'],
  ['delete from "a/b"', 'DELETE FROM'],
  ['fetch from cursor_81', 'FETCH'],
  ['secret', 'SQL'],
] as const)('%j is named %s', ([sql, expected]) => {
  const call = name(`Q\0\0\0${String.fromCharCode(sql.length + 5)}${sql}\0`)
  expect([call, isHttpCall(call)]).toEqual([expected, false])
})
