/**
 * What the garbage collector promises about the three kinds of deletion. The objects are ConfigMaps:
 *
 *   owner ─┬─ child ── grandchild    Both set blockOwnerDeletion. A finalizer holds the grandchild.
 *          ├─ loose, plain           Their blockOwnerDeletion is false and absent. Finalizers hold them.
 *          └─ shared ── coowner      It has two owners.
 */
import { type Cluster, type ClusterOptions, createCluster } from 'kube-orrery'
import type { ModelTest } from 'kube-orrery/testing'
import { createMachine } from 'xstate'

export const machine = createMachine({
  id: 'garbage-collector',
  description:
    'An owner has a child, a grandchild that a finalizer holds, and a dependent that it shares with a co-owner.',
  initial: 'owned',
  states: {
    owned: {
      on: {
        referToOwnerUid: { meta: { answer: 'kept' } },
        referToOtherUid: { meta: { answer: 'collected' } },
        changeToOtherUid: { meta: { answer: 'collected' } },
        deleteCoowner: 'coownerGone',
        deleteInBackground: 'ownerGoneAtOnce',
        deleteInForeground: 'ownerWaitsForGrandchild',
        deleteAndOrphan: 'ownerGoneDependentsStay',
      },
    },
    coownerGone: {},
    ownerGoneAtOnce: { on: { releaseGrandchild: 'sharedDependentStays' } },
    ownerWaitsForGrandchild: { on: { releaseGrandchild: 'sharedDependentStays' } },
    ownerGoneDependentsStay: {},
    sharedDependentStays: { on: { deleteCoowner: 'sharedDependentGone' } },
    sharedDependentGone: {},
  },
})

const FINALIZERS = ['example.com/hold']
const NOT_BLOCKING = { blockOwnerDeletion: false }

const create = (c: Cluster, name: string, metadata: object = {}) =>
  c.apply({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name, labels: { test: 'ownership' }, ...metadata } })

function referTo(c: Cluster, name: string, fields: object = { blockOwnerDeletion: true }) {
  const uid = c.get('configmaps', name)?.metadata.uid
  return { apiVersion: 'v1', kind: 'ConfigMap', name, uid, ...fields }
}

function release(c: Cluster, name: string): void {
  if (c.exists('configmaps', name)) c.kubectl.patch(`configmap/${name}`, { metadata: { finalizers: null } })
}

/** Creates a dependent that has each reference in turn, and answers with what has become of it. */
function tryReferences(c: Cluster, ...references: object[]): string {
  for (const reference of references) {
    create(c, 'extra', { labels: {}, ownerReferences: [reference] })
    c.run('5s')
  }
  const answer = c.exists('configmaps', 'extra') ? 'kept' : 'collected'
  c.kubectl('delete configmap extra --ignore-not-found')
  return answer
}

/** Returns a condition on all objects that exist. Each is either `terminating`, or has the listed owners. */
const has = (expected: Record<string, string[] | 'terminating'>) => (c: Cluster) => {
  const objects = c
    .get('configmaps', { namespace: 'default' })
    .filter(({ metadata }) => metadata.labels?.test === 'ownership')
  return (
    objects.length === Object.keys(expected).length &&
    objects.every(({ metadata }) => {
      const owners = metadata.ownerReferences?.map(({ name }) => name) ?? []
      const actual = metadata.deletionTimestamp ? 'terminating' : owners
      return JSON.stringify(actual) === JSON.stringify(expected[metadata.name])
    })
  )
}

const FAMILY = { owner: [], child: ['owner'], grandchild: ['child'], loose: ['owner'], plain: ['owner'] }
const SHARED = { coowner: [], shared: ['coowner'] }
const HELD = { loose: 'terminating', plain: 'terminating' } as const

export const createModel = (clusterOptions: ClusterOptions = {}): ModelTest<typeof machine, Cluster> => ({
  machine,
  setup() {
    const c = createCluster({ nodes: 0, ...clusterOptions })
    create(c, 'owner')
    create(c, 'coowner')
    create(c, 'child', { ownerReferences: [referTo(c, 'owner')] })
    create(c, 'grandchild', { ownerReferences: [referTo(c, 'child')], finalizers: FINALIZERS })
    create(c, 'loose', { ownerReferences: [referTo(c, 'owner', NOT_BLOCKING)], finalizers: FINALIZERS })
    create(c, 'plain', { ownerReferences: [referTo(c, 'owner', {})], finalizers: FINALIZERS })
    create(c, 'shared', { ownerReferences: [referTo(c, 'owner'), referTo(c, 'coowner')] })
    return c
  },
  events: {
    referToOwnerUid: (c) => tryReferences(c, referTo(c, 'owner')),
    referToOtherUid: (c) => tryReferences(c, referTo(c, 'owner', { uid: 'other' })),
    changeToOtherUid: (c) => tryReferences(c, referTo(c, 'owner'), referTo(c, 'owner', { uid: 'other' })),
    deleteInBackground: (c) => c.kubectl('delete configmap owner --cascade=background --wait=false'),
    deleteInForeground: (c) => c.kubectl('delete configmap owner --cascade=foreground --wait=false'),
    deleteAndOrphan: (c) => c.kubectl('delete configmap owner --cascade=orphan --wait=false'),
    releaseGrandchild: (c) => release(c, 'grandchild'),
    deleteCoowner: (c) => c.kubectl('delete configmap coowner'),
  },
  states: {
    owned: has({ ...FAMILY, coowner: [], shared: ['owner', 'coowner'] }),
    coownerGone: has({ ...FAMILY, shared: ['owner'] }),
    ownerGoneAtOnce: has({ ...SHARED, ...HELD, grandchild: 'terminating' }),
    ownerWaitsForGrandchild: has({
      ...SHARED,
      ...HELD,
      owner: 'terminating',
      child: 'terminating',
      grandchild: 'terminating',
    }),
    ownerGoneDependentsStay: has({ ...SHARED, child: [], grandchild: ['child'], loose: [], plain: [] }),
    sharedDependentStays: has({ ...SHARED, ...HELD }),
    sharedDependentGone: has(HELD),
  },
  // On a real cluster, a finalizer would keep the test's namespace from being deleted.
  teardown: (c) => ['grandchild', 'loose', 'plain'].forEach((name) => release(c, name)),
  within: '20s',
  stableFor: '5s',
})

export default createModel()
