import { describe, expect, test } from 'vitest'
import { EMPTY_MVCC_STORE, type MvccKeyChange, type MvccStore } from '#machines/control-plane/etcd/mvcc/store'
import { MATCH_ALL_PREDICATE } from '#machines/control-plane/kube-apiserver/watch-cache/selection-predicate'
import { EtcdCommitHistory } from '#runtime/testing/invariants/commit-history'
import { profile as v132 } from '#test/support/profile'

const pod = (name: string, nodeName = 'node-1') => ({
  kind: 'Pod',
  metadata: { name, namespace: 'a' },
  spec: { nodeName },
})
const kv = (name: string, modRevision: number, version: number, value: object) => ({
  ...{ key: `/registry/pods/a/${name}`, value, version, modRevision, createRevision: 3 },
})
const change = (
  name: string,
  revision: number,
  version = 1,
  previous?: object,
  value: object = pod(name),
): MvccKeyChange => ({
  kv: kv(name, revision, version, value),
  prev: previous === undefined ? undefined : kv(name, revision - 1, 1, previous),
})
const createStore = (changes: Readonly<Record<number, readonly MvccKeyChange[]>>): MvccStore =>
  Object.entries(changes).reduce<MvccStore>(
    (store, [revision, list]) => ({
      ...store,
      revision: Number(revision),
      changes: store.changes.with({ revision: Number(revision), changes: list }),
    }),
    EMPTY_MVCC_STORE,
  )
const selectNode = (node: string) => ({
  ...MATCH_ALL_PREDICATE,
  node,
  fields: [{ field: 'spec.nodeName', value: node, equal: true }],
})

describe('CommitHistory', () => {
  const first = [change('x', 3)]
  const second = [change('y', 4)]
  test('records writes and accepts any write before its start revision', () => {
    const history = new EtcdCommitHistory(v132, 2)
    expect(history.recordApplied(undefined, createStore({ 3: first, 4: second }))).toBeUndefined()
    expect(history.revision).toBe(4)
    expect([
      history.hasWrite(1, 'anything'),
      history.hasWrite(3, 'x'),
      history.hasWrite(3, 'y'),
      history.hasWrite(5, 'x'),
    ]).toEqual([true, true, false, false])
  })

  test('detects a member that applies different changes at the same revision', () => {
    const history = new EtcdCommitHistory(v132, 2)
    history.recordApplied(undefined, createStore({ 3: first, 4: second }))
    expect(history.recordApplied(undefined, createStore({ 3: first, 4: second }))).toBeUndefined()
    expect(history.recordApplied(undefined, createStore({ 3: second }))).toBe(
      'revision 3 was /registry/pods/a/x, and now it is /registry/pods/a/y',
    )
    expect(history.recordApplied(createStore({ 3: first }), createStore({ 3: first, 4: first }))).toMatch(
      /^revision 4 was/,
    )
  })

  test('lists the expected watch events for a selection', () => {
    const history = new EtcdCommitHistory(v132, 2)
    const moved = [change('x', 5, 2, pod('x'), pod('x', 'node-2'))]
    const deleted = [change('x', 6, 0, pod('x', 'node-2'))]
    history.recordApplied(undefined, createStore({ 3: first, 4: second, 5: moved, 6: deleted }))
    const listEvents = (selection: typeof MATCH_ALL_PREDICATE, after: number, upTo: number) =>
      history.listChanges('pods', selection, after, upTo).map(({ type, key, revision }) => `${type} ${key} ${revision}`)
    expect(listEvents(MATCH_ALL_PREDICATE, 3, 9)).toEqual(['ADDED a/y 4', 'MODIFIED a/x 5', 'DELETED a/x 6'])
    expect(listEvents(MATCH_ALL_PREDICATE, 2, 3)).toEqual(['ADDED a/x 3'])
    expect(listEvents(selectNode('node-1'), 2, 9)).toEqual(['ADDED a/x 3', 'ADDED a/y 4', 'DELETED a/x 5'])
    expect(listEvents(selectNode('node-2'), 2, 9)).toEqual(['ADDED a/x 5', 'DELETED a/x 6'])
    expect(history.listChanges('nodes', MATCH_ALL_PREDICATE, 0, 9)).toEqual([])
  })
})
