import { expect, test } from 'vitest'
import { SortedMap } from '#actor-model/base/sorted-map'
import { getServicesToUpdateOnPodChange } from '#machines/control-plane/kube-controller-manager/endpoint-tracking/affected-services'
import { objectKey } from '#protocol/objects'
import { makeRunningPod, makeService } from '#test/support/fixtures/controllers'

const serviceList = [
  makeService('web'),
  makeService('db', { selector: { app: 'db' } }),
  makeService('both', { selector: { on: 'yes' } }),
]
const services = SortedMap.of(serviceList.map((item) => [objectKey(item), item] as const))
const podWithLabels = (labels: Record<string, string>, ready = true) =>
  makeRunningPod('a', { metadata: { labels }, ready })

test('adding or deleting a pod affects the Services that select it', () => {
  expect(getServicesToUpdateOnPodChange(services, { previous: undefined, current: makeRunningPod('a') })).toEqual([
    'default/web',
  ])
  expect(getServicesToUpdateOnPodChange(services, { previous: makeRunningPod('a'), current: undefined })).toEqual([
    'default/web',
  ])
  expect(getServicesToUpdateOnPodChange(services, { previous: undefined, current: undefined })).toEqual([])
})

test('a readiness change affects the selecting Services, and an irrelevant update affects none', () => {
  expect(
    getServicesToUpdateOnPodChange(services, {
      previous: makeRunningPod('a'),
      current: makeRunningPod('a', { ready: false }),
    }),
  ).toEqual(['default/web'])
  expect(
    getServicesToUpdateOnPodChange(services, { previous: makeRunningPod('a'), current: makeRunningPod('a') }),
  ).toEqual([])
})

test('a label change affects the Services the pod joined or left, or all old and new ones if readiness changed too', () => {
  const previous = podWithLabels({ app: 'web', on: 'yes' })
  const labelChange = { previous, current: podWithLabels({ app: 'db', on: 'yes' }) }
  expect(getServicesToUpdateOnPodChange(services, labelChange)).toEqual(['default/web', 'default/db'])
  const labelAndReadinessChange = { previous, current: podWithLabels({ app: 'db', on: 'yes' }, false) }
  expect([...getServicesToUpdateOnPodChange(services, labelAndReadinessChange)].sort()).toEqual([
    'default/both',
    'default/db',
    'default/web',
  ])
})
