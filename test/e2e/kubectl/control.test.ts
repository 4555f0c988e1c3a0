/** Tests the control endpoints behind `orrery control time` and `orrery control fault`. */
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import type { SimulatedTimeStatus } from '#cli/serve/control-api'
import { postToControlApi } from '#cli/serve/control-client'
import { KubectlSession } from '#test/support/kubectl/session'

let session: KubectlSession
beforeAll(async () => {
  session = await KubectlSession.start('paused', { nodes: 1 })
})
afterAll(() => session.end())

const sendControlRequest = (endpoint: 'time' | 'fault', body: unknown): Promise<SimulatedTimeStatus> =>
  postToControlApi<SimulatedTimeStatus>(join(session.folder, 'kubeconfig'), `/orrery/${endpoint}`, body)
const isReady = (): boolean => session.cluster.node('node-1').ready

test('a paused clock can be advanced, and resumes at its previous speed', async () => {
  const before = await sendControlRequest('time', {})
  expect(before.speed).toBe('paused')
  const after = await sendControlRequest('time', { advance: '1h' })
  expect(after.virtualMs - before.virtualMs).toBe(3_600_000)
  expect((await sendControlRequest('time', { speed: '10x' })).speed).toBe('10x')
  expect((await sendControlRequest('time', { speed: 'paused' })).speed).toBe('paused')
  expect((await sendControlRequest('time', { resume: true })).speed).toBe('10x')
  await sendControlRequest('time', { speed: 'paused' })
})
test('a paused cluster serves requests but makes no other progress', async () => {
  const { virtualMs } = await sendControlRequest('time', {})
  const wait = new Promise((done) => setTimeout(done, 50))
  const spec = { containers: [{ name: 'one', image: 'nginx' }] }
  const pod = { apiVersion: 'v1', kind: 'Pod', metadata: { name: 'waiting' }, spec }
  const path = '/api/v1/namespaces/default/pods'
  await postToControlApi(join(session.folder, 'kubeconfig'), path, pod, 201)
  await wait
  const after = await sendControlRequest('time', {})
  expect(after.virtualMs - virtualMs).toBeLessThan(50)
  expect(session.cluster.pod('waiting').object?.status?.phase).toBe('Pending')
  await sendControlRequest('time', { advance: 10_000 })
  expect(session.cluster.pod('waiting').object?.status?.phase).toBe('Running')
})
test('a node becomes NotReady when powered off and Ready when powered on', async () => {
  await sendControlRequest('fault', { fault: 'power', args: ['off', 'node-1'] })
  await sendControlRequest('time', { advance: 60_000 })
  expect(isReady()).toBe(false)
  await sendControlRequest('fault', { fault: 'power', args: ['on', 'node-1'] })
  await sendControlRequest('time', { advance: 60_000 })
  expect(isReady()).toBe(true)
})
test('restarting a process creates a new incarnation', async () => {
  const getIncarnation = () => session.cluster.system.internals.actors.get('kubelet/node-1')?.incarnation.startSeq
  const before = getIncarnation()
  await sendControlRequest('fault', { fault: 'restart', args: ['kubelet/node-1'] })
  await sendControlRequest('time', { advance: 30_000 })
  expect(getIncarnation()).not.toBe(before)
  await expect(sendControlRequest('fault', { fault: 'start', args: ['kubelet/node-1'] })).rejects.toThrow(
    'is already running',
  )
})
test('rejects invalid requests and lists the valid values', async () => {
  await expect(sendControlRequest('fault', { fault: 'crash', args: ['kubelet/missing'] })).rejects.toThrow(
    'there is no process "kubelet/missing"; did you mean "kubelet/',
  )
  await sendControlRequest('fault', { fault: 'slow-disk', args: ['cp-1', '20ms'] })
  expect(session.cluster.system.internals.hosts.get('cp-1')?.diskMs).toBe(20)
  await sendControlRequest('fault', { fault: 'restore-disk', args: ['cp-1'] })
  await expect(sendControlRequest('fault', { fault: 'slow-disk', args: ['cp-1'] })).rejects.toThrow(
    'slow-disk: latency: is required',
  )
  await expect(sendControlRequest('fault', { fault: 'slow-disk', args: ['cp-1', 'long'] })).rejects.toThrow(
    'slow-disk: latency: expected a duration such as 90s, 2m or 500ms, but got a string',
  )
  await expect(sendControlRequest('fault', { fault: 'explode', args: [] })).rejects.toThrow(
    'choose from crash, restart',
  )
  await expect(sendControlRequest('fault', { fault: 'partition', args: ['nowhere'] })).rejects.toThrow(
    'there is no host "nowhere"',
  )
  await expect(sendControlRequest('time', { speed: 'fast' })).rejects.toThrow('is not a valid pace')
})
test('a request to a powered-off API server does not keep advancing a paused clock', async () => {
  await sendControlRequest('fault', { fault: 'power', args: ['off', 'cp-1'] })
  const before = await sendControlRequest('time', {})
  const pendingRequest = postToControlApi(join(session.folder, 'kubeconfig'), '/api/v1/namespaces', {}, 201).catch(
    () => undefined,
  )
  await new Promise((done) => setTimeout(done, 300))
  const after = await sendControlRequest('time', {})
  expect(after.virtualMs - before.virtualMs).toBeLessThanOrEqual(1_010)
  await sendControlRequest('fault', { fault: 'power', args: ['on', 'cp-1'] })
  await sendControlRequest('time', { advance: 90_000 })
  await pendingRequest
})
