import { expect, test } from 'vitest'
import { SortedMap } from '#actor-model/base/sorted-map'
import { discoverCustomResources, mergeDiscoveredResources, toDiscoveredResources } from '#client/discovery'
import { makeCrd, makeObject, WIDGETS } from '#test/support/fixtures/controllers'

test('returns one entry per resource, in its first version', () => {
  const jobs = { plural: 'jobs', group: 'batch', version: 'v1', kind: 'Job', namespaced: true }
  const pods = { ...jobs, plural: 'pods', group: '', kind: 'Pod' }
  const kinds = toDiscoveredResources([jobs, { ...jobs, version: 'v1beta1' }, pods])
  expect(kinds.map(({ resource, version }) => [resource, version])).toEqual([
    ['jobs.batch', 'v1'],
    ['pods', 'v1'],
  ])
})

test('discovers only established CRDs', () => {
  const unestablished = makeObject('apiextensions.k8s.io/v1', 'CustomResourceDefinition', 'lamps.example.com')
  const crds = SortedMap.of([makeCrd(WIDGETS), unestablished].map((crd) => [crd.metadata.name, crd] as const))
  expect(discoverCustomResources(crds)).toEqual([WIDGETS])
  expect(discoverCustomResources(undefined)).toEqual([])
})

test('keeps the first entry for a duplicate resource', () => {
  expect(mergeDiscoveredResources([WIDGETS], [{ ...WIDGETS, version: 'v2' }])).toEqual([WIDGETS])
})
