import { expect, test } from 'vitest'
import { validateIpFamiliesForCluster } from '#machines/control-plane/kube-apiserver/admission/service-ip-families'
import { FEATURES_1_32 } from '#test/unit/machines/shared/api/validation/collect-errors'

const validate = (spec: object) =>
  validateIpFamiliesForCluster({ selector: { a: 'b' }, ...spec } as never, FEATURES_1_32).map(
    ({ field, message }) => `${field}: ${message}`,
  )

test('an IPv4-only cluster rejects IPv6 and RequireDualStack', () => {
  expect(validate({ ipFamilies: ['IPv4'], ipFamilyPolicy: 'PreferDualStack' })).toEqual([])
  expect(validate({ ipFamilies: ['IPv6'] })).toEqual([
    'spec.ipFamilies[0]: Invalid value: "IPv6": not configured on this cluster',
  ])
  expect(validate({ ipFamilyPolicy: 'RequireDualStack' })).toEqual([
    'spec.ipFamilyPolicy: Invalid value: "RequireDualStack": this cluster is not configured for dual-stack services',
  ])
  expect(validate({ clusterIP: 'fd00::1' })).toEqual([
    'spec.clusterIPs[0]: Invalid value: []string{"fd00::1"}: IPv6 is not configured on this cluster',
  ])
})
test('two IP families require a dual-stack policy', () => {
  expect(validate({ ipFamilies: ['IPv4', 'IPv6'] })).toEqual([
    `spec.ipFamilyPolicy: Invalid value: "SingleStack": must be 'RequireDualStack' or 'PreferDualStack' when multiple IP families are specified`,
  ])
})
test('a headless Service without a selector may use any IP family', () => {
  expect(validate({ clusterIP: 'None', selector: {}, ipFamilies: ['IPv6'] })).toEqual([])
})
