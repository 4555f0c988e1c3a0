import { assert, expect, onTestFinished, test, vi } from 'vitest'
import type { EventObject } from 'xstate'
import { MachineCrashedError } from '#runtime/actor-system/actor-system'
import { replayRecording } from '#runtime/actor-system/replay/record'
import { createCluster } from '#runtime/cluster/create'

const [SERVER, CLIENT] = ['kube-apiserver/cp-1', 'client/workstation']
const user = { name: 'admin', groups: ['system:masters', 'system:authenticated'] }
const create = { type: 'api.request', user, verb: 'create', resource: 'configmaps', namespace: 'default' }

/** Simulates a bug in whichever actor first reads the property. */
const throwing = <T extends object>(object: T, key: string): T =>
  Object.defineProperty({ ...object }, key, {
    enumerable: true,
    get() {
      throw new Error('injected')
    },
  })

function start(options = {}) {
  const cluster = createCluster({ nodes: 0, ...options })
  const { system } = cluster
  const errors: string[] = []
  const responses: EventObject[] = []
  system.observers.internalErrors.subscribe(({ message }) => errors.push(message))
  system.bindExternal(CLIENT, ({ event }) => responses.push(event))
  const call = (event: EventObject, to = SERVER): void => {
    system.operate({ op: 'call', to, event, from: CLIENT })
    cluster.run('30s')
  }
  return {
    cluster,
    errors,
    answers: responses,
    call,
    starts: (address: string) => system.internals.incarnations.get(address),
  }
}

test('exceptions propagate by default', () => {
  expect(() => start().call(throwing(create, 'user'))).toThrow(MachineCrashedError)
})

test.each([
  ['kube-apiserver', () => throwing(create, 'user')],
  ['api-request', () => ({ ...create, body: throwing({ metadata: { name: 'a' } }, 'data') })],
])('an exception in %s fails only its request, and the run replays', (machine, request) => {
  const { cluster, errors, answers, call, starts } = start({ strict: false })
  call(request())
  expect(answers).toMatchObject([{ code: 500, status: { reason: 'InternalError' } }])
  expect(errors).toEqual([expect.stringContaining(`(${machine})`)])
  expect(starts(SERVER)).toBe(1)
  expect(cluster.system.addresses.filter((address) => address.startsWith('request/'))).toEqual([])
  const { system } = createCluster(cluster.recording.setting)
  replayRecording(system, cluster.recording)
  expect(system.counts.delivered).toBe(cluster.system.counts.delivered)
})

test('an exception elsewhere crashes only that process, which restarts', () => {
  const { errors, call, starts } = start({ strict: false })
  call(throwing({ type: 'etcd.Range' }, 'key'), 'etcd/cp-1')
  expect(errors).toEqual([expect.stringMatching(/actor etcd\/cp-1 .*injected$/)])
  expect([starts('etcd/cp-1'), starts(SERVER)]).toEqual([2, 1])
})

test('a discarded recording is an error rather than an empty one', () => {
  const { cluster } = start()
  cluster.system.discardRecording()
  expect(() => cluster.recording).toThrow('no recording')
})

test.each([
  ['quota-evaluator', { ...create, body: { metadata: { name: 'a' } } }],
  [
    'disruption-claim',
    { ...create, resource: 'pods', name: 'a', subresource: 'eviction', body: { metadata: { name: 'a' } } },
  ],
])('an exception in %s fails its request, and the next one succeeds', (machine, request) => {
  const { cluster, errors, answers, call, starts } = start({ strict: false, nodes: 1 })
  cluster.apply(`
{ apiVersion: v1, kind: Pod, metadata: { name: a }, spec: { containers: [{ name: c, image: nginx }] } }
---
{ apiVersion: v1, kind: ResourceQuota, metadata: { name: a }, spec: { hard: { configmaps: '9' } } }
---
{ apiVersion: policy/v1, kind: PodDisruptionBudget, metadata: { name: a }, spec: { minAvailable: 0, selector: {} } }`)
  cluster.run('20s')
  const logic = cluster.system.internals.logics.get(machine)
  assert(logic)
  const step = logic.step.bind(logic)
  // The machine fails while it holds the request, when the quotas or budgets arrive.
  const spy = vi.spyOn(logic, 'step').mockImplementation((snapshot, event, ...rest) => {
    if (event.type === 'api.response') throw new Error('injected')
    return step(snapshot, event, ...rest)
  })
  onTestFinished(() => spy.mockRestore())
  call(request)
  spy.mockRestore()
  call(request)
  expect(errors).toEqual([expect.stringContaining(`(${machine})`)])
  expect(answers).toMatchObject([
    { code: 500, status: { message: expect.stringContaining('injected') } },
    { code: 201 },
  ])
  expect(starts(SERVER)).toBe(1)
})
