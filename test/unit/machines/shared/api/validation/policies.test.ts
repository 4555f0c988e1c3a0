import { describe, expect, test } from 'vitest'
import { validateHorizontalPodAutoscaler } from '#api/validation/autoscaling/horizontal-pod-autoscalers'
import type { ErrorList } from '#api/validation/field-errors'
import {
  validatePodDisruptionBudget,
  validatePodDisruptionBudgetStatus,
} from '#api/validation/policy/disruption-budgets'
import { validateRole, validateRoleBinding, validateRoleBindingUpdate } from '#api/validation/rbac/roles'
import { validatePriorityClass, validatePriorityClassUpdate } from '#api/validation/scheduling/priority-classes'
import { collectObjectValidationErrors } from './collect-object-errors.ts'

const GROUP = 'rbac.authorization.k8s.io'

describe('RBAC roles and bindings', () => {
  const inNamespace = { metadata: { name: 'r', namespace: 'default' } }
  test('a rule requires verbs and either resources or non-resource URLs', () => {
    const rules = [{ verbs: null }, { verbs: ['get'], nonResourceURLs: ['/x'], resources: ['pods'] }]
    expect(collectObjectValidationErrors(validateRole, { ...inNamespace, rules })).toEqual([
      'rules[0].verbs: Required value: verbs must contain at least one value',
      'rules[0].apiGroups: Required value: resource rules must supply at least one api group',
      'rules[0].resources: Required value: resource rules must supply at least one resource',
      'rules[1].nonResourceURLs: Invalid value: []string{"/x"}: namespaced rules cannot apply to non-resource URLs',
      'rules[1].nonResourceURLs: Invalid value: []string{"/x"}: rules cannot apply to both regular resources and non-resource URLs',
    ])
  })
  const role = { apiGroup: GROUP, kind: 'ClusterRole', name: 'view' }
  test('a binding requires a valid roleRef and valid subjects', () => {
    const subjects = [
      { kind: 'ServiceAccount', name: 's' },
      { kind: 'User', apiGroup: 'x', name: 'u' },
      { kind: 'Dog', name: 'd' },
    ]
    expect(
      collectObjectValidationErrors(validateRoleBinding, { metadata: { name: 'r' }, roleRef: role, subjects }),
    ).toEqual([
      'subjects[0].namespace: Required value',
      `subjects[1].apiGroup: Unsupported value: "x": supported values: "${GROUP}"`,
      'subjects[2].kind: Unsupported value: "Dog": supported values: "ServiceAccount", "User", "Group"',
    ])
    expect(
      collectObjectValidationErrors(validateRoleBinding, { ...inNamespace, roleRef: { apiGroup: GROUP } }),
    ).toEqual([
      'roleRef.kind: Unsupported value: "": supported values: "Role", "ClusterRole"',
      'roleRef.name: Required value',
    ])
  })
  test('roleRef is immutable', () => {
    const previous = { ...inNamespace, roleRef: role } as never
    const next = { ...inNamespace, roleRef: { ...role, name: 'edit' } }
    expect(
      collectObjectValidationErrors(
        (errors: ErrorList, binding: never) => validateRoleBindingUpdate(errors, binding, previous),
        next,
      ),
    ).toEqual([
      `roleRef: Invalid value: rbac.RoleRef{APIGroup:"${GROUP}", Kind:"ClusterRole", Name:"edit"}: cannot change roleRef`,
    ])
  })
})

describe('a PriorityClass', () => {
  test('cannot use values or names reserved for the system', () => {
    const validateNamed = (name: string, overrides: object) =>
      collectObjectValidationErrors(validatePriorityClass, { metadata: { name }, value: 1, ...overrides })
    expect(validateNamed('mine', {})).toEqual([])
    expect(validateNamed('mine', { value: 1_000_000_001, preemptionPolicy: 'X' })).toEqual([
      'value: Forbidden: maximum allowed value of a user defined priority is 1000000000',
      'preemptionPolicy: Unsupported value: "X": supported values: "PreemptLowerPriority", "Never"',
    ])
    expect(validateNamed('system-node-critical', { value: 2_000_001_000 })).toEqual([])
    expect(validateNamed('system-x', {})).toEqual([
      expect.stringMatching(/^metadata\.name: Forbidden: .* error: system-x is not a known system priority class$/),
    ])
  })
  test('cannot change its value or preemptionPolicy', () => {
    const update = (errors: ErrorList, next: never): void =>
      validatePriorityClassUpdate(errors, next, { value: 1 } as never)
    expect(collectObjectValidationErrors(update, { value: 2, preemptionPolicy: 'Never' })).toEqual([
      'value: Forbidden: may not be changed in an update.',
      'preemptionPolicy: Invalid value: "Never": field is immutable',
    ])
  })
})

describe('a PodDisruptionBudget', () => {
  test.each<[string, object, readonly (string | RegExp)[]]>([
    ['that is valid', { minAvailable: '50%' }, []],
    [
      'with a negative minAvailable',
      { minAvailable: -1 },
      ['spec.minAvailable: Invalid value: -1: must be greater than or equal to 0'],
    ],
    ['with a percentage above 100', { maxUnavailable: '101%' }, [/must not be greater than 100%$/]],
    ['with a malformed percentage', { maxUnavailable: 'abc' }, [/a valid percent string must be/]],
    [
      'with both minAvailable and maxUnavailable',
      { minAvailable: 1, maxUnavailable: 1 },
      [/minAvailable and maxUnavailable cannot be both set$/],
    ],
    [
      'with an unsupported eviction policy',
      { unhealthyPodEvictionPolicy: 'X' },
      [/supported values: "AlwaysAllow", "IfHealthyBudget"$/],
    ],
  ])('%s', (_, spec, expected) => {
    const errors = collectObjectValidationErrors(validatePodDisruptionBudget, { spec })
    expect(errors).toEqual(
      expected.map((pattern) => (typeof pattern === 'string' ? pattern : expect.stringMatching(pattern))),
    )
  })
  test('cannot have negative status counts', () => {
    expect(
      collectObjectValidationErrors(validatePodDisruptionBudgetStatus, { status: { currentHealthy: -1 } }),
    ).toEqual(['status.currentHealthy: Invalid value: -1: must be greater than or equal to 0'])
  })
})

describe('a HorizontalPodAutoscaler', () => {
  const SPEC = { minReplicas: 1, maxReplicas: 3, scaleTargetRef: { kind: 'D', name: 'd' } }
  const cpu = (target: object) => ({ type: 'Resource', resource: { name: 'cpu', target } })
  test.each<[string, object, readonly string[]]>([
    ['that is valid', { metrics: [cpu({ type: 'Utilization', averageUtilization: 50 })] }, []],
    [
      'with invalid replica bounds',
      { minReplicas: 0, maxReplicas: -1 },
      [
        'spec.minReplicas: Invalid value: 0: must be greater than or equal to 1',
        'spec.maxReplicas: Invalid value: -1: must be greater than 0',
        'spec.maxReplicas: Invalid value: -1: must be greater than or equal to `minReplicas`',
        'spec.metrics: Forbidden: must specify at least one Object or External metric to support scaling to zero replicas',
      ],
    ],
    ['without a scale target name', { scaleTargetRef: { kind: 'D' } }, ['spec.scaleTargetRef.name: Required value']],
    [
      'without a source',
      { metrics: [{ type: 'Resource' }] },
      ['spec.metrics[0].resource: Required value: must populate information for the given metric source'],
    ],
    [
      'without a target',
      { metrics: [cpu({ type: 'Utilization' })] },
      [
        'spec.metrics[0].resource.target.averageUtilization: Required value: must set either a target raw value or a target utilization',
      ],
    ],
    [
      'with invalid scaling behavior',
      {
        behavior: {
          scaleUp: { stabilizationWindowSeconds: 5_000, policies: [{ type: 'X', value: 0, periodSeconds: 5_000 }] },
        },
      },
      [
        'spec.behavior.scaleUp.stabilizationWindowSeconds: Invalid value: 5000: must be less than or equal to 3600',
        'spec.behavior.scaleUp.policies[0].type: Unsupported value: "X": supported values: "Percent", "Pods"',
        'spec.behavior.scaleUp.policies[0].value: Invalid value: 0: must be greater than zero',
        'spec.behavior.scaleUp.policies[0].periodSeconds: Invalid value: 5000: must be less than or equal to 1800',
      ],
    ],
  ])('%s', (_, overrides, expected) => {
    expect(collectObjectValidationErrors(validateHorizontalPodAutoscaler, { spec: { ...SPEC, ...overrides } })).toEqual(
      expected,
    )
  })
})
