import { expect, test } from 'vitest'
import { createCluster } from '#runtime/cluster/create'

// The recordings `quota-custom-resources` and `quota-before-crd` cover the resources that CRDs define.
test('a quota counts a resource of the `resources` option', () => {
  const resources = [{ plural: 'books', group: 'a.io', version: 'v1', kind: 'Book', namespaced: true }]
  const cluster = createCluster({ nodes: 0, resources })
  const addBook = (name: string) => cluster.apply(`{apiVersion: a.io/v1, kind: Book, metadata: {name: ${name}}}`)
  cluster.run('10s')
  addBook('a')
  cluster.apply('{apiVersion: v1, kind: ResourceQuota, metadata: {name: q}, spec: {hard: {count/books.a.io: 1}}}')
  cluster.run('2s')
  expect(() => addBook('b')).toThrow('exceeded quota')
  cluster.kubectl('delete book a')
  cluster.run('2s')
  expect(() => addBook('b')).not.toThrow()
})
