import { expect, test } from 'vitest'
import { findResourceByName, type ResourceInfo } from '#api/schema/schema'
import { compareFields, toFieldSet } from '#machines/control-plane/kube-apiserver/managed-fields/compare'
import { profile } from '#test/support/profile'

const { schema } = findResourceByName(profile, 'deployments.apps') as ResourceInfo

test('returns the fields that a configuration sets', () => {
  const containers = [{ name: 'a', image: 'x' }]
  expect(
    toFieldSet(schema, { metadata: { labels: { a: 'b' } }, spec: { template: { spec: { containers } } } }),
  ).toEqual({
    'f:metadata': { 'f:labels': { 'f:a': {} } },
    'f:spec': {
      'f:template': { 'f:spec': { 'f:containers': { 'k:{"name":"a"}': { '.': {}, 'f:image': {}, 'f:name': {} } } } },
    },
  })
})
test('reports added, modified and removed fields', () => {
  const previous = { spec: { replicas: 1, paused: true } }
  expect(compareFields(schema, previous, { spec: { replicas: 2 }, metadata: { labels: { a: 'b' } } })).toEqual({
    changed: { 'f:metadata': { 'f:labels': { '.': {}, 'f:a': {} } }, 'f:spec': { 'f:replicas': {} } },
    removed: { 'f:spec': { 'f:paused': {} } },
  })
  expect(compareFields(schema, previous, previous)).toEqual({ changed: undefined, removed: undefined })
})
