/** The names and the faults of the calls that real clients make to the stand-ins. */
import { beforeAll, describe, expect, test } from 'vitest'
import { loadProgram } from '#cli/programs/load-program'
import { recordTrace } from '#runtime/inspection/recording/recorder'
import { type Cluster, createCluster } from '#runtime/public-api/index'
import { STAND_IN_FOLDER } from './servers.ts'

const images = [
  { image: 'redis', program: await loadProgram(`${STAND_IN_FOLDER}/redis.mjs`) },
  { image: 'postgres', program: await loadProgram(`${STAND_IN_FOLDER}/postgres.mjs`) },
  { image: 'client', program: await loadProgram(new URL('client.mjs', import.meta.url)) },
]
let cluster: Cluster
let requests: ReturnType<typeof recordTrace>['requests']
const call = (path: string) => cluster.request(`http://client${path}`, { timeout: '2m' }).body
const listFeatures = () => cluster.assumptions.map(({ feature }) => feature)

beforeAll(() => {
  cluster = createCluster({ nodes: 1, images })
  cluster.kubectl('run redis --image=redis --port=6379 -- --requirepass secret')
  cluster.kubectl(
    'run postgres --image=postgres --port=5432 --env=POSTGRES_PASSWORD=secret --env=SERIAL_TRANSACTIONS=1',
  )
  cluster.kubectl('run client --image=client --port=80')
  for (const { image } of images) cluster.kubectl(`expose pod ${image}`)
  cluster.waitForReady()
  cluster.run('5s')
  requests = recordTrace(cluster, () => call('/everything')).requests
}, 300_000)

test('a trace names each command and statement, and no value', () => {
  const listLabels = (lane: string) => requests.filter(({ to }) => to === lane).map(({ label }) => label)
  expect(listLabels('pod/redis').slice(-3)).toEqual(['SET', 'GET, ZADD', 'MULTI, INCR, EXPIRE, EXEC'])
  expect(listLabels('pod/postgres')).toEqual([
    'StartupMessage',
    'PasswordMessage',
    'CREATE TABLE orders, UPDATE orders',
    'INSERT INTO orders',
    'SELECT FROM orders',
    'INSERT INTO orders',
  ])
  expect(JSON.stringify(requests)).not.toMatch(/secret|"data"/i)
})

test('the stand-ins raise no assumptions about missing files', () => {
  expect(listFeatures()).not.toContain('program-file')
})

describe('a second client of PostgreSQL that is paused for a minute', () => {
  beforeAll(() => {
    cluster.kubectl('run other --image=client --port=80')
    cluster.kubectl('expose pod other')
    cluster.run('10s')
  })

  /** The transaction takes 2 s. */
  function pauseAfter(timeout: '1s' | '5s') {
    cluster.request('http://other/slow-transaction', { timeout })
    return cluster.faults.inject({ kind: 'pause', pods: 'pod/other', duration: '1m' })
  }

  test('delays nobody after its transaction', () => {
    const pause = pauseAfter('5s')
    expect(call('/count-slow')).toBe('1 after 0s')
    expect(listFeatures()).not.toContain('stand-in-limit')
    pause.stop()
  })

  test('delays a query until it commits, which is reported as a limit of the stand-in', () => {
    pauseAfter('1s')
    expect(call('/count-slow')).toBe('2 after 60s')
    expect(listFeatures()).toContain('stand-in-limit')
    expect(listFeatures()).not.toContain('unsupported-call')
  })

  test('is rolled back when it is killed', () => {
    pauseAfter('1s')
    cluster.faults.inject({ kind: 'crash', pods: 'pod/other' })
    expect(call('/count-slow')).toBe('2 after 0s')
  })
})

const GET = { system: 'redis:6379', call: 'GET' }
const INSERT = { system: 'postgres:5432', call: 'INSERT INTO orders' }

test.for([{ silent: true }, { stall: true }])('both clients recover a minute after a generated %j', (fields) => {
  for (const filter of [GET, INSERT])
    cluster.faults.inject({ kind: 'lose-response', ...fields, ...filter, times: 1 }, { owner: 'generated' })
  expect(['/get', '/insert', '/insert'].map(call)).toEqual(['secret after 60s', 'ECONNRESET after 60s', '1 after 0s'])
  expect(listFeatures()).toContain('missing-timeout')
})

test('a query may wait for the transaction of a silent connection', () => {
  cluster.faults.inject({ kind: 'lose-response', silent: true, ...INSERT, times: 1 }, { owner: 'generated' })
  cluster.request('http://client/transaction', { timeout: '10s' })
  expect(call('/insert')).toBe('1 after 50s')
  expect(listFeatures()).not.toContain('unsupported-call')
})

test('an outage of one database spares the other', () => {
  const postgres = cluster.faults.inject({ kind: 'fail-request', system: INSERT.system, refuse: true })
  expect(['/insert', '/get'].map(call)).toEqual(['ECONNREFUSED after 0s', 'secret after 0s'])
  postgres.stop()
  cluster.faults.inject({ kind: 'fail-request', system: GET.system, refuse: true, duration: '5s' })
  expect(['/insert', '/get'].map(call)).toEqual(['1 after 0s', expect.stringMatching(/^secret after [5-9]s/)])
})

test('a silent connection is reset when its server closes it', () => {
  cluster.faults.inject({ kind: 'lose-response', silent: true, system: GET.system, call: 'QUIT', times: 1 })
  expect(call('/quit')).toBe('ECONNRESET after 0s')
})
