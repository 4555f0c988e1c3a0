import { expect, test } from 'vitest'
import { validateServiceStatus, validateServiceUpdate } from '#api/validation/core/service-update'
import { collectValidationErrors, FEATURES_1_32 } from '../collect-errors.ts'

const change = (next: object, previous: object) =>
  collectValidationErrors((errors) =>
    validateServiceUpdate(errors, { spec: next } as never, { spec: previous } as never),
  )
test.each([
  [{ type: 'ClusterIP', clusterIPs: ['10.0.0.1'] }, { type: 'ClusterIP', clusterIPs: ['10.0.0.1'] }, []],
  [
    { type: 'ClusterIP', clusterIPs: ['10.0.0.2'] },
    { type: 'ClusterIP', clusterIPs: ['10.0.0.1'] },
    ['spec.clusterIPs[0]: Invalid value: []string{"10.0.0.2"}: may not change once set'],
  ],
  [
    { type: 'ClusterIP' },
    { type: 'ClusterIP', clusterIP: '10.0.0.1' },
    ['spec.clusterIPs[0]: Invalid value: []string(nil): primary clusterIP can not be unset'],
  ],
  [{ type: 'ExternalName' }, { type: 'ClusterIP', clusterIP: '10.0.0.1' }, []],
  [
    { type: 'LoadBalancer', loadBalancerClass: 'a/b' },
    { type: 'LoadBalancer' },
    ['spec.loadBalancerClass: Invalid value: "a/b": may not change once set'],
  ],
])('%j after %j', (next, previous, expected) => {
  expect(change(next, previous)).toEqual(expected)
})
test('only a LoadBalancer Service may have load balancer ingress entries', () => {
  const validate = (type: string, ingress: object[]) =>
    collectValidationErrors((errors) =>
      validateServiceStatus(
        errors,
        { spec: { type }, status: { loadBalancer: { ingress } } } as never,
        {} as never,
        FEATURES_1_32,
      ),
    )
  expect(validate('ClusterIP', [{ ip: '1.2.3.4' }])).toEqual([
    "status.loadBalancer.ingress: Forbidden: may only be used when `spec.type` is 'LoadBalancer'",
  ])
  expect(validate('LoadBalancer', [{ ip: '1.2.3.4', ipMode: 'VIP' }])).toEqual([])
  expect(
    validate('LoadBalancer', [{ ip: 'x' }, { hostname: 'A', ipMode: 'VIP' }, { ip: '1.2.3.4', ipMode: 'X' }]),
  ).toHaveLength(5)
})
