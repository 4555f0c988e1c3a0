import { describe, expect, test } from 'vitest'
import { isPodReady } from '#client/controller/pod-utils'
import {
  detectPodEndpointChanges,
  findTargetPort,
  getEndpointHostname,
  getPodIps,
  shouldPodBeInEndpoints,
} from '#machines/control-plane/kube-controller-manager/endpoint-tracking/pod'
import { makeRunningPod, makeService } from '#test/support/fixtures/controllers'

const terminating = { metadata: { deletionTimestamp: '2026-01-01T00:00:30Z' } }

test('a pod is an endpoint while it has an IP and is not terminal', () => {
  expect(shouldPodBeInEndpoints(makeRunningPod('a'), false)).toBe(true)
  expect(shouldPodBeInEndpoints(makeRunningPod('a', { status: { podIP: '', podIPs: [] } }), true)).toBe(false)
  expect(shouldPodBeInEndpoints(makeRunningPod('a', { status: { phase: 'Failed' } }), true)).toBe(false)
  expect(shouldPodBeInEndpoints(makeRunningPod('a', terminating), false)).toBe(false)
  expect(shouldPodBeInEndpoints(makeRunningPod('a', terminating), true)).toBe(true)
})

test('uses podIPs and falls back to podIP', () => {
  expect(getPodIps(makeRunningPod('a', { status: { podIPs: [{ ip: '1.1.1.1' }, { ip: '::1' }] } }))).toEqual([
    '1.1.1.1',
    '::1',
  ])
  expect(getPodIps(makeRunningPod('a', { status: { podIPs: [], podIP: '1.1.1.1' } }))).toEqual(['1.1.1.1'])
  expect(isPodReady(makeRunningPod('a', { ready: false }))).toBe(false)
})

test('sets the hostname only for the Service named by the pod subdomain', () => {
  const named = makeRunningPod('a', { spec: { hostname: 'db-0', subdomain: 'db' } })
  expect(getEndpointHostname(named, makeService('db'))).toBe('db-0')
  expect(getEndpointHostname(named, makeService('web'))).toBeUndefined()
  expect(getEndpointHostname(makeRunningPod('a'), makeService('db'))).toBeUndefined()
})

test('resolves a target port by number, or by name and protocol, including sidecar ports', () => {
  const ports = [{ name: 'http', containerPort: 8080 }]
  const sidecar = { name: 's', restartPolicy: 'Always', ports: [{ name: 'admin', containerPort: 9000 }] }
  const init = { name: 'i', ports: [{ name: 'never', containerPort: 1 }] }
  const podWithPorts = makeRunningPod('a', {
    spec: { containers: [{ name: 'c', ports }], initContainers: [sidecar, init] },
  })
  expect(findTargetPort(podWithPorts, { port: 80 })).toBe(80)
  expect(findTargetPort(podWithPorts, { port: 80, targetPort: 8080 })).toBe(8080)
  expect(findTargetPort(podWithPorts, { port: 80, targetPort: 'http' })).toBe(8080)
  expect(findTargetPort(podWithPorts, { port: 80, targetPort: 'http', protocol: 'UDP' })).toBeUndefined()
  expect(findTargetPort(podWithPorts, { port: 80, targetPort: 'admin' })).toBe(9000)
  expect(findTargetPort(podWithPorts, { port: 80, targetPort: 'never' })).toBeUndefined()
})

describe('detectPodEndpointChanges', () => {
  const oldPod = makeRunningPod('a')
  test.each([
    [
      'annotation changed',
      makeRunningPod('a', { metadata: { annotations: { x: 'y' } } }),
      { pod: false, labels: false },
    ],
    ['label changed', makeRunningPod('a', { metadata: { labels: { app: 'db' } } }), { pod: false, labels: true }],
    ['hostname changed', makeRunningPod('a', { spec: { hostname: 'h' } }), { pod: false, labels: true }],
    ['readiness changed', makeRunningPod('a', { ready: false }), { pod: true, labels: false }],
    ['IP changed', makeRunningPod('a', { ip: '10.244.0.9' }), { pod: true, labels: false }],
    ['node changed', makeRunningPod('a', { spec: { nodeName: 'node-2' } }), { pod: true, labels: false }],
    ['pod started terminating', makeRunningPod('a', terminating), { pod: true, labels: false }],
    ['only the phase changed', makeRunningPod('a', { status: { phase: 'Succeeded' } }), { pod: false, labels: false }],
  ])('%s', (_, newPod, expected) => {
    expect(detectPodEndpointChanges(oldPod, newPod)).toEqual(expected)
  })
  test('a terminating pod reached a terminal phase', () => {
    const finished = makeRunningPod('a', { ...terminating, status: { phase: 'Succeeded' } })
    expect(detectPodEndpointChanges(makeRunningPod('a', terminating), finished).pod).toBe(true)
  })
})
