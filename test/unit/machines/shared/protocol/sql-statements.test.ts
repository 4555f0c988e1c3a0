import { expect, test } from 'vitest'
import { describeSql } from '#protocol/sql-statements'

test.each([
  ['select 1', 'SELECT', 'read'],
  ['select a, b', 'SELECT', 'read'],
  ['select from t', 'SELECT FROM t', 'read'],
  ['(select a from t) union (select a from u)', 'SELECT FROM t', 'read'],
  ['select * from (select 1) a', 'SELECT', 'read'],
  ['select nextval($1)', 'SELECT nextval()', 'write'],
  ['select $tag$ from secret', 'SELECT', 'read'],
  ['select $$ from secret $$ from t', 'SELECT FROM t', 'read'],
  [String.raw`select e'ab\' from secret`, 'SELECT', 'read'],
  [String.raw`select e'ab\'cd''\' from secret' from t`, 'SELECT FROM t', 'read'],
  ["select e'a'\n '\\' from secret' from t", 'SELECT FROM t', 'read'],
  ['select /* from secret', 'SELECT', 'read'],
  ['select /* a */ 1 /**/from t', 'SELECT FROM t', 'read'],
  ['show timezone', 'SHOW', 'read'],
  ['update notes set a = 1', 'UPDATE notes', 'write'],
  ['truncate table motif', 'TRUNCATE TABLE motif', 'write'],
  ['truncate timetable', 'TRUNCATE timetable', 'write'],
  ['lock tables_log', 'LOCK tables_log', 'write'],
  ['delete from', 'DELETE FROM', 'write'],
  ['commit', 'COMMIT', 'write'],
  ['listen secret', 'LISTEN', 'auxiliary'],
  ['select 12from secret', 'SELECT', 'read'],
  ['select (1) from t', 'SELECT FROM t', 'read'],
  ['with', 'SQL', 'write'],
])('%j is %s (%s)', (sql, name, access) => {
  expect(describeSql(sql)).toEqual([{ name, access }])
})

test.each(['show', 'insert', 'drop', 'set', 'begin'])('a word that only contains %s is not shown', (verb) => {
  expect(describeSql(`${verb}x; x${verb}`).map(({ name }) => name)).toEqual(['SQL', 'SQL'])
})
