import { describe, expect, test } from 'vitest'
import {
  normalizeServiceSpecUpdate,
  serviceStrategy,
} from '#machines/control-plane/kube-apiserver/registry/resources/services'
import type { Service } from '#protocol/objects'
import { makeApiObject } from '#test/unit/machines/control-plane/kube-apiserver/fixtures'

type Spec = Service['spec']
const addresses = {
  clusterIP: '10.96.0.9',
  clusterIPs: ['10.96.0.9'],
  ipFamilies: ['IPv4'],
  ipFamilyPolicy: 'SingleStack',
}
const nodePort = { type: 'NodePort', externalTrafficPolicy: 'Cluster', ...addresses } as Spec
const ports = (...entries: object[]) => ({ ports: entries as NonNullable<Spec['ports']> })

describe('a Service update', () => {
  test('preserves allocated values that the client omits', () => {
    const previous = {
      ...nodePort,
      ...ports({ name: 'a', port: 80, nodePort: 30_100 }, { name: 'b', port: 81, nodePort: 30_101 }),
    }
    const next = {
      type: 'NodePort',
      externalTrafficPolicy: 'Cluster',
      ...ports({ name: 'b', port: 81 }, { name: 'a', port: 90 }),
    } as Spec
    expect(normalizeServiceSpecUpdate(next, previous)).toEqual({
      ...nodePort,
      ...ports({ name: 'b', port: 81, nodePort: 30_101 }, { name: 'a', port: 90, nodePort: 30_100 }),
    })
  })
  test('drops fields that the new type does not use', () => {
    const previous = { ...nodePort, ...ports({ port: 80, nodePort: 30_100 }) }
    expect(normalizeServiceSpecUpdate({ ...previous, type: 'ClusterIP' }, previous)).toEqual({
      type: 'ClusterIP',
      ...addresses,
      ...ports({ port: 80 }),
    })
    const loadBalancer = {
      ...previous,
      type: 'LoadBalancer',
      allocateLoadBalancerNodePorts: true,
      loadBalancerClass: 'a.b/c',
    } as Spec
    expect(
      normalizeServiceSpecUpdate({ ...loadBalancer, type: 'ExternalName', externalName: 'a.b' }, loadBalancer),
    ).toEqual({
      type: 'ExternalName',
      externalName: 'a.b',
      ...ports({ port: 80 }),
    })
  })
  test('keeps a newly set field so that validation can reject it', () => {
    const previous = { ...nodePort, ...ports({ port: 80, nodePort: 30_100 }) }
    const next = { ...previous, type: 'ClusterIP', ...ports({ port: 80, nodePort: 30_200 }) } as Spec
    expect(normalizeServiceSpecUpdate(next, previous).ports).toEqual([{ port: 80, nodePort: 30_200 }])
  })
  test('updates clusterIPs when only clusterIP changes', () => {
    const next = { ...nodePort, clusterIP: '10.96.0.10' } as Spec
    expect(normalizeServiceSpecUpdate(next, nodePort).clusterIPs).toEqual(['10.96.0.10'])
  })
  test('clears the load balancer status when the type is no longer LoadBalancer', () => {
    const previous = makeApiObject('Service', {
      spec: { type: 'LoadBalancer' },
      status: { loadBalancer: { ingress: [{ ip: '192.0.2.1' }] } },
    })
    const next = makeApiObject('Service', { spec: { type: 'ClusterIP' } })
    expect(serviceStrategy.prepareForUpdate?.(next, previous)).toMatchObject({ status: { loadBalancer: {} } })
  })
})
