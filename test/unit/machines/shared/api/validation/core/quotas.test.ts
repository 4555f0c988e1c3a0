import { describe, expect, test } from 'vitest'
import { validateLimitRange } from '#api/validation/core/limit-ranges'
import {
  validateResourceQuota,
  validateResourceQuotaStatus,
  validateResourceQuotaUpdate,
} from '#api/validation/core/resource-quotas'
import type { ErrorList } from '#api/validation/field-errors'
import { validateRuntimeClass, validateRuntimeClassUpdate } from '#api/validation/node/runtime-classes'
import { FEATURES_1_32 } from '../collect-errors.ts'
import { collectObjectValidationErrors } from '../collect-object-errors.ts'

describe('a ResourceQuota', () => {
  test.each<[string, object, readonly string[]]>([
    ['that is valid', { hard: { pods: '1', 'requests.cpu': '2', 'count/jobs.batch': '3' } }, []],
    [
      'with an unknown resource',
      { hard: { foo: '1' } },
      [
        'spec.hard[foo]: Invalid value: foo: must be a standard resource type or fully qualified',
        'spec.hard[foo]: Invalid value: foo: must be a standard resource for quota',
      ],
    ],
    [
      'with a fractional Pod count',
      { hard: { pods: '500m' } },
      [expect.stringMatching(/^spec\.hard\[pods\]: Invalid value: .*: must be an integer$/)],
    ],
    [
      'with an unsupported scope',
      { hard: { pods: '1' }, scopes: ['X'] },
      ['spec.scopes: Invalid value: []core.ResourceQuotaScope{"X"}: unsupported scope'],
    ],
    [
      'with a resource that its scope does not support',
      { hard: { 'requests.cpu': '1' }, scopes: ['BestEffort'] },
      ['spec.scopes: Invalid value: []core.ResourceQuotaScope{"BestEffort"}: unsupported scope applied to resource'],
    ],
    [
      'with conflicting scopes',
      { hard: { pods: '1' }, scopes: ['BestEffort', 'NotBestEffort'] },
      ['spec.scopes: Invalid value: []core.ResourceQuotaScope{"BestEffort", "NotBestEffort"}: conflicting scopes'],
    ],
  ])('%s', (_, spec, expected) => {
    expect(collectObjectValidationErrors(validateResourceQuota, { spec })).toEqual(expected)
  })
  test('cannot change its scopes', () => {
    const previous = { spec: { hard: { pods: '1' }, scopes: ['BestEffort'] } }
    const update = (errors: ErrorList, next: never): void =>
      validateResourceQuotaUpdate(errors, next, previous as never, FEATURES_1_32)
    expect(collectObjectValidationErrors(update, previous)).toEqual([])
    expect(collectObjectValidationErrors(update, { spec: { hard: { pods: '1' } } })).toEqual([
      'spec.scopes: Invalid value: []core.ResourceQuotaScope{}: field is immutable',
    ])
  })
  test('cannot have negative status values', () => {
    expect(collectObjectValidationErrors(validateResourceQuotaStatus, { status: { hard: { pods: '-1' } } })).toEqual([
      'status.hard[pods]: Invalid value: "-1": must be greater than or equal to 0',
    ])
  })
})

describe('a LimitRange', () => {
  const limits = (...limits: readonly object[]): readonly string[] =>
    collectObjectValidationErrors(validateLimitRange, { spec: { limits } })
  test('requires defaults between min and max', () => {
    const good = { type: 'Container', min: { cpu: '1' }, default: { cpu: '2' }, max: { cpu: '4' } }
    expect(limits(good)).toEqual([])
    expect(limits({ ...good, min: { cpu: '3' }, default: { cpu: '5' } })).toEqual([
      expect.stringMatching(/^spec\.limits\[0\]\.default\[cpu\]: .*: default value 5 is greater than max value 4$/),
    ])
    expect(limits({ type: 'Container', min: { cpu: '2' }, max: { cpu: '1' }, defaultRequest: { cpu: '1' } })).toEqual([
      expect.stringMatching(/^spec\.limits\[0\]\.min\[cpu\]: .*s:"2".*: min value 2 is greater than max value 1$/),
      expect.stringMatching(
        /^spec\.limits\[0\]\.defaultRequest\[cpu\]: .*s:"1".*: min value 2 is greater than default/,
      ),
    ])
  })
  test('requires unique types and forbids defaults for Pods', () => {
    expect(limits({ type: 'Pod', default: { cpu: '2' } }, { type: 'Pod' }, { type: 'PersistentVolumeClaim' })).toEqual([
      "spec.limits[0].default: Forbidden: may not be specified when `type` is 'Pod'",
      'spec.limits[1].type: Duplicate value: "Pod"',
      'spec.limits[2].limits: Required value: either minimum or maximum storage value is required, but neither was provided',
    ])
    expect(limits({ max: { cpu: '1' } })[0]).toMatch(/^spec\.limits\[0\]\.type: Invalid value: "": name part must be/)
  })
  test('requires maxLimitRequestRatio between 1 and max/min', () => {
    const ratio = (cpu: string) => ({
      type: 'Container',
      min: { cpu: '1' },
      max: { cpu: '2' },
      maxLimitRequestRatio: { cpu },
    })
    expect(limits(ratio('2'))).toEqual([])
    expect(limits(ratio('500m'))[0]).toMatch(/ratio 500m is less than 1$/)
    expect(limits(ratio('3'))[0]).toMatch(/ratio 3 is greater than max\/min = 2$/)
  })
})

test('a RuntimeClass handler must be a DNS label and is immutable', () => {
  expect(collectObjectValidationErrors(validateRuntimeClass, { handler: 'A_b' })[0]).toMatch(
    /^handler: Invalid value: "A_b": a lowercase RFC 1123/,
  )
  const update = (errors: ErrorList, next: never): void => validateRuntimeClassUpdate(errors, next, { handler: 'a' })
  expect(collectObjectValidationErrors(update, { handler: 'b' })).toEqual([
    'handler: Invalid value: "b": field is immutable',
  ])
})

test('a LimitRange requires a known type and resources valid for that type', () => {
  const validate = (limit: object) => collectObjectValidationErrors(validateLimitRange, { spec: { limits: [limit] } })
  expect(validate({ type: 'Pod', max: { cpu: '1' } })).toEqual([])
  expect(validate({ type: 'Node', max: { storage: '1' } })).toEqual([
    'spec.limits[0].type: Invalid value: "Node": must be a standard limit type or fully qualified',
  ])
  expect(validate({ type: 'Pod', max: { storage: '1' } })).toEqual([
    'spec.limits[0].max[storage]: Invalid value: storage: must be a standard resource for containers',
  ])
})
