import { expect, test } from 'vitest'
import { setup } from 'xstate'
import { createActionHelpers, initialContext, respond, send } from '#actor-model/contract'
import type { PermitRequest, PermitResponse } from '#protocol/extender'
import { createCluster } from '#runtime/cluster/create'

interface Context {
  readonly waiting: readonly string[]
}
const { updateWithEffects } = createActionHelpers<Context, PermitRequest>()
const GANG_SIZE = 3

/** A Permit plugin that holds pods until three have arrived. */
const gang = setup({
  types: { context: {} as Context, events: {} as PermitRequest, input: {} as unknown },
  actions: {
    'add pod to gang': updateWithEffects('permit.request', ({ waiting }, { waiter }, { from, call }) => {
      const permit: PermitResponse = { type: 'permit.response', verdict: 'wait', timeout: '1m' }
      const allowed = { type: 'permit.allowed', plugin: 'gang' }
      if (waiting.length + 1 < GANG_SIZE) return [{ waiting: [...waiting, waiter] }, respond(from, call, permit)]
      return [
        { waiting: [] },
        [respond(from, call, { ...permit, verdict: 'allow' }), ...waiting.map((member) => send(member, allowed))],
      ]
    }),
  },
}).createMachine({
  id: 'gang',
  context: initialContext(() => ({ waiting: [] })),
  initial: 'gathering',
  states: { gathering: { on: { 'permit.request': { actions: 'add pod to gang' } } } },
})

const pod = (name: string) => `
apiVersion: v1
kind: Pod
metadata: { name: ${name} }
spec: { containers: [{ name: c, image: nginx }] }
---`
const schedulerConfiguration = `
apiVersion: kubescheduler.config.k8s.io/v1
kind: KubeSchedulerConfiguration
profiles: [{ plugins: { permit: { enabled: [{ name: gang }] } } }]
`

test('pods wait on permit until their gang is complete', () => {
  const cluster = createCluster({ nodes: 2, schedulerConfiguration, permitPlugins: [gang] })
  cluster.apply(pod('a') + pod('b'))
  cluster.run('20s')
  const getNodeName = (name: string) => cluster.pod(name).object?.spec.nodeName
  expect(['a', 'b'].map(getNodeName)).toEqual([undefined, undefined])
  expect(cluster.actor('binding-cycle/cp-1/default/a').getSnapshot().value).toBe('waitingOnPermit')
  cluster.apply(pod('c'))
  cluster.runUntil(() => ['a', 'b', 'c'].every((name) => cluster.pod(name).ready), { within: '30s' })
})

test('a pod is Unschedulable when its Permit wait times out', () => {
  const cluster = createCluster({ nodes: 1, schedulerConfiguration, permitPlugins: [gang] })
  cluster.apply(pod('a'))
  cluster.run('70s')
  const { message, reason } =
    cluster.pod('a').object?.status?.conditions?.find(({ type }) => type === 'PodScheduled') ?? {}
  expect([reason, message]).toEqual([
    'Unschedulable',
    '0/1 nodes are available: 1 rejected due to timeout after waiting 1m0s at plugin gang.',
  ])
})
