/** Deployments, their ReplicaSets and the caches that hold them, for tests. */

import { SortedMap } from '#actor-model/base/sorted-map'
import { createInformerCache, replaceCacheContents } from '#client/cache/store'
import { buildNewReplicaSet } from '#machines/control-plane/kube-controller-manager/controllers/deployment/new-replica-set'
import type { InformerCache, InformerCaches } from '#protocol/cache'
import type { ApiObject, apps, Deployment, Pod, ReplicaSet } from '#protocol/objects'
import { makePod } from '#test/support/make-pod'
import { features } from '#test/support/profile'

export const makePodTemplate = (image: string) => ({
  metadata: { labels: { app: 'web' } },
  spec: { containers: [{ name: 'c', image }] },
})
const ROLLING = { type: 'RollingUpdate', rollingUpdate: { maxSurge: '25%', maxUnavailable: '25%' } }

export const makeDeployment = (
  spec: Partial<apps.DeploymentSpec> = {},
  status: object = {},
  metadata: object = {},
): Deployment =>
  ({
    apiVersion: 'apps/v1',
    kind: 'Deployment',
    metadata: { name: 'web', namespace: 'default', uid: 'd', generation: 1, resourceVersion: '3', ...metadata },
    spec: {
      replicas: 4,
      progressDeadlineSeconds: 600,
      revisionHistoryLimit: 10,
      selector: { matchLabels: { app: 'web' } },
      strategy: ROLLING,
      template: makePodTemplate('img:1'),
      ...spec,
    },
    status,
  }) as Deployment

/** Builds the ReplicaSet of a Deployment with this image. All its pods are available by default. */
export function makeReplicaSet(
  image: string,
  size: number,
  status: { readonly replicas?: number; readonly readyReplicas?: number; readonly availableReplicas?: number } = {
    replicas: size,
    readyReplicas: size,
    availableReplicas: size,
  },
  { revision = 1, desired = 4, created = 0, max = 5, ...metadata }: Record<string, unknown> = {},
): ReplicaSet {
  const set = buildNewReplicaSet(makeDeployment({ template: makePodTemplate(image) }), [], features)
  return {
    ...set,
    metadata: {
      ...set.metadata,
      annotations: {
        'deployment.kubernetes.io/revision': String(revision),
        'deployment.kubernetes.io/desired-replicas': String(desired),
        'deployment.kubernetes.io/max-replicas': String(max),
      },
      uid: `uid-${image}`,
      resourceVersion: '4',
      generation: 1,
      creationTimestamp: `1970-01-01T00:00:0${created}Z`,
      ...metadata,
    },
    spec: { ...set.spec, replicas: size },
    status: { replicas: 0, observedGeneration: 1, ...status },
  } as ReplicaSet
}
export const OLD_REPLICA_SET_NAME = makeReplicaSet('img:1', 0).metadata.name
export const NEW_REPLICA_SET_NAME = makeReplicaSet('img:2', 0).metadata.name

export const makeCache = (resource: string, objects: readonly ApiObject[]): InformerCache =>
  replaceCacheContents(createInformerCache(resource, ['owner']), {
    view: '',
    resourceVersion: '10',
    objects: SortedMap.of(
      objects.map((object) => [`${object.metadata.namespace}/${object.metadata.name}`, object] as const),
    ),
  }).cache

export const makeCaches = (
  deployments: readonly Deployment[],
  sets: readonly ReplicaSet[] = [],
  pods: readonly Pod[] = [],
): InformerCaches =>
  ({
    'deployments.apps': makeCache('deployments.apps', deployments),
    'replicasets.apps': makeCache('replicasets.apps', sets),
    pods: makeCache('pods', pods),
  }) as unknown as InformerCaches

/** Builds a pod owned by the ReplicaSet. */
export const makePodOwnedBy = (set: ReplicaSet, name: string, phase = 'Running'): Pod =>
  makePod(name, {
    metadata: {
      namespace: 'default',
      labels: { app: 'web' },
      ownerReferences: [
        { apiVersion: 'apps/v1', kind: 'ReplicaSet', name: set.metadata.name, uid: set.metadata.uid, controller: true },
      ],
    },
    spec: { containers: [] },
    status: { phase },
  })
