import { afterEach, beforeEach, expect, test } from 'vitest'
import { type RunningServer, startServer } from '#cli/serve/start-server'
import type { Fault } from '#runtime/faults/kinds'
import { CONFIG_MAPS, createClient } from './client.ts'

let server: RunningServer
let client: ReturnType<typeof createClient>
beforeEach(async () => {
  server = await startServer({ apiOnly: true, speed: 'paused' })
  client = createClient(server, { 'user-agent': 'operator/v1' })
})
afterEach(() => server.close())

const add = (fault: Fault) =>
  client.send('POST', '/orrery/faults/inject?timeout=32s', { ...fault, clients: 'external' })
const poll = <T>(read: () => T) => expect.poll(read, { timeout: 120_000, interval: 5 })

test('fail-request skips, fails without executing, and is used up', async () => {
  await add({ kind: 'fail-request', status: 503, skip: 1, times: 2 })
  const codes = []
  for (const name of 'abcd') codes.push((await client.create(name)).code)
  expect(codes).toEqual([201, 503, 503, 201])
  expect(await client.listNames()).toEqual(['a', 'd'])
  expect(server.faults.list()).toMatchObject([{ injected: 2, status: 'ended' }])
})

test('each filter selects requests', async () => {
  for (const [field, matching, other] of [
    ['verb', 'create', 'update'],
    ['resource', 'cm', 'pods'],
    ['subresource', '', 'status'],
    ['namespace', 'default', 'shop'],
    ['name', 'name', 'other'],
    ['user', 'kubernetes-admin', 'jane'],
    ['userAgent', 'operator', 'kubectl'],
  ] as const) {
    await add({ kind: 'fail-request', [field]: other })
    expect(await client.create(field.toLowerCase()), field).toMatchObject({ code: 201 })
    await add({ kind: 'fail-request', [field]: matching, times: 1 })
    expect(await client.create(field.toLowerCase()), field).toMatchObject({ code: 500, reason: 'InternalError' })
  }
})

test('fail-request rejects a watch', async () => {
  await add({ kind: 'fail-request', verb: 'watch', status: 403 })
  expect(await client.send('GET', `${CONFIG_MAPS}?watch=1`)).toMatchObject({ code: 403, reason: 'Forbidden' })
})

test.each([
  ['delay-request', []],
  ['delay-response', ['a']],
] as const)('%s waits in simulated time', async (fault, storedMeanwhile) => {
  await add({ kind: fault, verb: 'create', delay: '2m' })
  let code: number | undefined
  void client.create('a').then((response) => (code = response.code))
  await poll(() => server.faults.list()[0]?.injected).toBe(1)
  await server.time.advance('119s')
  expect(await client.listNames()).toEqual(storedMeanwhile)
  expect(code).toBeUndefined()
  await server.time.advance('2s')
  await poll(() => code).toBe(201)
})

test('a delayed request is executed after its client gave up, but not after a restore', async () => {
  server.snapshots.save('clean')
  for (const restores of [true, false]) {
    await add({ kind: 'delay-request', verb: 'create', delay: '1m' })
    const abort = new AbortController()
    const failed = createClient({ ...server, tls: { ...server.tls, signal: abort.signal } })
      .create('a')
      .catch(String)
    await poll(() => server.faults.list()[0]?.injected).toBe(1)
    abort.abort()
    await failed
    expect(await client.listNames()).toEqual([])
    if (restores) server.snapshots.restore('clean')
    await server.time.advance('2m')
    expect(await client.listNames()).toEqual(restores ? [] : ['a'])
  }
})

test('hold-watch buffers open and new watches of one client until it is cleared', async () => {
  const [open, other] = [await client.watch(), await createClient(server).watch()]
  await add({ kind: 'hold-watch', userAgent: 'operator' })
  const later = await client.watch()
  for (const name of 'ba') await client.create(name)
  await client.listNames()
  await poll(() => other).toEqual(['ADDED b', 'ADDED a'])
  expect([open, later]).toEqual([[], []])
  await client.send('POST', '/orrery/faults/stop', { id: 1 })
  await poll(() => [open, later]).toEqual([other, other])
})

test.each([
  [{}, ['reset']],
  [{ status: 410 }, ['ERROR 410', 'end']],
])('break-watch %j drops held events and spares later watches', async (fields, expected) => {
  const events = await client.watch()
  const hold = server.faults.inject({ kind: 'hold-watch' })
  await client.create('a')
  expect(await add({ kind: 'break-watch', ...fields })).toMatchObject({ injected: 1 })
  hold.stop()
  const later = await client.watch()
  await poll(() => [events, later]).toEqual([expected, ['ADDED a']])
})

test('stale-list serves the past, from which a watch catches up, until compaction', async () => {
  await client.create('old')
  await add({ kind: 'stale-list' })
  await client.send('DELETE', `${CONFIG_MAPS}/old`)
  await client.create('new')
  expect(await client.listNames('?resourceVersion=0&limit=500')).toEqual(['old'])
  const events = await client.watch((await client.send('GET', CONFIG_MAPS)).metadata.resourceVersion)
  await poll(() => events).toEqual(['DELETED old', 'ADDED new'])
  await server.time.advance('11m')
  expect(await client.listNames()).toEqual(['new'])
  expect(server.faults.list()).toMatchObject([{ injected: 2, status: 'ended' }])
})

test('invalid faults are rejected', async () => {
  for (const [fault, message] of [
    [{ kind: 'constructor' }, 'unknown fault kind. Choose from'],
    [{ kind: 'fail-request', resource: 'podz' }, 'unknown resource "podz"'],
    [{ kind: 'fail-request', verb: 'POST' }, 'verb: '],
    [{ kind: 'fail-request', status: 200 }, 'from 400 to 599'],
    [{ kind: 'fail-request', user: null }, 'user: '],
    [{ kind: 'fail-request', resource: 'pods/status' }, 'give the subresource or name separately'],
    [{ kind: 'fail-request', resource: 'pods', subresource: 'statsu' }, 'no subresource "statsu"'],
    [{ kind: 'hold-watch', resource: 'nodes', namespace: 'default' }, 'nodes are not namespaced'],
    [{ kind: 'delay-request' }, 'delay: is required'],
    [{ kind: 'delay-request', delay: -1 }, 'delay: expected a duration'],
    [{ kind: 'hold-watch', times: 1 }, 'times: unknown field'],
  ] as const)
    expect(await add(fault as Fault)).toMatchObject({
      kind: 'Status',
      reason: 'BadRequest',
      code: 400,
      message: expect.stringContaining(message),
    })
  expect(await client.send('POST', '/orrery/faults/stop', { id: 1 })).toMatchObject({
    message: expect.stringContaining('no fault 1'),
  })
})
