import { expect, test } from 'vitest'
import {
  validatePodAnnotations,
  validatePodCreate,
  validatePodSpec,
  validatePodTemplateSpec,
} from '#api/validation/core/pod/pod'
import { resolveFeatures } from '#api/versions/features'
import { collectValidationErrors, FEATURES_1_32 } from '#test/unit/machines/shared/api/validation/collect-errors'

const container = { name: 'c', image: 'i', imagePullPolicy: 'Always', terminationMessagePolicy: 'File' }
const spec = (rest: object = {}) => ({
  containers: [container],
  restartPolicy: 'Always',
  dnsPolicy: 'ClusterFirst',
  terminationGracePeriodSeconds: 30,
  ...rest,
})
const validate = (rest: object) =>
  collectValidationErrors((errors) => validatePodSpec(errors, 's', spec(rest) as never, FEATURES_1_32))
test.each([
  [{}, []],
  [
    { restartPolicy: 'Maybe' },
    ['s.restartPolicy: Unsupported value: "Maybe": supported values: "Always", "OnFailure", "Never"'],
  ],
  [{ terminationGracePeriodSeconds: undefined }, ['s.terminationGracePeriodSeconds: Required value']],
  [
    { activeDeadlineSeconds: 0 },
    ['s.activeDeadlineSeconds: Invalid value: 0: must be between 1 and 2147483647, inclusive'],
  ],
  [{ dnsPolicy: 'None' }, ['s.dnsConfig: Required value: must provide `dnsConfig` when `dnsPolicy` is None']],
  [{ dnsPolicy: 'None', dnsConfig: { searches: ['A'], options: [{}] } }, 3],
  [{ dnsConfig: { nameservers: ['x'] } }, 1],
  [{ nodeName: 'A', hostname: 'a.b', subdomain: 'A', serviceAccountName: 'A' }, 4],
  [{ hostAliases: [{ ip: 'x', hostnames: ['a_b'] }] }, 2],
  [{ priorityClassName: 'A', runtimeClassName: 'A', preemptionPolicy: 'X', os: { name: 'plan9' } }, 4],
  [{ os: {} }, 1],
  [{ readinessGates: [{ conditionType: 'a b' }], schedulingGates: [{ name: 'a' }, { name: 'a' }] }, 2],
  [
    {
      hostNetwork: true,
      containers: [{ ...container, ports: [{ containerPort: 80, hostPort: 81, protocol: 'TCP' }] }],
    },
    1,
  ],
])('%j', (rest, expected) => {
  const errors = validate(rest)
  expect(typeof expected === 'number' ? errors.length : errors).toEqual(expected)
})
test('repeated validation of a frozen spec gives the same result', () => {
  const [good, bad] = [Object.freeze(spec()), Object.freeze(spec({ restartPolicy: 'x' }))]
  for (const count of [0, 0])
    expect(
      collectValidationErrors((errors) => validatePodSpec(errors, 's', good as never, FEATURES_1_32)),
    ).toHaveLength(count)
  for (const count of [1, 1])
    expect(collectValidationErrors((errors) => validatePodSpec(errors, 's', bad as never, FEATURES_1_32))).toHaveLength(
      count,
    )
})
test('a new Pod cannot have ephemeral containers, or a nodeName while it is gated', () => {
  const pod = {
    metadata: { name: 'p' },
    spec: spec({ ephemeralContainers: [{ ...container, name: 'd' }], nodeName: 'n', schedulingGates: [{ name: 'a' }] }),
  }
  expect(collectValidationErrors((errors) => validatePodCreate(errors, pod as never, FEATURES_1_32))).toHaveLength(2)
})
test('validates the mirror Pod and deletion cost annotations', () => {
  const annotations = { 'kubernetes.io/config.mirror': 'x', 'controller.kubernetes.io/pod-deletion-cost': 'much' }
  expect(
    collectValidationErrors((errors) => validatePodAnnotations(errors, 'a', annotations, {} as never)),
  ).toHaveLength(2)
  expect(collectValidationErrors((errors) => validatePodAnnotations(errors, 'a', undefined, {} as never))).toEqual([])
})
test('validates the labels and spec of a Pod template', () => {
  const template = {
    metadata: { labels: { 'a b': 'c' } },
    spec: spec({ ephemeralContainers: [{ ...container, name: 'd' }] }),
  }
  expect(
    collectValidationErrors((errors) => validatePodTemplateSpec(errors, 't', template as never, FEATURES_1_32)),
  ).toHaveLength(2)
  expect(
    collectValidationErrors((errors) => validatePodTemplateSpec(errors, 't', undefined, FEATURES_1_32)),
  ).toHaveLength(4)
})

test.each([
  ['a zero sleep', { containers: [{ ...spec({}).containers[0], lifecycle: { preStop: { sleep: { seconds: 0 } } } }] }],
  ['underscores in search domains', { dnsConfig: { searches: ['_sip.example.test', '.'] } }],
])('accepts %s from 1.33, and still refuses the same spec in 1.32', (_, fields) => {
  const shared = spec(fields) as never
  const validate = (kubernetesVersion: '1.32' | '1.33') =>
    collectValidationErrors((errors) => validatePodSpec(errors, 's', shared, resolveFeatures({ kubernetesVersion })))
  expect(validate('1.33')).toEqual([])
  expect(validate('1.32')).not.toEqual([])
})
