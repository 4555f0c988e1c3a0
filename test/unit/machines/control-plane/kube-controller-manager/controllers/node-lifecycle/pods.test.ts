import { expect, test } from 'vitest'
import {
  filterReadyPods,
  markPodNotReady,
} from '#machines/control-plane/kube-controller-manager/controllers/node-lifecycle/pods'
import { makeRunningPod, NOW_MS } from '#test/support/fixtures/controllers'

test('changes only the Ready condition of ready pods', () => {
  expect(
    filterReadyPods([makeRunningPod('a'), makeRunningPod('b', { ready: false })]).map(({ metadata }) => metadata.name),
  ).toEqual(['a'])
  const conditions = [
    { type: 'Initialized', status: 'True' },
    { type: 'Ready', status: 'True', lastTransitionTime: 'x' },
  ]
  expect(markPodNotReady(makeRunningPod('a', { status: { conditions } }), NOW_MS).status?.conditions).toEqual([
    { type: 'Initialized', status: 'True' },
    { type: 'Ready', status: 'False', lastTransitionTime: '2026-01-01T00:00:00Z' },
  ])
})
