import { expect, test } from 'vitest'
import { filterInformerDeltas } from '#client/cache/subscriptions'
import type { CacheDelta } from '#protocol/cache'
import type { ApiObject } from '#protocol/objects'

const pod = (phase: string, resourceVersion = '1'): ApiObject =>
  ({
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name: 'a', namespace: 'default', uid: 'a', resourceVersion },
    status: { phase },
  }) as ApiObject
const delta = (previous: ApiObject | undefined, current: ApiObject | undefined): CacheDelta => ({
  key: 'default/a',
  previous,
  current,
})
const [added, updated, terminated, deleted] = [
  delta(undefined, pod('Running')),
  delta(pod('Running'), pod('Running', '2')),
  delta(pod('Running'), pod('Failed')),
  delta(pod('Failed'), undefined),
]
const allDeltas = [added, updated, terminated, deleted]

test('returns the same array without a filter', () => {
  expect(filterInformerDeltas(undefined, allDeltas)).toBe(allDeltas)
})
test.each([
  ['deletions', [deleted]],
  ['terminations', [terminated, deleted]],
  ['ownership', [added, deleted]],
  ['initial-list', []],
] as const)('the %s filter selects the matching deltas', (only, expected) => {
  expect(filterInformerDeltas(only, allDeltas)).toEqual(expected)
})
test('a running pod counts as terminated once its grace period is zero', () => {
  const terminating = (deletionGracePeriodSeconds: number): ApiObject => {
    const { metadata, ...rest } = pod('Running')
    return { ...rest, metadata: { ...metadata, deletionTimestamp: '1970-01-01T00:00:00Z', deletionGracePeriodSeconds } }
  }
  const [graceful, released] = [delta(pod('Running'), terminating(30)), delta(terminating(30), terminating(0))]
  expect(filterInformerDeltas('terminations', [graceful, released])).toEqual([released])
})
test('the pods-with-claims filter selects pods that use a PVC', () => {
  const claiming = { ...pod('Running'), spec: { volumes: [{ name: 'v', persistentVolumeClaim: { claimName: 'c' } }] } }
  const [claimantAdded, claimantDeleted] = [delta(undefined, claiming), delta(claiming, undefined)]
  expect(filterInformerDeltas('pods-with-claims', [added, claimantAdded, deleted, claimantDeleted])).toEqual([
    claimantAdded,
    claimantDeleted,
  ])
})
test('returns the same array if every delta matches', () => {
  const deltas = [deleted]
  expect(filterInformerDeltas('deletions', deltas)).toBe(deltas)
})

test('the controlledBy filter selects orphans and objects controlled by that kind', () => {
  const owned = (kind: string): ApiObject => {
    const ownerReferences = [{ apiVersion: 'apps/v1', kind, name: 'o', uid: 'o', controller: true }]
    return { ...pod('Running'), metadata: { ...pod('Running').metadata, ownerReferences } }
  }
  const [ours, theirs, released] = [
    delta(undefined, owned('Job')),
    delta(undefined, owned('ReplicaSet')),
    delta(owned('ReplicaSet'), pod('Running')),
  ]
  expect(filterInformerDeltas({ controlledBy: 'Job' }, [ours, theirs, released])).toEqual([ours, released])
})

test('the placement filter selects added and removed nodes, and label or taint changes', () => {
  const node = (labels: object, taints: readonly object[], status: object = {}): ApiObject =>
    ({
      apiVersion: 'v1',
      kind: 'Node',
      metadata: { name: 'a', labels },
      spec: { taints },
      status,
    }) as unknown as ApiObject
  const plain = node({}, [])
  const [nodeAdded, labelled, tainted, nodeRemoved] = [
    delta(undefined, plain),
    delta(plain, node({ disk: 'ssd' }, [])),
    delta(plain, node({}, [{ key: 'x', effect: 'NoSchedule' }])),
    delta(plain, undefined),
  ]
  const reported = delta(plain, node({}, [], { conditions: [{ type: 'Ready', status: 'True' }] }))
  expect(filterInformerDeltas('placement', [nodeAdded, labelled, reported, tainted, nodeRemoved])).toEqual([
    nodeAdded,
    labelled,
    tainted,
    nodeRemoved,
  ])
})
