import { expect, test } from 'vitest'
import { findGoDefaulter, withDefaultFields } from '#api/defaults/go-defaults'
import { resolveFeatures } from '#api/versions/features'

const features = resolveFeatures({ kubernetesVersion: '1.32' })
const runDefaulter = (type: string, object: Record<string, unknown>) =>
  findGoDefaulter({ definition: `io.k8s.api.${type}`, features })?.(object)

test('sets only unset fields', () => {
  const full = { a: 1, b: '' }
  expect(withDefaultFields(full, { a: 2 })).toBe(full)
  expect(withDefaultFields(full, { a: 2, b: 'x', c: null })).toEqual({ a: 1, b: 'x', c: null })
})
test('returns undefined for a type without a defaulter', () => {
  expect(findGoDefaulter({ definition: 'io.k8s.api.core.v1.Toleration', features })).toBeUndefined()
})
test.each([
  [
    'core.v1.Container',
    { name: 'c', image: 'a:1' },
    { imagePullPolicy: 'IfNotPresent', terminationMessagePolicy: 'File' },
  ],
  ['core.v1.Volume', { name: 'v' }, { emptyDir: {} }],
  [
    'core.v1.Probe',
    { periodSeconds: 0 },
    { timeoutSeconds: 1, periodSeconds: 10, successThreshold: 1, failureThreshold: 3 },
  ],
  ['core.v1.HTTPGetAction', { path: '' }, { path: '/', scheme: 'HTTP' }],
  [
    'core.v1.Namespace',
    { metadata: { name: 'n' } },
    { metadata: { name: 'n', labels: { 'kubernetes.io/metadata.name': 'n' } } },
  ],
  ['core.v1.NodeStatus', { capacity: { cpu: '1' } }, { allocatable: { cpu: '1' } }],
  ['core.v1.NodeSpec', { podCIDR: '10.0.0.0/24' }, { podCIDRs: ['10.0.0.0/24'] }],
  ['core.v1.HostPathVolumeSource', { path: '/x' }, { type: '' }],
  [
    'core.v1.LimitRangeItem',
    { type: 'Container', max: { cpu: '1' } },
    { default: { cpu: '1' }, defaultRequest: { cpu: '1' } },
  ],
  ['core.v1.ImageVolumeSource', { reference: 'a:latest' }, { pullPolicy: 'Always' }],
  ['discovery.v1.EndpointPort', {}, { name: '', protocol: 'TCP' }],
  ['networking.v1.NetworkPolicySpec', { egress: [{}] }, { policyTypes: ['Ingress', 'Egress'] }],
  ['rbac.v1.Subject', { kind: 'User' }, { apiGroup: 'rbac.authorization.k8s.io' }],
  ['rbac.v1.Subject', { kind: 'ServiceAccount' }, { kind: 'ServiceAccount' }],
  [
    'autoscaling.v2.HorizontalPodAutoscalerSpec',
    { behavior: {} },
    { minReplicas: 1, behavior: { scaleDown: { selectPolicy: 'Max' } } },
  ],
])('%s %j', (type, object, expected) => {
  expect(runDefaulter(type, object)).toMatchObject(expected)
})
test('drops the fields of disabled feature gates', () => {
  expect(runDefaulter('core.v1.PodSpec', { hostUsers: false })).not.toHaveProperty('hostUsers')
  expect(runDefaulter('core.v1.Container', { resizePolicy: [] })).not.toHaveProperty('resizePolicy')
  expect(runDefaulter('core.v1.ResourceRequirements', { claims: [{ name: 'gpu' }] })).toEqual({})
})
