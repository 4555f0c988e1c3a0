import { expect, test } from 'vitest'
import {
  computeMaxSurge,
  computeMaxUnavailable,
} from '#machines/control-plane/kube-controller-manager/controllers/deployment/surge'
import { makeDeployment } from './fixtures.ts'

test.each([
  ['25%', '25%', 4, 1, 1],
  ['25%', '25%', 10, 3, 2],
  [1, 0, 4, 1, 0],
  [0, '10%', 4, 0, 1],
  ['100%', 0, 3, 3, 0],
  [0, '100%', 3, 0, 3],
  [1, 9, 3, 1, 3],
  ['25%', '25%', 0, 0, 0],
])(
  'maxSurge %s and maxUnavailable %s of %i replicas resolve to %i and %i',
  (surge, unavailable, replicas, expectedSurge, expectedUnavailable) => {
    const strategy = { type: 'RollingUpdate', rollingUpdate: { maxSurge: surge, maxUnavailable: unavailable } }
    const rolling = makeDeployment({ replicas, strategy })
    expect([computeMaxSurge(rolling), computeMaxUnavailable(rolling)]).toEqual([expectedSurge, expectedUnavailable])
  },
)

test('maxSurge and maxUnavailable are 0 with the Recreate strategy', () => {
  const recreating = makeDeployment({ strategy: { type: 'Recreate' } })
  expect([computeMaxSurge(recreating), computeMaxUnavailable(recreating)]).toEqual([0, 0])
})
