/** Fixtures for DaemonSet tests: DaemonSets, pods, revisions, nodes and informer caches. */

import { SortedMap } from '#actor-model/base/sorted-map'
import { createInformerCache, replaceCacheContents } from '#client/cache/store'
import { buildTemplatePatch } from '#client/controller/history'
import type { InformerCaches } from '#protocol/cache'
import { type ApiObject, type apps, type DaemonSet, type Node, objectKey, type Pod } from '#protocol/objects'
import { makePod } from '#test/support/make-pod'

export const LABELS = { app: 'log' }
const template = { metadata: { labels: LABELS }, spec: { containers: [{ name: 'c', image: 'img:2' }] } }
export const HASH = 'new'

export const makeDaemonSet = (
  spec: Partial<apps.DaemonSetSpec> = {},
  status: object | undefined = undefined,
  metadata: object = {},
): DaemonSet =>
  ({
    apiVersion: 'apps/v1',
    kind: 'DaemonSet',
    metadata: { name: 'log', namespace: 'default', uid: 'set', generation: 1, resourceVersion: '5', ...metadata },
    spec: {
      selector: { matchLabels: LABELS },
      template,
      updateStrategy: { type: 'RollingUpdate', rollingUpdate: { maxUnavailable: 1, maxSurge: 0 } },
      revisionHistoryLimit: 10,
      ...spec,
    },
    ...(status === undefined ? {} : { status }),
  }) as DaemonSet

export const surgeStrategy = (maxSurge: number | string): Partial<apps.DaemonSetSpec> => ({
  updateStrategy: { type: 'RollingUpdate', rollingUpdate: { maxUnavailable: 0, maxSurge } },
})

export const makeRevision = (number: number, hash = HASH, podTemplate: object = template, metadata: object = {}) => ({
  apiVersion: 'apps/v1',
  kind: 'ControllerRevision',
  metadata: {
    name: `log-${hash}`,
    namespace: 'default',
    uid: `uid-${hash}`,
    labels: { ...LABELS, 'controller-revision-hash': hash },
    ownerReferences: [{ apiVersion: 'apps/v1', kind: 'DaemonSet', name: 'log', uid: 'set', controller: true }],
    ...metadata,
  },
  data: buildTemplatePatch(podTemplate),
  revision: number,
})
export const olderTemplate = { ...template, spec: { containers: [{ name: 'c', image: 'img:1' }] } }

export const makeNode = (name: string, taints: readonly object[] = [], labels: object = {}): Node =>
  ({ apiVersion: 'v1', kind: 'Node', metadata: { name, labels }, spec: { taints } }) as unknown as Node
export const makeTaint = (effect: string) => ({ key: 'x', effect })

export interface PodOptions {
  readonly hash?: string
  readonly ready?: boolean
  readonly since?: string
  readonly phase?: string
  readonly deleted?: boolean
  readonly created?: string
  readonly bound?: boolean
  readonly orphan?: boolean
  readonly version?: number
  readonly labels?: object
}
export const makeDaemonPod = (name: string, nodeName: string, options: PodOptions = {}): Pod => {
  const { hash = HASH, ready = true, phase = 'Running', created = '1970-01-01T00:00:00Z', bound = true } = options
  const owner = { apiVersion: 'apps/v1', kind: 'DaemonSet', name: 'log', uid: 'set', controller: true }
  const terms = [{ matchFields: [{ key: 'metadata.name', operator: 'In', values: [nodeName] }] }]
  const nodeAffinity = { requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms: terms } }
  const lastTransitionTime = options.since ?? '1970-01-01T00:00:00Z'
  return makePod(name, {
    metadata: {
      namespace: 'default',
      uid: `uid-${name}`,
      resourceVersion: `${options.version ?? 1}`,
      creationTimestamp: created,
      labels: options.labels ?? { ...LABELS, 'controller-revision-hash': hash },
      ...(options.orphan === true ? {} : { ownerReferences: [owner] }),
      ...(options.deleted === true ? { deletionTimestamp: '1970-01-01T00:00:01Z' } : {}),
    },
    spec: { containers: [], ...(bound ? { nodeName } : { affinity: { nodeAffinity } }) },
    status: { phase, conditions: [{ type: 'Ready', status: ready ? 'True' : 'False', lastTransitionTime }] },
  })
}

export const indexByKey = <T extends ApiObject>(objects: readonly T[]): SortedMap<T> =>
  SortedMap.of(objects.map((item) => [objectKey(item), item] as const))

const makeCache = (resource: string, objects: readonly ApiObject[], resourceVersion: string) =>
  replaceCacheContents(createInformerCache(resource, ['owner']), {
    view: '',
    resourceVersion,
    objects: indexByKey(objects),
  }).cache

export interface CacheContents {
  readonly sets?: readonly DaemonSet[]
  readonly pods?: readonly Pod[]
  readonly nodes?: readonly Node[]
  readonly revisions?: readonly object[]
  readonly version?: string
}
export const makeCaches = ({
  sets = [],
  pods = [],
  nodes = [],
  revisions = [],
  version = '10',
}: CacheContents): InformerCaches =>
  ({
    'daemonsets.apps': makeCache('daemonsets.apps', sets, version),
    pods: makeCache('pods', pods, version),
    nodes: makeCache('nodes', nodes, version),
    'controllerrevisions.apps': makeCache('controllerrevisions.apps', revisions as readonly ApiObject[], version),
  }) as unknown as InformerCaches
