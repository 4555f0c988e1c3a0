/** What a healthy server cannot be made to show. */
import { expect, test, vi } from 'vitest'
import type { WorkerEvent } from '#cli/real-cluster/protocol'
import { ApiClient } from '#cli/real-cluster/worker/api-client'
import { EventQueue } from '#cli/real-cluster/worker/event-queue'
import { verifySandbox } from '#cli/real-cluster/worker/sandbox'

test('writes are sorted, but do not overtake another event', () => {
  const resource = { group: '', version: 'v1', kind: 'Pod', plural: 'pods', namespaced: true }
  const write = (resourceVersion: string): WorkerEvent => ({
    type: 'write',
    resource,
    isDeleted: false,
    object: { metadata: { name: 'a', resourceVersion } },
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
  const api = new ApiClient('test', { context: 'test', namespace: 'ns', folder: '', timeoutMs: 0 })
  vi.spyOn(api, 'send').mockImplementation(async ({ path }) => ({
    code: path.includes(deniedPath) ? 403 : 200,
    body: JSON.stringify({ message, status: { allowed: false } }),
    warnings: [],
  }))
  await expect(verifySandbox(api)).rejects.toThrow(`plugin ${plugin} does not guard`)
})
