import { expect, test } from 'vitest'
import { computeDesiredEndpoints } from '#machines/control-plane/kube-controller-manager/controllers/endpoints/desired-endpoints'
import type { Endpoints } from '#protocol/objects'
import { CREATION_TIMESTAMP, makeRunningPod, makeService } from '#test/support/fixtures/controllers'
import { features } from '#test/support/profile'

test('Endpoints carry the Service labels and the trigger time annotation', () => {
  const labelled = makeService('web', {}, { labels: { team: 'a' } })
  const desired = computeDesiredEndpoints(labelled, [], undefined, CREATION_TIMESTAMP, features)
  expect(desired).toEqual({
    apiVersion: 'v1',
    kind: 'Endpoints',
    metadata: {
      name: 'web',
      namespace: 'default',
      labels: { team: 'a' },
      annotations: { 'endpoints.kubernetes.io/last-change-trigger-time': CREATION_TIMESTAMP },
    },
  })
  expect(computeDesiredEndpoints(labelled, [], desired, undefined, features)).toBeUndefined()
  const relabelled = computeDesiredEndpoints(makeService('web'), [], desired, undefined, features)
  expect(relabelled?.metadata).toEqual({ name: 'web', namespace: 'default' })
})

test('a headless Service adds the headless label, which alone causes no update', () => {
  const headless = makeService('web', { clusterIP: 'None' })
  const desired = computeDesiredEndpoints(headless, [makeRunningPod('a')], undefined, undefined, features)
  expect(desired?.metadata.labels).toEqual({ 'service.kubernetes.io/headless': '' })
  expect(
    computeDesiredEndpoints(headless, [makeRunningPod('a')], desired, CREATION_TIMESTAMP, features),
  ).toBeUndefined()
})

test('the over-capacity annotation is present only while addresses are truncated', () => {
  const pods = Array.from({ length: 1001 }, (_, i) => makeRunningPod(`p-${i}`, { ip: `10.${i >> 8}.0.${i & 255}` }))
  const desired = computeDesiredEndpoints(makeService('web'), pods, undefined, undefined, features) as Endpoints
  expect(desired.metadata.annotations).toEqual({ 'endpoints.kubernetes.io/over-capacity': 'truncated' })
  expect(desired.subsets?.[0]?.addresses).toHaveLength(1000)
  expect(
    computeDesiredEndpoints(makeService('web'), [makeRunningPod('a')], desired, undefined, features)?.metadata
      .annotations,
  ).toBeUndefined()
})
