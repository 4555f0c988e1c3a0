/** ReplicaSets, their pods and the caches that hold them, for tests. */

import { SortedMap } from '#actor-model/base/sorted-map'
import { createInformerCache, replaceCacheContents } from '#client/cache/store'
import type { InformerCaches } from '#protocol/cache'
import type { ApiObject, apps, Pod, ReplicaSet } from '#protocol/objects'
import { makePod } from '#test/support/make-pod'

const POD_LABELS = { app: 'web' }
export const makeReplicaSet = (
  spec: Partial<apps.ReplicaSetSpec> = {},
  status: object = { replicas: 0 },
  metadata: object = {},
): ReplicaSet =>
  ({
    apiVersion: 'apps/v1',
    kind: 'ReplicaSet',
    metadata: { name: 'web', namespace: 'default', uid: 'set', generation: 1, resourceVersion: '5', ...metadata },
    spec: {
      replicas: 2,
      selector: { matchLabels: POD_LABELS },
      template: { metadata: { labels: POD_LABELS }, spec: { containers: [{ name: 'c' }] } },
      ...spec,
    },
    status,
  }) as ReplicaSet

export interface PodOptions {
  readonly labels?: object
  readonly owner?: string | undefined
  readonly ready?: boolean
  readonly since?: string
  readonly phase?: string
  readonly node?: string
  readonly deleted?: boolean
  readonly version?: number
  readonly annotations?: object
  readonly restarts?: number
  readonly created?: string
}
export const makeReplicaPod = (name: string, options: PodOptions = {}): Pod => {
  const { labels = POD_LABELS, owner = 'set', ready = true, phase = 'Running', node = 'node-1' } = options
  const references = [{ apiVersion: 'apps/v1', kind: 'ReplicaSet', name: 'web', uid: owner, controller: true }]
  return makePod(name, {
    metadata: {
      namespace: 'default',
      uid: `uid-${name}`,
      labels,
      creationTimestamp: options.created ?? '1970-01-01T00:00:00Z',
      resourceVersion: `${options.version ?? 1}`,
      ...('owner' in options && options.owner === undefined ? {} : { ownerReferences: references }),
      ...(options.annotations === undefined ? {} : { annotations: options.annotations }),
      ...(options.deleted === true ? { deletionTimestamp: '1970-01-01T00:00:01Z' } : {}),
    },
    spec: { containers: [], ...(node === '' ? {} : { nodeName: node }) },
    status: {
      phase,
      conditions: [
        {
          type: 'Ready',
          status: ready ? 'True' : 'False',
          lastTransitionTime: options.since ?? '1970-01-01T00:00:00Z',
        },
      ],
      containerStatuses: [{ restartCount: options.restarts ?? 0 }],
    },
  })
}

const makeCache = (resource: string, objects: readonly ApiObject[], version: string) =>
  replaceCacheContents(createInformerCache(resource, ['owner']), {
    view: '',
    resourceVersion: version,
    objects: SortedMap.of(
      objects.map((object) => [`${object.metadata.namespace}/${object.metadata.name}`, object] as const),
    ),
  }).cache

export const makeCaches = (sets: readonly ReplicaSet[], pods: readonly Pod[], version = '10'): InformerCaches =>
  ({
    'replicasets.apps': makeCache('replicasets.apps', sets, version),
    pods: makeCache('pods', pods, version),
  }) as unknown as InformerCaches
