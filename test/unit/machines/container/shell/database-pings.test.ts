import { expect, test } from 'vitest'
import { createTextFile, emptyFileSystem } from '#machines/container/files'
import { parsePostgresConnection } from '#machines/container/shell/commands/connection-strings'
import { findDatabasePing } from '#machines/container/shell/commands/database-pings'
import { PLACEHOLDER_VALUE } from '#manifests/placeholders'

const files = emptyFileSystem.files
  .set('/etc/hostname', createTextFile('db-0\n'))
  .set('/etc/resolv.conf', createTextFile('nameserver 10.96.0.10\n'))
  .set('/etc/hosts', createTextFile('10.244.0.2 db-0.db db-0\n10.0.0.7 alias\n'))
const isPing = (line: string, variables = {}) =>
  findDatabasePing(line.split(' '), variables, { ...emptyFileSystem, files }) !== undefined

test.each(['db', 'db-1.db', 'alias', '10.244.0.3', 'localhost-db', 'not-localhost', 'db:5432'])(
  'the host %s is remote',
  (host) => {
    expect(isPing(`/opt/postgresql/bin/pg_isready -h ${host}`)).toBe(true)
  },
)

test.each([
  '',
  'localhost',
  'LOCALHOST',
  'ip6-localhost',
  'fd00:1:2:3:4:5:66:77',
  '127.0.0.1',
  '::1',
  '/run',
  'db-0',
  'db-0.db',
  '10.244.0.2',
  'a,b',
  '-q',
  PLACEHOLDER_VALUE,
])('a ping of the host "%s" is an unknown program', (host) => expect(isPing(`pg_isready -h ${host}`)).toBe(false))

test.each([
  './pg_isready -h db',
  'pg_isready -h db extra',
  'pg_isready -h db -U',
  'pg_isready -h db --version',
  'pg_isready -h db -p x',
  'pg_isready -h db -t 1s',
  'redis-cli -h db info',
  'redis-cli ping -h db',
  'redis-cli -u redis://db -p 1 ping',
  'mysqladmin -h db ping shutdown',
  'mysqladmin -h db --protocol=socket ping',
  'mysqladmin -h db --wait=x ping',
])('`%s` is an unknown program', (line) => expect(isPing(line)).toBe(false))

test.each(['PGHOSTADDR', 'PGSERVICE'])('%s leaves the server unknown', (name) => {
  expect(isPing('pg_isready', { PGHOST: 'db' })).toBe(true)
  expect(isPing('pg_isready', { PGHOST: 'db', [name]: 'x' })).toBe(false)
})

test.each([
  ['app', {}],
  ['postgres:///app', {}],
  ['postgres://u:p@db:1/app?sslmode=disable', { host: 'db', port: '1' }],
  ["host = 'db' password='a host=b' port=1", { host: 'db', port: '1' }],
  ['postgres://db/app?port=1', undefined],
  ['postgres://a:1,b:2/app', undefined],
  ['postgresql://db:5433', { host: 'db', port: '5433' }],
  ['host=db port=5433 user=app', { host: 'db', port: '5433' }],
  ['hostaddr = 10.0.0.1', undefined],
  ['jdbc:postgresql://db', undefined],
  ['mysql://db', undefined],
  ['service=app', undefined],
])('the connection string %s gives %j', (text, address) => expect(parsePostgresConnection(text)).toEqual(address))

test("the pod's own name is local without an entry in /etc/hosts, as on the host's network", () => {
  const argv = ['pg_isready', '-h', 'db-0']
  expect(findDatabasePing(argv, {}, { ...emptyFileSystem, files: files.delete('/etc/hosts') })).toBeUndefined()
  expect(findDatabasePing(argv, {}, emptyFileSystem)).toBeDefined()
})
