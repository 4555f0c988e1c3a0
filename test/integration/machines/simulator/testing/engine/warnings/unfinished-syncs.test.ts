import { expect, test } from 'vitest'
import { setup } from 'xstate'
import { defineQueueController } from '#client/controller/registration'
import { buildGetRequest } from '#client/requests'
import { createCluster } from '#machines/index'
import type { ObjectReconcilerInput, SyncRequested } from '#protocol/cache'
import { call, createActionHelpers } from '#runtime/actor/contract'
import { runTest } from '#testing/engine/run'

const { effect } = createActionHelpers<ObjectReconcilerInput, SyncRequested>()
const getSecret = effect(({ apiserver, user }) =>
  call(apiserver, buildGetRequest(user, { resource: 'secrets', namespace: 'default', name: 'a' })),
)
const machine = setup({
  types: {} as { context: ObjectReconcilerInput; input: ObjectReconcilerInput; events: SyncRequested },
  actions: { getSecret },
}).createMachine({
  id: 'stuck-secret',
  context: ({ input }) => input,
  initial: 'idle',
  states: {
    idle: { on: { 'sync.requested': 'waiting' } },
    waiting: { after: { 2_000: 'reading' } },
    reading: { entry: 'getSecret' },
  },
})

const controller = defineQueueController(
  {
    name: 'stuck',
    resource: 'secrets',
    object: 'stuck-secret',
    workers: 1,
    caches: [{ resource: 'secrets' }],
    mapToKeys: (_, { key }) => [key],
  },
  machine,
)

test.each([
  [5_000, []],
  [20_000, [expect.stringMatching(/stuck controller did not finish its sync of default\/a.*finishSync/)]],
])('warns only of an overdue sync (open for %d ms)', (durationMs, expected) => {
  const { result } = runTest(
    createCluster({ nodes: 1, controllers: [controller] }),
    ({ cluster }) => {
      cluster.apply('{apiVersion: v1, kind: Secret, metadata: {name: a}}')
      cluster.run(durationMs)
    },
    { lookAhead: 0 },
  )
  expect(result.warnings.map(({ message }) => message)).toEqual(expected)
})

test.each(['kube-apiserver/cp-1', 'kube-controller-manager/cp-1'])(
  'does not blame a sync while %s is paused',
  (process) => {
    const { result } = runTest(
      createCluster({ nodes: 1, controllers: [controller] }),
      ({ cluster }) => {
        cluster.apply('{apiVersion: v1, kind: Secret, metadata: {name: a}}')
        cluster.run('1.9s')
        cluster.faults.pause(process)
        cluster.run('8.5s')
      },
      { lookAhead: 0 },
    )
    expect(result.warnings.map(({ property }) => property)).not.toContain('the stuck controller finishes its syncs')
  },
)
