/** Fixtures: Jobs, their pods and informer caches. Syncs run one day after the epoch. */

import { SortedMap } from '#actor-model/base/sorted-map'
import { createInformerCache, replaceCacheContents } from '#client/cache/store'
import type { InformerCaches } from '#protocol/cache'
import type { ApiObject, batch, Job, Pod } from '#protocol/objects'
import { makePod } from '#test/support/make-pod'

export const NOW_MS = 86_400_000
export const NOW_TIMESTAMP = '1970-01-02T00:00:00Z'
const POD_LABELS = { 'job-name': 'j' }
const INDEX = 'batch.kubernetes.io/job-completion-index'
const FINALIZERS = ['batch.kubernetes.io/job-tracking']

export const makeJob = (spec: Partial<batch.JobSpec> = {}, status: batch.JobStatus = {}, metadata: object = {}): Job =>
  ({
    apiVersion: 'batch/v1',
    kind: 'Job',
    metadata: { name: 'j', namespace: 'default', uid: 'job', generation: 1, resourceVersion: '5', ...metadata },
    spec: {
      completions: 2,
      parallelism: 2,
      backoffLimit: 6,
      selector: { matchLabels: POD_LABELS },
      template: { metadata: { labels: POD_LABELS }, spec: { restartPolicy: 'Never', containers: [{ name: 'c' }] } },
      ...spec,
    },
    status,
  }) as Job
export const makeIndexedJob = (spec: Partial<batch.JobSpec> = {}, status: batch.JobStatus = {}): Job =>
  makeJob({ completionMode: 'Indexed', ...spec }, status)

export interface PodOptions {
  readonly phase?: string
  readonly index?: number
  readonly owner?: string | undefined
  readonly ready?: boolean
  readonly deleted?: boolean
  /** Omits the tracking finalizer. */
  readonly withoutFinalizer?: boolean
  readonly exitCode?: number
  readonly finishedAt?: string
  readonly restarts?: number
  readonly labels?: object
  readonly annotations?: object
  readonly conditions?: readonly object[]
  readonly version?: number
  readonly node?: string
}
export function makeJobPod(name: string, options: PodOptions = {}): Pod {
  const {
    phase = 'Running',
    ready = phase === 'Running',
    owner = 'job',
    labels = POD_LABELS,
    node = 'node-1',
  } = options
  const { index, exitCode = phase === 'Failed' ? 1 : 0, finishedAt = NOW_TIMESTAMP, restarts = 0 } = options
  const references = [{ apiVersion: 'batch/v1', kind: 'Job', name: 'j', uid: owner, controller: true }]
  const isFinished = phase === 'Failed' || phase === 'Succeeded'
  return makePod(name, {
    metadata: {
      namespace: 'default',
      uid: `uid-${name}`,
      labels,
      resourceVersion: `${options.version ?? 1}`,
      creationTimestamp: '1970-01-01T00:00:00Z',
      annotations: { ...(index === undefined ? {} : { [INDEX]: `${index}` }), ...options.annotations },
      ...(options.withoutFinalizer === true ? {} : { finalizers: FINALIZERS }),
      ...('owner' in options && options.owner === undefined ? {} : { ownerReferences: references }),
      ...(options.deleted === true ? { deletionTimestamp: NOW_TIMESTAMP } : {}),
    },
    spec: { containers: [], nodeName: node },
    status: {
      phase,
      conditions: [
        { type: 'Ready', status: ready ? 'True' : 'False', lastTransitionTime: NOW_TIMESTAMP },
        ...(options.conditions ?? []),
      ],
      containerStatuses: [
        {
          name: 'c',
          restartCount: restarts,
          state: isFinished ? { terminated: { exitCode, finishedAt } } : { running: {} },
        },
      ],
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

export const makeCaches = (jobs: readonly Job[], pods: readonly Pod[], version = '10'): InformerCaches =>
  ({
    'jobs.batch': makeCache('jobs.batch', jobs, version),
    pods: makeCache('pods', pods, version),
  }) as unknown as InformerCaches
