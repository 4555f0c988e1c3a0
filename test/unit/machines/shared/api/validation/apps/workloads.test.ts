import { describe, expect, test } from 'vitest'
import { validateDaemonSet, validateDaemonSetUpdate } from '#api/validation/apps/daemon-sets'
import {
  validateStatefulSet,
  validateStatefulSetStatus,
  validateStatefulSetUpdate,
} from '#api/validation/apps/stateful-sets'
import { validateReplicationController } from '#api/validation/core/replication-controllers'
import type { ErrorList } from '#api/validation/field-errors'
import { FEATURES_1_32 } from '../collect-errors.ts'
import { collectObjectValidationErrors } from '../collect-object-errors.ts'

const containers = [
  { name: 'c', image: 'nginx', imagePullPolicy: 'Always', terminationMessagePolicy: 'File', resources: {} },
]
const pod = { restartPolicy: 'Always', dnsPolicy: 'ClusterFirst', terminationGracePeriodSeconds: 30, containers }
const template = { metadata: { labels: { a: 'b' } }, spec: pod }
const SPEC = { selector: { matchLabels: { a: 'b' } }, template }
const NO_MATCH =
  'spec.template.metadata.labels: Invalid value: map[string]string{"a":"b"}: `selector` does not match template `labels`'

describe('a StatefulSet', () => {
  const set = (overrides: object) => ({
    spec: { ...SPEC, podManagementPolicy: 'OrderedReady', updateStrategy: { type: 'RollingUpdate' }, ...overrides },
  })
  test.each<[string, object, readonly string[]]>([
    ['that is valid', {}, []],
    ...(
      [
        [1, undefined],
        ['100%', undefined],
        [0, 'intstr.IntOrString{Type:0, IntVal:0, StrVal:""}: cannot be 0'],
        [-1, '-1: must be greater than or equal to 0'],
        ['101%', 'intstr.IntOrString{Type:1, IntVal:0, StrVal:"101%"}: must not be greater than 100%'],
      ] as const
    ).map(([maxUnavailable, error]): [string, object, string[]] => [
      `with maxUnavailable ${maxUnavailable}`,
      { updateStrategy: { type: 'RollingUpdate', rollingUpdate: { maxUnavailable } } },
      error === undefined ? [] : [`spec.updateStrategy.rollingUpdate.maxUnavailable: Invalid value: ${error}`],
    ]),
    [
      'with an unsupported podManagementPolicy',
      { podManagementPolicy: 'X' },
      ["spec.podManagementPolicy: Invalid value: \"X\": must be 'OrderedReady' or 'Parallel'"],
    ],
    [
      'with an unsupported update strategy',
      { updateStrategy: { type: 'X' } },
      [
        "spec.updateStrategy: Invalid value: apps.StatefulSetUpdateStrategy{Type:\"X\", RollingUpdate:(*apps.RollingUpdateStatefulSetStrategy)(nil)}: must be 'RollingUpdate' or 'OnDelete'",
      ],
    ],
    [
      'with a partition in the OnDelete strategy',
      { updateStrategy: { type: 'OnDelete', rollingUpdate: { partition: 1 } } },
      [
        "spec.updateStrategy.rollingUpdate: Invalid value: apps.RollingUpdateStatefulSetStrategy{Partition:1, MaxUnavailable:(*intstr.IntOrString)(nil)}: only allowed for updateStrategy 'RollingUpdate'",
      ],
    ],
    [
      'with negative counts',
      { ordinals: { start: -1 }, updateStrategy: { type: 'RollingUpdate', rollingUpdate: { partition: -1 } } },
      [
        'spec.updateStrategy.rollingUpdate.partition: Invalid value: -1: must be greater than or equal to 0',
        'spec.ordinals.start: Invalid value: -1: must be greater than or equal to 0',
      ],
    ],
    [
      'with an unsupported PVC retention policy',
      { persistentVolumeClaimRetentionPolicy: { whenDeleted: 'X' } },
      [
        'spec.persistentVolumeClaimRetentionPolicy.whenDeleted: Unsupported value: "X": supported values: "Retain", "Delete"',
      ],
    ],
    ['whose selector does not match its template', { selector: { matchLabels: { a: 'z' } } }, [NO_MATCH]],
    [
      'without a selector',
      { selector: undefined },
      ['spec.selector: Required value', expect.stringContaining('`selector` does not match template `labels`')],
    ],
  ])('%s', (_, overrides, expected) => {
    expect(collectObjectValidationErrors(validateStatefulSet, set(overrides))).toEqual(expected)
  })
  test('can change only its mutable fields', () => {
    const update = (errors: ErrorList, next: never): void =>
      validateStatefulSetUpdate(errors, next, set({}) as never, FEATURES_1_32)
    expect(collectObjectValidationErrors(update, set({ replicas: 3 }))).toEqual([])
    expect(collectObjectValidationErrors(update, set({ serviceName: 't' }))).toEqual([
      expect.stringMatching(/^spec: Forbidden: updates to statefulset spec for fields other than 'replicas'/),
    ])
  })
  test('cannot have more ready replicas than replicas', () => {
    expect(
      collectObjectValidationErrors((errors, next: never) => validateStatefulSetStatus(errors, next, next), {
        status: { replicas: 1, readyReplicas: 2 },
      }),
    ).toEqual(['status.readyReplicas: Invalid value: 2: cannot be greater than status.replicas'])
  })
})

describe('a DaemonSet', () => {
  const rolling = (rollingUpdate: object) => ({ updateStrategy: { type: 'RollingUpdate', rollingUpdate } })
  const set = (overrides: object) => ({
    spec: { ...SPEC, ...rolling({ maxUnavailable: 1, maxSurge: 0 }), ...overrides },
  })
  test.each<[string, object, readonly string[]]>([
    ['that is valid', {}, []],
    [
      'with maxUnavailable and maxSurge both zero',
      rolling({ maxUnavailable: 0 }),
      ['spec.updateStrategy.rollingUpdate.maxUnavailable: Required value: cannot be 0 when maxSurge is 0'],
    ],
    [
      'with maxUnavailable and maxSurge both non-zero',
      rolling({ maxUnavailable: 1, maxSurge: '10%' }),
      [
        'spec.updateStrategy.rollingUpdate.maxSurge: Invalid value: intstr.IntOrString{Type:1, IntVal:0, StrVal:"10%"}: may not be set when maxUnavailable is non-zero',
      ],
    ],
    [
      'with restartPolicy Never and an active deadline',
      { template: { ...template, spec: { ...pod, restartPolicy: 'Never', activeDeadlineSeconds: 1 } } },
      [
        'spec.template.spec.restartPolicy: Unsupported value: "Never": supported values: "Always"',
        'spec.template.spec.activeDeadlineSeconds: Forbidden: activeDeadlineSeconds in DaemonSet is not Supported',
      ],
    ],
    ['whose selector does not match its template', { selector: { matchLabels: { a: 'z' } } }, [NO_MATCH]],
    [
      'with an unsupported update strategy',
      { updateStrategy: { type: 'X' } },
      [
        'spec.updateStrategy: Unsupported value: apps.DaemonSetUpdateStrategy{Type:"X", RollingUpdate:(*apps.RollingUpdateDaemonSet)(nil)}: supported values: "RollingUpdate", "OnDelete"',
      ],
    ],
  ])('%s', (_, overrides, expected) => {
    expect(collectObjectValidationErrors(validateDaemonSet, set(overrides))).toEqual(expected)
  })
  test('cannot change its selector', () => {
    const update = (errors: ErrorList, next: never): void =>
      validateDaemonSetUpdate(errors, next, set({}) as never, FEATURES_1_32)
    const labels = { a: 'b', c: 'd' }
    const other = set({ selector: { matchLabels: labels }, template: { ...template, metadata: { labels } } })
    expect(collectObjectValidationErrors(update, other)).toEqual([
      expect.stringMatching(/^spec\.selector: .*: field is immutable$/),
    ])
  })
})

test('a ReplicationController needs a selector that matches its template', () => {
  expect(
    collectObjectValidationErrors(validateReplicationController, { spec: { selector: { a: 'b' }, template } }),
  ).toEqual([])
  expect(
    collectObjectValidationErrors(validateReplicationController, { spec: { selector: { a: 'z' }, template } }),
  ).toEqual([NO_MATCH])
  expect(collectObjectValidationErrors(validateReplicationController, { spec: {} })).toEqual([
    'spec.selector: Required value',
    'spec.template: Required value',
  ])
})
