import { expect, test } from 'vitest'
import { allocateServiceNodePorts } from '#machines/control-plane/kube-apiserver/admission/node-ports'
import type { Service } from '#protocol/objects'
import { getRejectionMessage, makeApiObject, makeWriteAttempt } from '../fixtures.ts'

const allocate = (spec: object, taken: readonly number[] = []) =>
  allocateServiceNodePorts(
    makeWriteAttempt({ verb: 'create', resource: 'services' }),
    makeApiObject('Service', { spec: { ports: [{ port: 80 }], ...spec } }) as Service,
    { addresses: new Set(), ports: new Set(taken) },
    true,
  )
const getNodePorts = (result: ReturnType<typeof allocate>) =>
  ((result as Service['spec']).ports ?? []).map(({ nodePort }) => nodePort)

test('two Services never share a node port', () => {
  const [firstPort = 0] = getNodePorts(allocate({ type: 'NodePort' }))
  const [secondPort] = getNodePorts(allocate({ type: 'NodePort' }, [firstPort]))
  expect(secondPort).not.toBe(firstPort)
  const explicitSpec = { type: 'NodePort', ports: [{ port: 80, nodePort: 30_000 }] }
  expect(getNodePorts(allocate(explicitSpec))).toEqual([30_000])
  expect(getRejectionMessage(allocate(explicitSpec, [30_000]) as unknown as { actionType: string })).toMatch(
    /provided port is already allocated$/,
  )
})
test('a ClusterIP Service gets no node port', () => {
  expect(getNodePorts(allocate({ type: 'ClusterIP' }))).toEqual([undefined])
})
test('a LoadBalancer Service with externalTrafficPolicy Local gets a healthCheckNodePort', () => {
  const loadBalancerSpec = {
    type: 'LoadBalancer',
    allocateLoadBalancerNodePorts: false,
    externalTrafficPolicy: 'Local',
  }
  const { healthCheckNodePort = 0 } = allocate(loadBalancerSpec) as Service['spec']
  expect(healthCheckNodePort).toBeGreaterThanOrEqual(30_000)
})
