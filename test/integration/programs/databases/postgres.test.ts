/** Compares the stand-in for PostgreSQL with the real server. A probe agrees with it, or is reported as not simulated. */
import { execFileSync, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { chmodSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import pg from 'pg'
import { expect, onTestFinished, test } from 'vitest'
import { skipUnlessInstalled } from '#test/support/prerequisites'
import { findFreePort } from '#test/support/real-etcd'
import { STAND_IN_FOLDER, startServer } from './servers.ts'

const READ = 'select n from t where id = 1'
const ADD = 'update t set n = n + 1 where id = 1'

/** A step runs on the first connection, or with `B` on the second. `NAMED` prepares it, and `DROP` cuts the connection. */
const AGREEING = [
  ['/* trace */ begin', ADD, 'rollback', READ],
  ['begin', ADD, 'commit', `B ${READ}`],
  ['begin', 'select 1/0', READ, 'commit', `B ${READ}`],
  ['set default_transaction_read_only = on', `B ${ADD}`, ADD],
  ["set time zone 'Asia/Tokyo'", "B set time zone 'UTC'", 'show timezone', 'B show timezone'],
  ["set time zone interval '+02:00' hour to minute", `B ${READ}`, "select '2020-01-01'::timestamptz::text"],
  ["set app.tenant = 'a'", "B select set_config('app.tenant', 'b', false)", 'show app.tenant', 'B show app.tenant'],
  ['set search_path = other', `B ${READ}`, READ],
  ['NAMED select 1', 'B NAMED select 2', 'NAMED select 1'],
  ['NAMED select 1/0', `B ${READ}`, READ],
  ['select pg_advisory_lock(1)', 'select pg_advisory_unlock(1)', 'B select pg_try_advisory_lock(1)'],
  ['select pg_advisory_lock(2)', 'begin', ADD, 'DROP', 'B select pg_try_advisory_lock(2)', `B ${READ}`],
  ['select count(*) from t', 'select 7/2', 'select 0.1::numeric + 0.2::numeric', 'update t set n = 3000000000'],
  ['insert into t values (1, 5) on conflict do nothing returning id', 'select id from t where id not in (2, null)'],
  ['prepare q as select 1', 'DROP', 'B prepare q as select 2', 'B execute q'],
  ['create sequence s', "select nextval('s')", 'select lastval()'],
  ['create index concurrently on t (n)', 'select current_user, current_database()'],
]

/** Lost updates, write skew, deadlocks, `SKIP LOCKED` and lock timeouts all begin as the first of these. */
const REPORTED: [RegExp, ...string[]][] = [
  [
    /^A query during another connection's transaction/,
    'start transaction',
    'savepoint a',
    'rollback to a',
    ADD,
    `B ${READ}`,
  ],
  [/advisory lock/, 'select pg_try_advisory_lock(1)', 'B select pg_try_advisory_lock(1)'],
  [/temporary table/, 'create temp table mine (x int)', 'B select * from mine'],
  [/LISTEN/, 'listen c', "B notify c, 'hi'"],
  [/cursor/, 'declare c cursor with hold for select 1', 'B fetch c'],
  [/pg_sleep/, "set statement_timeout = '100ms'", 'select pg_sleep(1)'],
  [/pg_backend_pid/, 'select pg_backend_pid()'],
  [/lastval/, 'create sequence s', "select nextval('s')", "B select nextval('s')", 'begin', 'select lastval()'],
  [/currval/, "select nextval('s')", "B select nextval('s')", "select currval('s')"],
  [/alter role/, 'alter role shop set search_path = other'],
  [/session authorization/, 'set session authorization postgres'],
  [/create database/, 'create database other'],
  [/extension/, 'NAMED create extension postgis'],
  [/PREPARE/, 'prepare p as select 1', 'B execute p'],
]

function createDirectory(): string {
  const directory = mkdtempSync(join(tmpdir(), 'orrery-postgres-'))
  chmodSync(directory, 0o777)
  onTestFinished(() => rmSync(directory, { recursive: true }))
  return directory
}

async function startRealServer(): Promise<number> {
  const port = await findFreePort()
  // PostgreSQL refuses to run as root.
  const options = { cwd: createDirectory(), ...(process.getuid?.() === 0 && { uid: 65_534, gid: 65_534 }) }
  execFileSync('initdb', ['--no-sync', '--no-locale', '-A', 'trust', '-U', 'shop', 'data'], options)
  execFileSync('postgres', ['--single', '-F', '-D', 'data', 'postgres'], {
    ...options,
    input: 'create database shop',
    stdio: 'pipe',
  })
  await startServer('postgres', ['-F', '-D', 'data', '-h', '127.0.0.1', '-k', '', '-p', String(port)], options)
  return port
}

async function startStandIn(variables = {}) {
  const port = await findFreePort()
  const env = {
    ...variables,
    PGDATA: createDirectory(),
    PGPORT: String(port),
    POSTGRES_USER: 'shop',
    POSTGRES_PASSWORD: 'secret',
  }
  return { port, takeReports: await startServer(process.execPath, [`${STAND_IN_FOLDER}/postgres.mjs`], { env }) }
}

async function connect(port: number, password = 'secret'): Promise<pg.Client> {
  const client = new pg.Client({ host: '127.0.0.1', port, user: 'shop', password })
  await client.on('error', () => {}).connect()
  return client
}

async function openProbe(port: number) {
  const first = await connect(port)
  const second = await connect(port)
  await first.query(
    'drop table if exists t; create table t (id int primary key, n int); insert into t values (1, 0), (2, 0)',
  )
  async function run(steps: readonly string[]): Promise<unknown[]> {
    const results = []
    for (const step of steps) {
      const client = step.startsWith('B ') ? second : first
      const query = { text: step.replace(/^(B )?(NAMED )?/, ''), ...(step.includes('NAMED') && { name: 'named' }) }
      if (step === 'DROP') await client.end()
      else
        results.push(
          await client.query(query).then(
            ({ rows, rowCount }) => ({ rows, rowCount }),
            ({ code }) => code,
          ),
        )
    }
    return results
  }
  return { run, close: () => Promise.all([first.end(), second.end()]) }
}

test('connections that take turns see what they see in PostgreSQL', async (context) => {
  skipUnlessInstalled(context, 'PostgreSQL', spawnSync('initdb', ['--version']).status === 0)
  const realPort = await startRealServer()
  const { port, takeReports } = await startStandIn()
  for (const steps of AGREEING) {
    const real = await openProbe(realPort)
    const standIn = await openProbe(port)
    expect.soft(await standIn.run(steps), steps.join('; ')).toEqual(await real.run(steps))
    await Promise.all([real.close(), standIn.close()])
  }
  await expect(connect(port, 'wrong')).rejects.toMatchObject({ code: '28P01' })
  expect(takeReports()).toEqual([])
})

test('whatever needs a second session is reported', async () => {
  const { port, takeReports } = await startStandIn()
  for (const [report, ...steps] of REPORTED) {
    const { run, close } = await openProbe(port)
    const results = run(steps)
    await expect.poll(takeReports, { timeout: 30_000 }).toEqual([expect.stringMatching(report)])
    await close()
    await results
  }

  const { connection } = await connect(port)
  const other = await connect(port)
  connection.parse({ name: '', text: READ, types: [] }, false)
  connection.sync()
  await once(connection, 'readyForQuery')
  await other.query(READ)
  connection.bind({}, false)
  connection.sync()
  await expect.poll(takeReports, { timeout: 30_000 }).toEqual([expect.stringMatching(/unnamed statement/)])

  // A streaming client, such as pg-cursor, sends no Sync until it has read all rows.
  connection.parse({ name: '', text: READ, types: [] }, false)
  connection.flush()
  await once(connection, 'parseComplete')
  other.query(READ).catch(() => {})
  await expect.poll(takeReports, { timeout: 30_000 }).toEqual([expect.stringMatching(/MAY_CAUSE_FAILURE.*waits 5 s/)])
})

test('with SERIAL_TRANSACTIONS, a query waits for the end of a transaction', async () => {
  const { port, takeReports } = await startStandIn({ SERIAL_TRANSACTIONS: '1' })
  const { run, close } = await openProbe(port)
  await run(['begin', ADD])
  const read = run([`B ${READ}`])
  await run([ADD, ADD, 'rollback'])
  expect(await read).toMatchObject([{ rows: [{ n: 0 }] }])
  await close()
  expect(takeReports()).toEqual([expect.stringMatching(/ORRERY_WARNING.*hides lost updates/)])
})
