import { expect, test } from 'vitest'
import { deploymentController } from '#machines/control-plane/kube-controller-manager/controllers/deployment/controller'
import type { ApiObject } from '#protocol/objects'
import { makeCaches, makeDeployment, makePodOwnedBy, makeReplicaSet } from './fixtures.ts'

const set = makeReplicaSet('img:1', 4)
const orphan = (labels: Record<string, string>) => ({
  ...set,
  metadata: { ...set.metadata, ownerReferences: [], labels },
})
const getEnqueuedKeys = (
  resource: string,
  previous: ApiObject | undefined,
  current: ApiObject | undefined,
  view = makeCaches([makeDeployment()], [set]),
) => deploymentController.mapToKeys(resource, { key: 'default/x', previous, current }, view)

test('a change to a Deployment or one of its ReplicaSets enqueues the Deployment', () => {
  expect(getEnqueuedKeys('deployments.apps', undefined, makeDeployment())).toEqual(['default/x'])
  expect(getEnqueuedKeys('replicasets.apps', set, set)).toEqual(['default/web'])
  expect(getEnqueuedKeys('replicasets.apps', set, undefined)).toEqual(['default/web'])
})

test('a new or changed orphan enqueues the Deployments that could adopt it', () => {
  expect(getEnqueuedKeys('replicasets.apps', undefined, orphan({ app: 'web' }))).toEqual(['default/web'])
  expect(getEnqueuedKeys('replicasets.apps', undefined, orphan({ app: 'other' }))).toEqual([])
  expect(getEnqueuedKeys('replicasets.apps', orphan({ app: 'web' }), orphan({ app: 'web' }))).toEqual([])
})

test('deleting the last pod enqueues a Deployment with the Recreate strategy', () => {
  const pod = makePodOwnedBy(set, 'a')
  const recreating = makeDeployment({ strategy: { type: 'Recreate' } })
  expect(getEnqueuedKeys('pods', pod, undefined)).toEqual([])
  expect(getEnqueuedKeys('pods', pod, undefined, makeCaches([recreating], [set]))).toEqual(['default/web'])
  expect(getEnqueuedKeys('pods', pod, undefined, makeCaches([recreating], [set], [makePodOwnedBy(set, 'b')]))).toEqual(
    [],
  )
  expect(getEnqueuedKeys('pods', undefined, undefined, makeCaches([recreating], [set]))).toEqual([])
})
