import { expect, test } from 'vitest'
import { applyServiceDefaults, applyServiceStatusDefaults } from '#api/defaults/service-defaults'

test.each([
  [
    { ports: [{ port: 80 }] },
    {
      type: 'ClusterIP',
      sessionAffinity: 'None',
      internalTrafficPolicy: 'Cluster',
      ports: [{ port: 80, protocol: 'TCP', targetPort: 80 }],
    },
  ],
  [{ type: 'NodePort' }, { externalTrafficPolicy: 'Cluster', internalTrafficPolicy: 'Cluster' }],
  [{ type: 'LoadBalancer' }, { allocateLoadBalancerNodePorts: true, externalTrafficPolicy: 'Cluster' }],
  [{ externalIPs: ['1.2.3.4'] }, { externalTrafficPolicy: 'Cluster' }],
  [{ sessionAffinity: 'ClientIP' }, { sessionAffinityConfig: { clientIP: { timeoutSeconds: 10_800 } } }],
])('%j', (spec, expected) => {
  expect(applyServiceDefaults(spec)).toMatchObject(expected)
})
test('an ExternalName Service gets no traffic policies', () => {
  expect(applyServiceDefaults({ type: 'ExternalName' })).toEqual({ type: 'ExternalName', sessionAffinity: 'None' })
})
test('drops sessionAffinityConfig when sessionAffinity is None', () => {
  expect(applyServiceDefaults({ sessionAffinityConfig: { clientIP: {} } })).not.toHaveProperty('sessionAffinityConfig')
})
test('defaults ipMode to VIP for an ingress with an IP', () => {
  const none = { loadBalancer: {} }
  expect(applyServiceStatusDefaults(none)).toBe(none)
  expect(applyServiceStatusDefaults({ loadBalancer: { ingress: [{ ip: '1.2.3.4' }, { hostname: 'h' }] } })).toEqual({
    loadBalancer: { ingress: [{ ip: '1.2.3.4', ipMode: 'VIP' }, { hostname: 'h' }] },
  })
})
