import { expect, test } from 'vitest'
import {
  getTimeUntilDisruptionStaleMs,
  resetDisruptionTargetCondition,
} from '#machines/control-plane/kube-controller-manager/controllers/disruption/stale-condition'
import { CREATION_TIMESTAMP, makeRunningPod, NOW_MS } from '#test/support/fixtures/controllers'

const makeDisruptionTarget = (overrides: object = {}, status: object = {}, metadata: object = {}) =>
  makeRunningPod('a', {
    metadata: { ...metadata },
    status: {
      conditions: [
        { type: 'Ready', status: 'True', lastTransitionTime: CREATION_TIMESTAMP },
        {
          type: 'DisruptionTarget',
          status: 'True',
          reason: 'EvictionByEvictionAPI',
          lastTransitionTime: CREATION_TIMESTAMP,
          ...overrides,
        },
      ],
      ...status,
    },
  })

test('the DisruptionTarget condition becomes stale after two minutes and is set to False', () => {
  expect(getTimeUntilDisruptionStaleMs(makeDisruptionTarget(), NOW_MS + 30_000)).toBe(90_000)
  expect(getTimeUntilDisruptionStaleMs(makeDisruptionTarget(), NOW_MS + 130_000)).toBe(0)
  expect(resetDisruptionTargetCondition(makeDisruptionTarget(), NOW_MS + 120_000).status?.conditions).toEqual([
    { type: 'Ready', status: 'True', lastTransitionTime: CREATION_TIMESTAMP },
    { type: 'DisruptionTarget', status: 'False', lastProbeTime: null, lastTransitionTime: '2026-01-01T00:02:00Z' },
  ])
})
test('ignores terminating and terminal pods, and conditions that are absent, False or set by the kubelet', () => {
  const exemptPods = [
    makeDisruptionTarget({ status: 'False' }),
    makeDisruptionTarget({ reason: 'TerminationByKubelet' }),
    makeDisruptionTarget({}, { phase: 'Failed' }),
    makeDisruptionTarget({}, { phase: 'Succeeded' }),
    makeDisruptionTarget({}, {}, { deletionTimestamp: CREATION_TIMESTAMP }),
    makeRunningPod('a'),
  ]
  expect(exemptPods.map((exemptPod) => getTimeUntilDisruptionStaleMs(exemptPod, NOW_MS))).toEqual(
    exemptPods.map(() => undefined),
  )
})
