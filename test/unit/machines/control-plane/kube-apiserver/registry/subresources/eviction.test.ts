import { describe, expect, test } from 'vitest'
import { resolveFeatures } from '#api/versions/features'
import {
  canEvictUnhealthyPod,
  canIgnorePdb,
  checkDisruptionBudget,
  decrementDisruptionBudget,
  getDeleteOptions,
  hasEvictionNameMismatch,
  hasResourceVersionPrecondition,
  isDryRun,
  newPdbStillProcessingError,
  updateEvictionResourceVersionPrecondition,
} from '#machines/control-plane/kube-apiserver/registry/subresources/eviction'
import type { ApiRequest } from '#protocol/api'
import type { Pod, PodDisruptionBudget } from '#protocol/objects'
import {
  makeApiObject,
  makeWriteAttempt,
  TEST_TIME_MS,
} from '#test/unit/machines/control-plane/kube-apiserver/fixtures'

const pod = (phase: string, ready = 'True', metadata = {}) =>
  makeApiObject('Pod', { status: { phase, conditions: [{ type: 'Ready', status: ready }] } }, metadata) as Pod
const budget = (status: object, spec: object = {}) =>
  makeApiObject('PodDisruptionBudget', { spec, status }, { name: 'b', generation: 2 }) as PodDisruptionBudget
const HEALTHY_STATUS = {
  observedGeneration: 2,
  disruptionsAllowed: 1,
  currentHealthy: 2,
  desiredHealthy: 1,
  expectedPods: 2,
}
const evictionRequest = (body: object, options = {}): ApiRequest =>
  makeWriteAttempt({ verb: 'create', resource: 'pods', subresource: 'eviction', body, options } as never).request

describe('a pod bypasses its budget', () => {
  test('if it is pending, terminal or terminating', () => {
    expect(['Pending', 'Succeeded', 'Failed', 'Running', 'Unknown'].map((phase) => canIgnorePdb(pod(phase)))).toEqual([
      ...[true, true, true, false, false],
    ])
    expect(canIgnorePdb(pod('Running', 'True', { deletionTimestamp: 'x' }))).toBe(true)
  })
  test('if it is unhealthy and the budget is met or has the AlwaysAllow policy', () => {
    const canEvict = (ready: string, status: object, spec?: object) =>
      canEvictUnhealthyPod(pod('Running', ready), budget(status, spec))
    expect(canEvict('True', HEALTHY_STATUS)).toBe(false)
    expect(canEvict('False', HEALTHY_STATUS)).toBe(true)
    expect(canEvict('False', { ...HEALTHY_STATUS, currentHealthy: 0 })).toBe(false)
    expect(canEvict('False', { ...HEALTHY_STATUS, desiredHealthy: 0 })).toBe(false)
    expect(canEvict('False', {}, { unhealthyPodEvictionPolicy: 'AlwaysAllow' })).toBe(true)
    expect(
      canEvict('False', { ...HEALTHY_STATUS, currentHealthy: 0 }, { unhealthyPodEvictionPolicy: 'IfHealthyBudget' }),
    ).toBe(false)
  })
})

describe('a budget', () => {
  const check = (pdb: PodDisruptionBudget) => checkDisruptionBudget(pdb, resolveFeatures({ kubernetesVersion: '1.34' }))

  test.each([
    [
      'a failed sync',
      1,
      'SyncFailed',
      'no scale',
      'does not allow evicting pods currently because it failed sync: no scale',
    ],
    ['too few pods', 1, 'Other', 'paused', 'needs 1 healthy pods and has 1 currently'],
    ['another condition', 2, 'Other', 'paused', 'does not allow evicting pods currently (Other): paused'],
    ['a recent eviction', 2, 'InsufficientPods', '', 'does not allow evicting pods currently'],
  ])('explains %s from 1.35', (_, currentHealthy, reason, message, expected) => {
    const conditions = [{ type: 'DisruptionAllowed', status: 'False', reason, message }]
    const exhausted = budget({ ...HEALTHY_STATUS, disruptionsAllowed: 0, currentHealthy, conditions })
    const rejection = checkDisruptionBudget(exhausted, resolveFeatures({ kubernetesVersion: '1.35' }))
    expect(rejection?.details?.causes?.[0]?.message).toBe(`The disruption budget b ${expected}`)
  })
  test('denies eviction with 429 if its status is stale or it is exhausted', () => {
    expect(check(budget(HEALTHY_STATUS))).toBeUndefined()
    expect(check(budget({ ...HEALTHY_STATUS, observedGeneration: 1 }))).toEqual(newPdbStillProcessingError('b'))
    expect(newPdbStillProcessingError('b')).toMatchObject({
      ...{ code: 429, reason: 'TooManyRequests' },
      message: "Cannot evict pod as it would violate the pod's disruption budget.",
      details: {
        causes: [
          { reason: 'DisruptionBudget', message: 'The disruption budget b is still being processed by the server.' },
        ],
        retryAfterSeconds: 10,
      },
    })
    expect(check(budget({ ...HEALTHY_STATUS, disruptionsAllowed: 0 }))?.details).toEqual({
      causes: [
        { reason: 'DisruptionBudget', message: 'The disruption budget b needs 1 healthy pods and has 2 currently' },
      ],
    })
  })
  test('denies eviction with 403 if disruptionsAllowed is negative or disruptedPods is too large', () => {
    expect(check(budget({ ...HEALTHY_STATUS, disruptionsAllowed: -1 }))?.message).toBe(
      'poddisruptionbudget.policy "b" is forbidden: pdb disruptions allowed is negative',
    )
    const disruptedPods = Object.fromEntries(Array.from({ length: 2_001 }, (_, i) => [`p${i}`, 'x']))
    expect(check(budget({ ...HEALTHY_STATUS, disruptedPods }))?.message).toMatch(/DisruptedPods map too big/)
  })
  test('records the disrupted pod, and updates its condition only when exhausted', () => {
    const [oneLeft, exhausted] = [
      decrementDisruptionBudget(budget({ ...HEALTHY_STATUS, disruptionsAllowed: 2 }), 'p', TEST_TIME_MS),
      decrementDisruptionBudget(budget(HEALTHY_STATUS), 'p', TEST_TIME_MS),
    ]
    expect(oneLeft).toMatchObject({ status: { disruptionsAllowed: 1, disruptedPods: { p: '2026-01-01T00:00:00Z' } } })
    expect(oneLeft).not.toHaveProperty('status.conditions')
    expect(exhausted).toMatchObject({ status: { conditions: [{ status: 'False', reason: 'InsufficientPods' }] } })
  })
})

describe('an Eviction', () => {
  const conditional = evictionRequest({
    deleteOptions: { preconditions: { resourceVersion: '5' }, gracePeriodSeconds: 3 },
  })
  test('uses its deleteOptions, falling back to the request options', () => {
    expect(getDeleteOptions(conditional).gracePeriodSeconds).toBe(3)
    expect(getDeleteOptions(evictionRequest({}, { gracePeriodSeconds: 4 })).gracePeriodSeconds).toBe(4)
    expect([
      isDryRun(conditional),
      isDryRun(evictionRequest({}, { dryRun: true })),
      isDryRun(evictionRequest({ deleteOptions: { dryRun: ['All'] } })),
    ]).toEqual([...[false, true, true]])
  })
  test('advances its resourceVersion precondition after its own write', () => {
    expect([hasResourceVersionPrecondition(conditional), hasResourceVersionPrecondition(evictionRequest({}))]).toEqual([
      true,
      false,
    ])
    expect(getDeleteOptions(updateEvictionResourceVersionPrecondition(conditional, 9))).toMatchObject({
      preconditions: { resourceVersion: '9' },
      gracePeriodSeconds: 3,
    })
    const unconditional = evictionRequest({})
    expect(updateEvictionResourceVersionPrecondition(unconditional, 9)).toBe(unconditional)
  })
  test('must name the pod in the URL', () => {
    expect([
      hasEvictionNameMismatch(evictionRequest({ metadata: { name: 'x' } })),
      hasEvictionNameMismatch(evictionRequest({ metadata: { name: 'y' } })),
    ]).toEqual([...[false, true]])
  })
})
