import { expect, test } from 'vitest'
import { SortedMap } from '#actor-model/base/sorted-map'
import {
  findServicesSelectingLabels,
  selectObjectsByLabels,
} from '#machines/control-plane/kube-controller-manager/endpoint-tracking/selector-cache'
import { objectKey } from '#protocol/objects'
import { makeRunningPod, makeService } from '#test/support/fixtures/controllers'

const names = (objects: readonly { metadata: { name: string } }[]) => objects.map(({ metadata }) => metadata.name)
const toSortedMap = <T extends Parameters<typeof objectKey>[0]>(objects: readonly T[]) =>
  SortedMap.of(objects.map((object) => [objectKey(object), object] as const))

test('selects matching objects in key order and reflects cache changes', () => {
  const selector = { app: 'web' }
  const pods = toSortedMap([
    makeRunningPod('b'),
    makeRunningPod('a'),
    makeRunningPod('c', { metadata: { labels: { app: 'db' } } }),
  ])
  expect(names(selectObjectsByLabels(pods, selector))).toEqual(['a', 'b'])
  expect(names(selectObjectsByLabels(pods.delete('default/a'), selector))).toEqual(['b'])
  expect(selectObjectsByLabels(undefined, selector)).toEqual([])
})

test('finds the Services whose whole selector matches the pod labels', () => {
  const services = toSortedMap([
    makeService('web'),
    makeService('front', { selector: { app: 'web', tier: 'front' } }),
    makeService('none', { selector: {} }),
    makeService('second'),
    makeService('other', { selector: { app: 'db' } }),
  ])
  expect(names(findServicesSelectingLabels(services, { app: 'web' }))).toEqual(['second', 'web'])
  expect(names(findServicesSelectingLabels(services, { app: 'web', tier: 'front' })).sort()).toEqual([
    'front',
    'second',
    'web',
  ])
  expect(findServicesSelectingLabels(services, undefined)).toEqual([])
  expect(findServicesSelectingLabels(undefined, { app: 'web' })).toEqual([])
  expect(names(findServicesSelectingLabels(services.delete('default/web'), { app: 'web' }))).toEqual(['second'])
})
