import { describe, expect, test } from 'vitest'
import {
  annotateNewReplicaSet,
  applyReplicaSetOwnershipChange,
  dropNoOpScaleOperations,
  formatReplicaSetCreateError,
  formatScalingMessage,
  getCachedDeployment,
  getOwnedReplicaSets,
  hasEmptySelector,
  incrementCollisionCount,
  planReplicaSetOwnershipChanges,
  scaleReplicaSet,
  syncDeploymentRevision,
  withCreateErrorCondition,
  withPausedCondition,
  withReplicaSetCreatedCondition,
} from '#machines/control-plane/kube-controller-manager/controllers/deployment/observed-state'
import { makeCaches, makeDeployment, makeReplicaSet, OLD_REPLICA_SET_NAME } from './fixtures.ts'

const set = makeReplicaSet('img:1', 4)
const summarizeConditions = ({ status }: ReturnType<typeof makeDeployment>) =>
  (status?.conditions ?? []).map(({ status, reason, message }) => [status, reason, message])

test('reads a Deployment, its ReplicaSets and adoptable orphans from the caches', () => {
  const orphan = {
    ...makeReplicaSet('img:2', 0),
    metadata: { ...makeReplicaSet('img:2', 0).metadata, ownerReferences: [] },
  }
  const view = makeCaches([makeDeployment()], [set, orphan])
  expect(getCachedDeployment('default/web', view)?.metadata.uid).toBe('d')
  expect(getOwnedReplicaSets(makeDeployment(), view)).toEqual([set])
  const [claim] = planReplicaSetOwnershipChanges(makeDeployment(), view)
  expect(claim).toEqual({ action: 'adopt', object: orphan })
  if (claim === undefined) return
  expect(applyReplicaSetOwnershipChange([set], claim, true)).toEqual([set, orphan])
  expect(applyReplicaSetOwnershipChange([set], claim, false)).toEqual([set])
  expect(applyReplicaSetOwnershipChange([set], { action: 'release', object: set }, true)).toEqual([])
  expect(getOwnedReplicaSets(makeDeployment(), makeCaches([]))).toEqual([])
})

test('detects an empty selector', () => {
  expect(hasEmptySelector(makeDeployment({ selector: {} }))).toBe(true)
  expect(hasEmptySelector(makeDeployment())).toBe(false)
})

describe('a Deployment records', () => {
  test('that it is paused and resumed', () => {
    const paused = withPausedCondition(makeDeployment({ paused: true }), 0)
    expect(summarizeConditions(paused)).toEqual([['Unknown', 'DeploymentPaused', 'Deployment is paused']])
    expect(withPausedCondition(paused, 9)).toBe(paused)
    const resumed = withPausedCondition(makeDeployment({}, paused.status), 0)
    expect(summarizeConditions(resumed)).toEqual([['Unknown', 'DeploymentResumed', 'Deployment is resumed']])
    const failed = makeDeployment(
      { paused: true },
      { conditions: [{ type: 'Progressing', reason: 'ProgressDeadlineExceeded' }] },
    )
    expect(withPausedCondition(failed, 0)).toBe(failed)
    const { progressDeadlineSeconds: _, ...spec } = makeDeployment({ paused: true }).spec
    const withoutDeadline = { ...makeDeployment(), spec }
    expect(withPausedCondition(withoutDeadline, 0)).toBe(withoutDeadline)
  })

  test('the revision of its new ReplicaSet and the FoundNewReplicaSet reason', () => {
    const synced = syncDeploymentRevision(makeDeployment(), [set], 0)
    expect(synced.metadata.annotations).toEqual({ 'deployment.kubernetes.io/revision': '1' })
    expect(summarizeConditions(synced)).toEqual([
      ['True', 'FoundNewReplicaSet', `Found new replica set "${OLD_REPLICA_SET_NAME}"`],
    ])
    expect(syncDeploymentRevision(synced, [set], 9)).toBe(synced)
    expect(syncDeploymentRevision(synced, [], 9)).toBe(synced)
  })

  test('ReplicaSet creation, creation errors and hash collisions', () => {
    expect(summarizeConditions(withReplicaSetCreatedCondition(makeDeployment(), set, 0))).toEqual([
      ['True', 'NewReplicaSetCreated', `Created new replica set "${OLD_REPLICA_SET_NAME}"`],
    ])
    const withoutDeadline = makeDeployment({ progressDeadlineSeconds: 2_147_483_647 })
    expect(summarizeConditions(withReplicaSetCreatedCondition(withoutDeadline, set, 0))).toEqual([])
    const message = formatReplicaSetCreateError('web-x', 'no')
    expect(summarizeConditions(withCreateErrorCondition(makeDeployment(), message, 0))).toEqual([
      ['False', 'ReplicaSetCreateError', 'Failed to create new replica set "web-x": no'],
    ])
    expect(incrementCollisionCount(incrementCollisionCount(makeDeployment())).status?.collisionCount).toBe(2)
  })
})

describe('a replica set', () => {
  test('gets annotations, revision and minReadySeconds of its Deployment', () => {
    expect(annotateNewReplicaSet(makeDeployment(), [set], set)).toBe(set)
    expect(annotateNewReplicaSet(makeDeployment({ minReadySeconds: 3 }), [set], set).spec.minReadySeconds).toBe(3)
    const withNote = makeDeployment({}, {}, { annotations: { note: 'a' } })
    expect(annotateNewReplicaSet(withNote, [set], set).metadata.annotations?.note).toBe('a')
    const bare = { ...set, metadata: { ...set.metadata, annotations: undefined } } as unknown as typeof set
    const timed = annotateNewReplicaSet(makeDeployment({ minReadySeconds: 3 }), [], bare)
    expect(timed.metadata.annotations).toEqual({ 'deployment.kubernetes.io/revision': '1' })
  })

  test('is updated only when its size or replica annotations change', () => {
    expect(scaleReplicaSet(makeDeployment(), set, 4)).toBe(set)
    expect(scaleReplicaSet(makeDeployment(), set, 3).spec.replicas).toBe(3)
    expect(scaleReplicaSet(makeDeployment({ replicas: 8 }), set, 4).metadata.annotations).toMatchObject({
      'deployment.kubernetes.io/desired-replicas': '8',
      'deployment.kubernetes.io/max-replicas': '10',
    })
    const operations = [
      { name: OLD_REPLICA_SET_NAME, to: 4 },
      { name: OLD_REPLICA_SET_NAME, to: 2 },
      { name: 'unknown', to: 2 },
    ]
    expect(dropNoOpScaleOperations(makeDeployment(), [set], operations)).toEqual([
      { name: OLD_REPLICA_SET_NAME, to: 2 },
    ])
    expect(formatScalingMessage('web', 0, 3)).toBe('Scaled up replica set web from 0 to 3')
    expect(formatScalingMessage('web', 3, 1)).toBe('Scaled down replica set web from 3 to 1')
  })
})
