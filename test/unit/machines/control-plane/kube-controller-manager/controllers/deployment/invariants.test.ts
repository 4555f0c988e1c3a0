import { describe, expect, test } from 'vitest'
import { type CallEffect, call, type Effect } from '#actor-model/contract'
import { deploymentMachine } from '#machines/control-plane/kube-controller-manager/controllers/deployment/deployment'
import { deploymentInvariants } from '#machines/control-plane/kube-controller-manager/controllers/deployment/invariants'
import type { ApiRequest } from '#protocol/api'
import type { ReplicaSet } from '#protocol/objects'
import { objectInput } from '#test/support/fixtures/controllers'
import { startMachine } from '#test/support/machine-harness'
import {
  makeCaches,
  makeDeployment,
  makePodTemplate,
  makeReplicaSet,
  NEW_REPLICA_SET_NAME,
  OLD_REPLICA_SET_NAME,
} from './fixtures.ts'

const REVISION = 'deployment.kubernetes.io/revision'
const PROGRESS = {
  type: 'Progressing',
  status: 'True',
  reason: 'ReplicaSetUpdated',
  lastUpdateTime: '1970-01-01T23:59:00Z',
}
const makeRollingDeployment = (spec: object = {}) =>
  makeDeployment(
    { template: makePodTemplate('img:2'), ...spec },
    { conditions: [PROGRESS] },
    { annotations: { [REVISION]: '2' } },
  )
const makeRevision = (image: string, size: number, available: number, revision: number): ReplicaSet =>
  makeReplicaSet(
    image,
    size,
    { replicas: size, readyReplicas: available, availableReplicas: available },
    { revision, created: revision },
  )

/** Runs a sync up to its first write. The Deployment has 4 replicas, maxSurge 1 and maxUnavailable 1. */
const startSync = (sets: readonly ReplicaSet[], owner = makeRollingDeployment()) =>
  startMachine(deploymentMachine, objectInput('default/web')).on({
    type: 'sync.requested',
    view: makeCaches([owner], sets),
  })
type Harness = ReturnType<typeof startSync>

function findViolations(
  { context, effects: actualEffects }: Harness,
  state: object,
  effects: readonly Effect[] = actualEffects,
): readonly string[] {
  const delivery = {
    self: 'deployment-controller/cp-1/default/web',
    at: 0,
    from: '',
    event: { type: 'sync.requested' },
  }
  return deploymentInvariants.flatMap(
    (invariant) =>
      invariant.findViolation({
        ...delivery,
        before: context,
        after: context,
        previousState: 'idle',
        state,
        effects,
      }) ?? [],
  )
}
/** Returns the pending write with a different `spec.replicas`. */
const withReplicas = ({ effects }: Harness, replicas: number): readonly Effect[] => {
  const { to, event } = effects.find((effect): effect is CallEffect => effect.do === 'call') as CallEffect
  const request = event as ApiRequest
  const set = request.body as ReplicaSet
  return [call(to, { ...request, body: { ...set, spec: { ...set.spec, replicas } } })]
}

describe('scaling up', () => {
  const up = startSync([makeRevision('img:1', 4, 4, 1), makeRevision('img:2', 0, 0, 2)])
  test('within maxSurge is not a violation', () => {
    expect(up.state).toBe('rolling.scalingUpNew')
    expect(findViolations(up, { rolling: 'scalingUpNew' })).toEqual([])
  })
  test('beyond maxSurge is a violation', () => {
    expect(findViolations(up, { rolling: 'scalingUpNew' }, withReplicas(up, 2))).toEqual([
      `scaling ${NEW_REPLICA_SET_NAME} from 0 to 2 makes 6 pods; 5 are allowed`,
    ])
  })
  test('by creating an oversized ReplicaSet is a violation', () => {
    const creating = startSync([makeRevision('img:1', 4, 4, 1)])
    expect([creating.state, findViolations(creating, { creatingReplicaSet: 'creating' })]).toEqual([
      'creatingReplicaSet.creating',
      [],
    ])
    expect(findViolations(creating, { creatingReplicaSet: 'creating' }, withReplicas(creating, 4))).toEqual([
      `scaling ${NEW_REPLICA_SET_NAME} from 0 to 4 makes 8 pods; 5 are allowed`,
    ])
  })
  test('beyond spec.replicas is a violation with the Recreate strategy', () => {
    const recreate = makeRollingDeployment({ strategy: { type: 'Recreate' } })
    const creating = { ...up, context: { ...up.context, deployment: recreate } }
    expect(findViolations(creating, { recreating: 'scalingUpNew' }, withReplicas(up, 1))).toEqual([
      `scaling ${NEW_REPLICA_SET_NAME} from 0 to 1 makes 5 pods; 4 are allowed`,
    ])
  })
})

describe('scaling down', () => {
  const down = startSync([makeRevision('img:1', 4, 4, 1), makeRevision('img:2', 1, 1, 2)])
  test('within maxUnavailable is not a violation', () => {
    expect(down.state).toBe('rolling.scalingDownOld')
    expect(findViolations(down, { rolling: 'scalingDownOld' })).toEqual([])
  })
  test('beyond maxUnavailable is a violation', () => {
    expect(findViolations(down, { rolling: 'scalingDownOld' }, withReplicas(down, 1))).toEqual([
      `scaling ${OLD_REPLICA_SET_NAME} from 4 to 1 leaves 2 available pods; 3 are required`,
    ])
  })
  test('unavailable pods is not a violation', () => {
    const unhealthy = startSync([makeRevision('img:1', 4, 1, 1), makeRevision('img:2', 1, 1, 2)])
    expect(findViolations(unhealthy, { rolling: 'scalingDownOld' }, withReplicas(unhealthy, 1))).toEqual([])
    expect(findViolations(unhealthy, { rolling: 'scalingDownOld' }, withReplicas(unhealthy, 0))).toHaveLength(1)
  })
  test('counts earlier scale-downs in the same sync', () => {
    const sets = [makeRevision('img:1', 2, 2, 1), makeRevision('img:3', 2, 2, 1), makeRevision('img:2', 1, 1, 2)]
    const first = startSync(sets)
    const [old] = first.context.replicaSets as readonly [ReplicaSet, ...ReplicaSet[]]
    const scaledDown = first.context.replicaSets.map((set) =>
      set === old ? { ...set, spec: { ...set.spec, replicas: 0 } } : set,
    )
    const other = sets.find(
      (set) => set.metadata.name !== old.metadata.name && set.status?.replicas === 2,
    ) as ReplicaSet
    const second = { ...first, context: { ...first.context, replicaSets: scaledDown } }
    const write = call('', {
      ...{ type: 'api.request' as const, verb: 'update' as const, resource: 'replicasets.apps' },
      body: { ...other, spec: { ...other.spec, replicas: 1 } },
    })
    expect(findViolations(second, { rolling: 'scalingDownOld' }, [write])).toHaveLength(1)
  })
  test('after a reduction of spec.replicas is exempt', () => {
    expect(findViolations(down, { scaling: 'updatingReplicaSet' }, withReplicas(down, 1))).toEqual([])
  })
})
