import { expect, test } from 'vitest'
import { createApiProfile } from '#api/schema/profile'
import { resolveFeatures } from '#api/versions/features'

test('builds a ResourceInfo with its schema, names and columns', () => {
  const resource = {
    plural: 'foos',
    singular: 'foo',
    group: 'g',
    version: 'v2',
    kind: 'Foo',
    namespaced: true,
    shortNames: [],
    categories: [],
    verbs: ['get'],
    subresources: [{ name: 'status', kind: 'Foo', verbs: ['get'] }],
    definition: 'x.Foo',
    columns: [{ name: 'Name', type: 'string', format: 'name', priority: 0 }],
  }
  const { resources } = createApiProfile(resolveFeatures(), { 'x.Foo': { type: 'object', properties: {} } }, [
    resource,
    { ...resource, definition: 'x.Missing' },
  ])
  expect(resources[0]).toMatchObject({
    name: 'foos.g',
    apiVersion: 'g/v2',
    listKind: 'FooList',
    subresources: ['status'],
    schema: { definition: 'x.Foo' },
  })
  expect(resources[0]?.columns).toHaveLength(1)
  expect(resources[1]?.schema['x-kubernetes-preserve-unknown-fields']).toBe(true)
})
