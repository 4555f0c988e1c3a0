import { once } from 'node:events'
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import { type ClientOptions, WebSocket } from 'ws'
import { type RunningServer, startServer } from '#cli/serve/start-server'
import { listWatchedResources } from '#runtime/faults/kinds/clients'
import { CONFIG_MAPS, createClient } from './client.ts'

let server: RunningServer
beforeAll(async () => {
  server = await startServer({ apiOnly: true, speed: 'paused' })
  for (const name of 'ab') await createClient(server).create(name)
})
afterAll(() => server.close())

const poll = <T>(read: () => T) => expect.poll(read, { timeout: 120_000, interval: 5 })
const listWatches = () => listWatchedResources(server.cluster.system, 'kubernetes-admin')

function watch(query = '', options: ClientOptions = {}) {
  const url = `${server.url}${CONFIG_MAPS}?watch=true${query}`
  const socket = new WebSocket(url, { ...server.tls, origin: server.url, ...options })
  const messages: unknown[] = []
  socket.on('message', (data, isBinary) => messages.push(isBinary ? data : JSON.parse(String(data))))
  onTestFinished(() => socket.terminate())
  return { socket, messages }
}

test('each event is one text message, and closing the socket ends the watch', async () => {
  const { socket, messages } = watch()
  await poll(() => messages).toMatchObject(
    ['a', 'b'].map((name) => ({ type: 'ADDED', object: { metadata: { name } } })),
  )
  expect(listWatches()).toEqual(['configmaps'])
  socket.close()
  await poll(listWatches).toEqual([])
})

test('each protobuf event is one binary message without a length prefix', async () => {
  const { messages } = watch('', { headers: { accept: 'application/vnd.kubernetes.protobuf' } })
  await poll(() => messages.map((message) => String(message).slice(0, 7))).toEqual(['\n\x05ADDED', '\n\x05ADDED'])
})

test.each([
  [{}, 1_006, []],
  [{ status: 410 }, 1_000, [{ type: 'ERROR', object: { code: 410 } }]],
] as const)('break-watch %j closes a watch without events with the code %d', async (fields, code, expected) => {
  const { socket, messages } = watch('&labelSelector=none')
  await once(socket, 'open')
  const closed = once(socket, 'close')
  await createClient(server).send('POST', '/orrery/faults/inject', { kind: 'break-watch', ...fields })
  expect((await closed)[0]).toBe(code)
  expect(messages).toMatchObject(expected)
})

test.each([
  ['an unknown field selector', '&fieldSelector=a=b', {}, 400],
  ['no credentials', '', { cert: '', key: '' }, 403],
  ['no origin', '', { origin: '' }, 403],
])('a watch with %s fails the handshake', async (_, query, options, code) => {
  await expect(once(watch(query, options).socket, 'open')).rejects.toThrow(`response: ${code}`)
  await poll(listWatches).toEqual([])
})
