import { expect, test } from 'vitest'
import { EMPTY_MVCC_STORE, type MvccStore } from '#machines/control-plane/etcd/mvcc/store'
import { appendKeyVersion } from '#machines/control-plane/etcd/mvcc/versions'
import { createObjectHistory } from '#runtime/cluster-state/queries/object-history'
import { profile } from '#test/support/profile'

const pod = (name: string, generation = 1) => ({ apiVersion: 'v1', kind: 'Pod', metadata: { name, generation } })

/** Each write has its own revision, and one without a value is a deletion. */
function createStore(...writes: [path: string, value?: unknown][]): MvccStore {
  let { keys } = EMPTY_MVCC_STORE
  for (const [i, [path, value]] of writes.entries()) {
    const key = `/registry/${path}`
    const createRevision = writes.findIndex(([other]) => other === path) + 1
    keys = keys.set(
      key,
      appendKeyVersion(keys.get(key), { key, value, createRevision, modRevision: i + 1, version: value ? 1 : 0 }),
    )
  }
  return { ...EMPTY_MVCC_STORE, keys, revision: writes.length }
}

test('a deleted object keeps its versions, and a value that is no object is left out', () => {
  const store = createStore(['pods/n/a', pod('a')], ['pods/n/a', pod('a', 2)], ['pods/n/a'], ['pods/n/b', 'text'])
  const history = createObjectHistory([store], profile)
  expect(history.list('pods')).toEqual([pod('a', 2)])
  expect(history.listVersions('pods')).toEqual([pod('a', 2), pod('a')])
  expect(history.find('pods', 'a', 'n')).toEqual(pod('a', 2))
  expect(history.find('pods', 'a', 'other')).toBeUndefined()
})

test('the last store that has an object gives its last version', () => {
  const stores = [createStore(['pods/n/a', pod('a')], ['pods/n/b', pod('b')]), createStore(['pods/n/a', pod('a', 2)])]
  expect(createObjectHistory(stores, profile).list('pods')).toEqual([pod('a', 2), pod('b')])
})

test('a custom resource is found although it is no longer served', () => {
  const history = createObjectHistory([createStore(['example.com/widgets/n/a', pod('a')])], profile)
  expect(history.list('widgets.example.com')).toHaveLength(1)
  expect(history.list('gadgets.example.com')).toEqual([])
})

test('objects have coexisted if one revision had both', () => {
  const [a, b, c] = [pod('a'), pod('b'), pod('c')]
  const history = createObjectHistory(
    [createStore(['pods/n/a', a], ['pods/n/b', b], ['pods/n/a'], ['pods/n/c', c])],
    profile,
  )
  expect(history.list('pods').filter((each) => history.haveCoexisted(a, each))).toEqual([a, b])
  expect(history.list('pods').filter((each) => history.haveCoexisted(c, each))).toEqual([b, c])
})
