/** What a healthy server cannot be made to show. */
import type { IncomingMessage } from 'node:http'
import { PassThrough } from 'node:stream'
import { expect, test, vi } from 'vitest'
import { DEFAULT_LIMITS, type WorkerEvent } from '#cli/testing/real-cluster/protocol'
import { ApiClient } from '#cli/testing/real-cluster/worker/api-client'
import { EventQueue } from '#cli/testing/real-cluster/worker/event-queue'
import { ResourceWatch } from '#cli/testing/real-cluster/worker/resource-watch'
import { verifySandbox } from '#cli/testing/real-cluster/worker/sandbox'

const options = { ...DEFAULT_LIMITS, context: 'test', namespace: 'ns', alias: 'default', folder: '', timeoutMs: 0 }
const resource = { group: '', version: 'v1', kind: 'Pod', plural: 'pods', namespaced: true }

test('a watch has caught up only when it has reported the writes and deletions that a list shows', async () => {
  const api = new ApiClient('user', options)
  const stream = Object.assign(new PassThrough(), { statusCode: 200 })
  const items: object[] = []
  vi.spyOn(api, 'open').mockResolvedValue(stream as unknown as IncomingMessage)
  let resourceVersion = '1'
  vi.spyOn(api, 'send').mockImplementation(async () => ({
    code: 200,
    body: JSON.stringify({ metadata: { resourceVersion }, items }),
    warnings: [],
  }))
  const watch = new ResourceWatch(api, resource, { onEvent: vi.fn(), onDisconnect: vi.fn() })
  // With a limit of zero, the start does not wait for the connection.
  await watch.start().catch(() => undefined)
  for (const type of ['ADDED', 'DELETED']) {
    resourceVersion += '0'
    const object = { metadata: { name: 'a', uid: 'a', resourceVersion } }
    if (type === 'ADDED') items.push(object)
    else items.pop()
    await expect(watch.catchUp()).rejects.toThrow('does not deliver')
    stream.write(`${JSON.stringify({ type, object })}\n`)
    await vi.waitFor(() => watch.catchUp())
  }
})

test('writes are sorted, but do not overtake another event', () => {
  const write = (resourceVersion: string): WorkerEvent => ({
    type: 'write',
    resource,
    isDeleted: false,
    object: { apiVersion: 'v1', kind: 'Pod', metadata: { name: 'a', resourceVersion } },
  })
  const heartbeat: WorkerEvent = { type: 'heartbeat' }
  const emitted: WorkerEvent[] = []
  const queue = new EventQueue((event) => emitted.push(event))
  queue.pause()
  for (const event of [write('10'), write('9'), heartbeat, write('8')]) queue.add(event)
  expect(emitted).toEqual([])
  queue.resume()
  expect(emitted).toEqual([write('9'), write('10'), heartbeat, write('8')])
})

test.each([
  ['PodSecurity', '/services?', 'kube-orrery refuses it'],
  ['ValidatingAdmissionPolicy', '/pods?', 'violates PodSecurity'],
])('a server without %s is refused', async (plugin, deniedPath, message) => {
  const api = new ApiClient('test', options)
  vi.spyOn(api, 'send').mockImplementation(async ({ path }) => ({
    code: path.includes(deniedPath) ? 403 : 200,
    body: JSON.stringify({ message, status: { allowed: false } }),
    warnings: [],
  }))
  await expect(verifySandbox(api)).rejects.toThrow(`plugin ${plugin} does not guard`)
})
