import { expect, test } from 'vitest'
import { fromHpaBehaviorAnnotation, toHpaBehaviorAnnotation } from '#api/conversion/autoscaler-behavior'

test('round-trips scaling behavior through Go field names', () => {
  const scaleUp = { stabilizationWindowSeconds: 0, policies: [{ type: 'Pods', value: 4, periodSeconds: 15 }] }
  expect(toHpaBehaviorAnnotation({ scaleUp })).toEqual({
    ScaleUp: {
      StabilizationWindowSeconds: 0,
      SelectPolicy: null,
      Policies: [{ Type: 'Pods', Value: 4, PeriodSeconds: 15 }],
    },
    ScaleDown: null,
  })
  expect(fromHpaBehaviorAnnotation(toHpaBehaviorAnnotation({ scaleUp }))).toEqual({ scaleUp })
})
test('returns undefined for an annotation without rules', () => {
  expect(fromHpaBehaviorAnnotation({ ScaleUp: null })).toBeUndefined()
})
