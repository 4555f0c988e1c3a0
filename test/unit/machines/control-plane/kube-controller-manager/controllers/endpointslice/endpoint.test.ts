import { expect, test } from 'vitest'
import {
  areEndpointDetailsEqual,
  getEndpointIdentity,
  getEndpointPorts,
  podToEndpoint,
  toPortMapKey,
} from '#machines/control-plane/kube-controller-manager/controllers/endpointslice/endpoint'
import { makeNode, makeRunningPod, makeService } from '#test/support/fixtures/controllers'

const zoned = makeNode('node-1', 'True', { metadata: { labels: { 'topology.kubernetes.io/zone': 'za' } } })
const terminating = { metadata: { deletionTimestamp: '2026-01-01T00:00:30Z' } }

test('an endpoint carries the address, node and zone of its pod', () => {
  expect(podToEndpoint(makeRunningPod('a'), zoned, makeService('web'), 'IPv4')).toEqual({
    addresses: ['10.244.0.2'],
    conditions: { ready: true, serving: true, terminating: false },
    nodeName: 'node-1',
    targetRef: { kind: 'Pod', name: 'a', namespace: 'default', uid: 'uid-a' },
    zone: 'za',
  })
  expect(podToEndpoint(makeRunningPod('a'), makeNode('node-1'), makeService('web'), 'IPv6').addresses).toEqual([])
})

test('a terminating pod is serving but not ready, and publishNotReadyAddresses forces ready', () => {
  const terminatingPod = makeRunningPod('a', terminating)
  expect(podToEndpoint(terminatingPod, zoned, makeService('web'), 'IPv4').conditions).toEqual({
    ready: false,
    serving: true,
    terminating: true,
  })
  const published = makeService('web', { publishNotReadyAddresses: true })
  expect(podToEndpoint(makeRunningPod('a', { ready: false }), zoned, published, 'IPv4').conditions).toMatchObject({
    ready: true,
    serving: false,
  })
})

test('omits ports that the pod lacks, and the port key ignores order', () => {
  const ports = [
    { name: 'a', port: 80, targetPort: 8080, appProtocol: 'h2c' },
    { name: 'b', port: 81, targetPort: 'none' },
    { port: 82, protocol: 'UDP' },
  ]
  const resolved = getEndpointPorts(makeService('web', { ports }), makeRunningPod('a'))
  expect(resolved).toEqual([
    { name: 'a', port: 8080, protocol: 'TCP', appProtocol: 'h2c' },
    { name: '', port: 82, protocol: 'UDP' },
  ])
  expect(toPortMapKey([...resolved].reverse())).toBe(toPortMapKey(resolved))
  expect(toPortMapKey(null)).toBe('')
})

test('endpoint equality ignores hints but not conditions', () => {
  const endpoint = podToEndpoint(makeRunningPod('a'), zoned, makeService('web'), 'IPv4')
  expect(areEndpointDetailsEqual(endpoint, { ...endpoint, hints: { forZones: [{ name: 'za' }] } })).toBe(true)
  expect(areEndpointDetailsEqual(endpoint, { ...endpoint, conditions: { ready: false } })).toBe(false)
  expect(areEndpointDetailsEqual(endpoint, { ...endpoint, zone: 'zb' })).toBe(false)
  expect(getEndpointIdentity(endpoint)).toBe(getEndpointIdentity({ ...endpoint, conditions: {} }))
  expect(getEndpointIdentity(endpoint)).not.toBe(getEndpointIdentity({ ...endpoint, hostname: 'h' }))
})
