/** Each row changes a ready object, and gives its status for Helm 3's wait and for Helm 4's. */
import { describe, expect, test } from 'vitest'
import type { ApiObject } from '#protocol/objects'
import { createStatusReader, type ObjectStatus } from '#runtime/cluster/helm/readiness'
import type { ObjectReader } from '#runtime/cluster-state/queries/object-reader'

const [READY, WAITS, FAILS] = ['Current', 'InProgress', 'Failed'] as const
const CREATED = '2026-01-01T00:00:00Z'

interface Situation {
  readonly metadata?: object
  readonly spec?: object
  readonly status?: object
  /** The statuses of the object's pods, or of a Deployment's ReplicaSet. */
  readonly owned?: readonly object[]
  readonly waitForJobs?: boolean
  readonly ageMs?: number
  readonly isMissing?: boolean
}
type Row = readonly [change: Situation, legacy: ObjectStatus, watcher: ObjectStatus]

const TEMPLATE = { metadata: { labels: {} }, spec: { containers: [] } }
const condition = (type: string, status = 'True', reason = '') => ({ type, status, reason })
const having = (...args: Parameters<typeof condition>) => ({ conditions: [condition(...args)] })
const rolling = (rollingUpdate: object) => ({ type: 'RollingUpdate', rollingUpdate })
const progressing = (reason: string) => ({
  conditions: [condition('Available'), condition('Progressing', 'True', reason)],
})
const CRASHING = {
  phase: 'Running',
  conditions: [],
  containerStatuses: [{}, { state: { waiting: { reason: 'CrashLoopBackOff' } } }],
}
const UNSCHEDULABLE = { phase: 'Pending', ...having('PodScheduled', 'False', 'Unschedulable') }
const OUTDATED: Row = [{ metadata: { generation: 2 } }, WAITS, WAITS]
const TWO_READY = { replicas: 2, readyReplicas: 2, availableReplicas: 2, updatedReplicas: 2 }

function readStatus(
  read: ReturnType<typeof createStatusReader>,
  resource: string,
  ready: Situation,
  change: Situation,
) {
  const { owned = [], waitForJobs = false, ageMs = 0, isMissing } = { ...ready, ...change }
  const metadata = { name: 'a', uid: 'a', generation: 1, creationTimestamp: CREATED }
  const live = {
    metadata: { ...metadata, ...change.metadata },
    spec: { template: TEMPLATE, ...ready.spec, ...change.spec },
    status: { observedGeneration: 1, ...ready.status, ...change.status },
  } as unknown as ApiObject
  const children = owned.map((status) => ({
    metadata: { ...metadata, ownerReferences: [{ uid: 'a', controller: true }] },
    spec: { template: TEMPLATE },
    status: { observedGeneration: 1, ...status },
  }))
  const stranger = { metadata, status: CRASHING }
  const ownedResource = resource === 'deployments.apps' ? 'replicasets.apps' : 'pods'
  const reader = {
    list: (name: string) => (name === ownedResource ? [stranger, ...children] : []),
  } as unknown as ObjectReader
  return read(resource, isMissing ? undefined : live, { reader, waitForJobs, nowMs: Date.parse(CREATED) + ageMs })
}

function describeResource(resource: string, ready: Situation, rows: readonly Row[]): void {
  describe(resource, () => {
    test.each<Row>([[{}, READY, READY], ...rows])('%j is %s and %s', (change, legacy, watcher) => {
      expect(readStatus(createStatusReader('legacy'), resource, ready, change)).toBe(legacy)
      expect(readStatus(createStatusReader('watcher'), resource, ready, change)).toBe(watcher)
    })
  })
}

describeResource('widgets.example.com', {}, [
  [{ isMissing: true }, READY, WAITS],
  [{ metadata: { deletionTimestamp: CREATED } }, READY, WAITS],
  [{ metadata: { generation: 2 } }, READY, WAITS],
  [{ status: { observedGeneration: undefined } }, READY, READY],
  [{ status: having('Ready', 'False') }, READY, WAITS],
  [{ status: having('Reconciling') }, READY, WAITS],
  [{ spec: { paused: true }, status: having('Reconciling') }, READY, WAITS],
  [{ status: having('Stalled') }, READY, FAILS],
])

describeResource('pods', { status: { phase: 'Running', ...having('Ready') } }, [
  [{ status: { conditions: [], containerStatuses: [{ state: {} }] }, ageMs: 60_000 }, WAITS, WAITS],
  [{ status: { phase: 'Succeeded', conditions: [] } }, WAITS, READY],
  [{ status: { phase: 'Failed', conditions: [] } }, WAITS, READY],
  [{ status: CRASHING }, WAITS, FAILS],
  [{ isMissing: true }, WAITS, WAITS],
  [{ status: { ...CRASHING, phase: 'Pending' } }, WAITS, WAITS],
  [{ status: UNSCHEDULABLE, ageMs: 15_000 }, WAITS, WAITS],
  [{ status: UNSCHEDULABLE, ageMs: 15_001 }, WAITS, FAILS],
])

describeResource('persistentvolumeclaims', { status: { phase: 'Bound' } }, [
  [{ status: { phase: 'Pending' } }, WAITS, WAITS],
])

describeResource('services', {}, [
  [{ spec: { type: 'LoadBalancer' } }, WAITS, READY],
  [{ spec: { type: 'LoadBalancer', externalIPs: ['192.0.2.1'] } }, READY, READY],
  [{ spec: { type: 'LoadBalancer' }, status: { loadBalancer: { ingress: [{}] } } }, READY, READY],
])

describeResource('jobs.batch', { spec: { completions: 1, backoffLimit: 1 }, status: { startTime: CREATED } }, [
  [{ status: { startTime: undefined } }, READY, WAITS],
  [{ waitForJobs: true, status: { failed: 1 } }, WAITS, WAITS],
  [{ waitForJobs: true, status: { failed: 2, ...having('Failed') } }, FAILS, FAILS],
  [{ waitForJobs: true, status: { succeeded: 1, ...having('Complete') } }, READY, READY],
])

describeResource(
  'deployments.apps',
  {
    spec: { replicas: 2, strategy: rolling({ maxUnavailable: 1, maxSurge: 1 }) },
    status: { ...TWO_READY, ...progressing('NewReplicaSetAvailable') },
    owned: [{ readyReplicas: 2 }],
  },
  [
    OUTDATED,
    [{ spec: { paused: true }, status: { readyReplicas: 0 }, owned: [] }, READY, READY],
    [{ status: { updatedReplicas: 0 }, owned: [] }, WAITS, WAITS],
    [{ status: { readyReplicas: 1 }, owned: [{ readyReplicas: 1 }] }, READY, WAITS],
    [{ status: { readyReplicas: 0 }, owned: [{}] }, WAITS, WAITS],
    [{ status: { replicas: 3 } }, READY, WAITS],
    [{ status: progressing('ReplicaSetUpdated') }, READY, WAITS],
    [{ status: progressing('ProgressDeadlineExceeded') }, READY, FAILS],
    [{ spec: { progressDeadlineSeconds: 2 ** 31 - 1 }, status: having('Available') }, READY, READY],
  ],
)

describeResource(
  'replicasets.apps',
  { spec: { replicas: 2 }, status: { ...TWO_READY, fullyLabeledReplicas: 2 }, owned: [having('Ready')] },
  [
    OUTDATED,
    [{ status: { replicas: 3 } }, READY, WAITS],
    [{ status: having('ReplicaFailure') }, READY, WAITS],
    [{ status: { readyReplicas: 1 }, owned: [having('Ready'), CRASHING] }, WAITS, FAILS],
  ],
)

describeResource(
  'daemonsets.apps',
  {
    spec: { updateStrategy: rolling({ maxUnavailable: '50%' }) },
    status: {
      desiredNumberScheduled: 3,
      currentNumberScheduled: 3,
      updatedNumberScheduled: 3,
      numberAvailable: 3,
      numberReady: 3,
    },
  },
  [
    OUTDATED,
    [{ status: { numberReady: 1 } }, READY, WAITS],
    [{ status: { numberReady: 0 }, owned: [CRASHING] }, WAITS, WAITS],
    [{ status: { updatedNumberScheduled: 2 } }, WAITS, WAITS],
    [{ spec: { updateStrategy: { type: 'OnDelete' } }, status: { numberReady: 0 } }, READY, WAITS],
  ],
)

const STATEFUL_SET = {
  spec: { replicas: 2, updateStrategy: { type: 'RollingUpdate' } },
  status: { ...TWO_READY, currentReplicas: 2, currentRevision: 'a', updateRevision: 'a' },
}
const PARTITIONED = { updateStrategy: rolling({ partition: 1 }) }

describeResource('statefulsets.apps', STATEFUL_SET, [
  OUTDATED,
  [{ status: { replicas: 3 } }, READY, WAITS],
  [{ status: { updateRevision: 'b' } }, WAITS, WAITS],
  [{ status: { readyReplicas: 1 }, owned: [UNSCHEDULABLE], ageMs: 60_000 }, WAITS, WAITS],
  [{ status: { readyReplicas: 1 }, owned: [CRASHING] }, WAITS, FAILS],
  [{ spec: PARTITIONED, status: { updateRevision: 'b', updatedReplicas: 1 } }, READY, READY],
  [{ spec: PARTITIONED, status: { updateRevision: 'b', updatedReplicas: 0 } }, WAITS, WAITS],
  [{ spec: { updateStrategy: { type: 'OnDelete' } }, status: { readyReplicas: 0 }, owned: [CRASHING] }, READY, READY],
])

describeResource('customresourcedefinitions.apiextensions.k8s.io', { status: having('Established') }, [
  [{ status: { conditions: [] } }, WAITS, WAITS],
  [{ status: having('NamesAccepted', 'False') }, READY, FAILS],
])

test('Helm 4 notices a crash loop only when the StatefulSet changes', () => {
  const read = createStatusReader('watcher')
  const readVersion = (resourceVersion: string, owned: object[]) =>
    readStatus(read, 'statefulsets.apps', STATEFUL_SET, {
      metadata: { resourceVersion },
      status: { readyReplicas: 1 },
      owned,
    })
  expect([readVersion('1', []), readVersion('1', [CRASHING]), readVersion('2', [CRASHING])]).toEqual([
    WAITS,
    WAITS,
    FAILS,
  ])
})

test('Helm 4 gives up on an unschedulable pod that does not change', () => {
  const read = createStatusReader('watcher')
  const statuses = [0, 20_000].map((ageMs) => readStatus(read, 'pods', { status: UNSCHEDULABLE }, { ageMs }))
  expect(statuses).toEqual([WAITS, FAILS])
})
