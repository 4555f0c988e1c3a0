import { describe, expect, test } from 'vitest'
import { applyPodDefaults, applyPodStatusDefaults, getDefaultImagePullPolicy } from '#api/defaults/pod-defaults'
import { flagSchemaNormalized } from '#api/schema/normalized-cache'

describe('default imagePullPolicy', () => {
  test.each([
    ['nginx', 'Always'],
    ['nginx:latest', 'Always'],
    ['nginx:1.25', 'IfNotPresent'],
    ['registry:5000/a/b', 'Always'],
    ['registry:5000/a/b:1', 'IfNotPresent'],
    [`nginx@sha256:${'a'.repeat(64)}`, 'IfNotPresent'],
    [`nginx:latest@sha256:${'a'.repeat(64)}`, 'Always'],
    ['Not A Name', 'IfNotPresent'],
    [undefined, 'IfNotPresent'],
  ])('%s: %s', (image, policy) => {
    expect(getDefaultImagePullPolicy(image)).toBe(policy)
  })
})
test('defaults missing requests to limits and keeps existing requests', () => {
  const resources = { limits: { cpu: '1', memory: '1Gi' }, requests: { cpu: '500m' } }
  expect(applyPodDefaults({ spec: { containers: [{ resources }], initContainers: [{ resources: {} }] } })).toEqual({
    spec: {
      containers: [{ resources: { ...resources, requests: { cpu: '500m', memory: '1Gi' } } }],
      initContainers: [{ resources: {} }],
      enableServiceLinks: true,
    },
  })
})
test('pods of a stored template share one defaulted spec', () => {
  const spec = { containers: [{ name: 'web' }] }
  const getDefaultedSpec = () => applyPodDefaults({ metadata: {}, spec }).spec
  expect(getDefaultedSpec()).not.toBe(getDefaultedSpec())
  flagSchemaNormalized({ properties: {} }, spec)
  expect(getDefaultedSpec()).toBe(getDefaultedSpec())
  expect(getDefaultedSpec()).toEqual({ ...spec, enableServiceLinks: true })
})
test('defaults hostPort to containerPort with hostNetwork', () => {
  expect(
    applyPodDefaults({
      spec: { hostNetwork: true, enableServiceLinks: true, containers: [{ ports: [{ containerPort: 80 }] }] },
    }),
  ).toMatchObject({
    spec: { containers: [{ ports: [{ containerPort: 80, hostPort: 80 }] }] },
  })
})
test('derives podIPs from podIP but not hostIPs from hostIP', () => {
  expect(applyPodStatusDefaults({ podIP: '10.0.0.1', hostIP: '10.0.0.2' })).toEqual({
    podIP: '10.0.0.1',
    podIPs: [{ ip: '10.0.0.1' }],
    hostIP: '10.0.0.2',
  })
  const same = { podIP: '10.0.0.1', podIPs: [{ ip: '10.0.0.1' }] }
  expect(applyPodStatusDefaults(same)).toBe(same)
})
