import { describe, expect, test } from 'vitest'
import {
  addHpaHistoryEntry,
  EMPTY_HPA_HISTORY,
  type HpaHistory,
  recordInitialHpaRecommendation,
  storeScaleEvent,
} from '#machines/control-plane/kube-controller-manager/controllers/horizontal-pod-autoscaler/history'
import {
  convertDesiredReplicasWithBehaviorRate,
  convertDesiredReplicasWithRules,
} from '#machines/control-plane/kube-controller-manager/controllers/horizontal-pod-autoscaler/limits'
import {
  stabilizeRecommendation,
  stabilizeRecommendationWithBehaviors,
} from '#machines/control-plane/kube-controller-manager/controllers/horizontal-pod-autoscaler/stabilization'
import type { autoscaling } from '#protocol/objects'

const NOW = 1_000_000
const bounds = { minReplicas: 2, maxReplicas: 20 }

describe('without a behavior', () => {
  test.each([
    [4, 6, 6, 'DesiredWithinRange'],
    [4, 9, 8, 'ScaleUpLimit'],
    [1, 9, 4, 'ScaleUpLimit'],
    [12, 30, 20, 'TooManyReplicas'],
    [12, 1, 2, 'TooFewReplicas'],
  ])('%i current and %i desired replicas result in %i (%s)', (current, desired, replicas, reason) => {
    expect(convertDesiredReplicasWithRules(current, desired, bounds)).toMatchObject({ replicas, reason })
  })
})

const pods = (value: number, periodSeconds = 60) => ({ type: 'Pods', value, periodSeconds })
const percent = (value: number, periodSeconds = 60) => ({ type: 'Percent', value, periodSeconds })
type Rules = autoscaling.HPAScalingRules
const rules = (selectPolicy: string, ...policies: autoscaling.HPAScalingPolicy[]): Rules => ({ selectPolicy, policies })

describe('with a behavior', () => {
  const justScaled: HpaHistory = {
    ...EMPTY_HPA_HISTORY,
    scaleUpEvents: [{ replicaChange: 3, at: NOW - 30_000 }],
    scaleDownEvents: [{ replicaChange: 1, at: NOW - 90_000 }],
  }
  test.each<[string, Rules, number, number, HpaHistory, number, string]>([
    [
      'Max picks the largest scale-up',
      rules('Max', pods(4), percent(10)),
      10,
      20,
      EMPTY_HPA_HISTORY,
      14,
      'ScaleUpLimit',
    ],
    [
      'Min picks the smallest scale-up',
      rules('Min', pods(4), percent(10)),
      10,
      20,
      EMPTY_HPA_HISTORY,
      11,
      'ScaleUpLimit',
    ],
    [
      'earlier scale-ups in the period count towards the limit',
      rules('Max', pods(4)),
      10,
      20,
      justScaled,
      11,
      'ScaleUpLimit',
    ],
    ['an exhausted limit prevents scaling up', rules('Max', pods(2)), 10, 20, justScaled, 10, 'ScaleUpLimit'],
    ['Disabled prevents scaling up', rules('Disabled', pods(4)), 10, 20, EMPTY_HPA_HISTORY, 10, 'ScaleUpLimit'],
    ['maxReplicas caps a scale-up', rules('Max', percent(900)), 10, 40, EMPTY_HPA_HISTORY, 20, 'TooManyReplicas'],
    [
      'a scale-up within the limits is allowed',
      rules('Max', pods(4)),
      10,
      12,
      EMPTY_HPA_HISTORY,
      12,
      'DesiredWithinRange',
    ],
    ['an unchanged count is allowed', rules('Max', pods(4)), 10, 10, EMPTY_HPA_HISTORY, 10, 'DesiredWithinRange'],
    [
      'Max picks the largest scale-down',
      rules('Max', pods(4), percent(10)),
      10,
      2,
      EMPTY_HPA_HISTORY,
      6,
      'ScaleDownLimit',
    ],
    [
      'Min picks the smallest scale-down',
      rules('Min', pods(4), percent(10)),
      10,
      2,
      EMPTY_HPA_HISTORY,
      9,
      'ScaleDownLimit',
    ],
    ['Disabled prevents scaling down', rules('Disabled', pods(4)), 10, 2, EMPTY_HPA_HISTORY, 10, 'ScaleDownLimit'],
    ['minReplicas caps a scale-down', rules('Max', percent(100)), 10, 0, EMPTY_HPA_HISTORY, 2, 'TooFewReplicas'],
    [
      'a scale-down within the limits is allowed',
      rules('Max', percent(100)),
      10,
      3,
      EMPTY_HPA_HISTORY,
      3,
      'DesiredWithinRange',
    ],
  ])('%s', (_, rule, current, desired, history, replicas, reason) => {
    const behavior = { scaleUp: rule, scaleDown: rule }
    expect(convertDesiredReplicasWithBehaviorRate(current, desired, bounds, behavior, history, NOW)).toMatchObject({
      replicas,
      reason,
    })
  })
})

describe('stabilization', () => {
  const before = [
    { replicas: 9, at: NOW - 301_000 },
    { replicas: 5, at: NOW - 100_000 },
    { replicas: 3, at: NOW - 20_000 },
  ]
  test('delays scaling down for five minutes by default', () => {
    expect(stabilizeRecommendation(before, 2, NOW)).toEqual({
      replicas: 5,
      recommendations: [{ replicas: 2, at: NOW }, ...before.slice(1)],
    })
    expect(stabilizeRecommendation(before, 7, NOW).replicas).toBe(7)
  })
  test('uses a separate window for each direction', () => {
    const behavior = { scaleUp: { stabilizationWindowSeconds: 60 }, scaleDown: { stabilizationWindowSeconds: 120 } }
    expect(stabilizeRecommendationWithBehaviors(before, behavior, 4, 8, NOW).replicas).toBe(4)
    expect(stabilizeRecommendationWithBehaviors(before, behavior, 2, 8, NOW).replicas).toBe(3)
    expect(stabilizeRecommendationWithBehaviors(before, behavior, 8, 1, NOW).replicas).toBe(5)
    expect(stabilizeRecommendationWithBehaviors(before, {}, 8, 1, NOW).replicas).toBe(5)
    expect(stabilizeRecommendationWithBehaviors([], behavior, 8, 1, NOW)).toEqual({
      replicas: 1,
      recommendations: [{ replicas: 1, at: NOW }],
    })
  })
})

test('the history records new entries and overwrites expired ones', () => {
  const first = recordInitialHpaRecommendation(EMPTY_HPA_HISTORY, 3, 5)
  expect(recordInitialHpaRecommendation(first, 7, 9)).toBe(first)
  expect(addHpaHistoryEntry([{ at: 1 }, { at: 2 }, { at: 9 }], { at: 10 }, 5)).toEqual([
    { at: 1 },
    { at: 10 },
    { at: 9 },
  ])
  const up = storeScaleEvent(EMPTY_HPA_HISTORY, 2, 5, 60_000, NOW)
  expect(up).toMatchObject({ scaleUpEvents: [{ replicaChange: 3, at: NOW }], scaleDownEvents: [] })
  expect(storeScaleEvent(up, 5, 1, 60_000, NOW)).toMatchObject({
    scaleUpEvents: [{ replicaChange: 3 }],
    scaleDownEvents: [{ replicaChange: 4 }],
  })
})
