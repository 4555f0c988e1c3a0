import { expect, test } from 'vitest'
import {
  allocateNextCidr,
  createCidrSet,
  occupyCidr,
  releaseCidr,
} from '#machines/control-plane/kube-controller-manager/controllers/node-ipam/cidr-set'

test('allocates CIDRs in order, skips used ones and reuses a released one last', () => {
  const set = occupyCidr(createCidrSet('10.244.0.0/22', 24), '10.244.1.0/24')
  const [first, afterFirst] = allocateNextCidr(set) ?? []
  expect(first).toBe('10.244.0.0/24')
  const [second, afterSecond] = allocateNextCidr(releaseCidr(afterFirst ?? set, '10.244.0.0/24')) ?? []
  expect(second).toBe('10.244.2.0/24')
  const [third, afterThird] = allocateNextCidr(afterSecond ?? set) ?? []
  expect(third).toBe('10.244.3.0/24')
  const [fourth, afterFourth] = allocateNextCidr(afterThird ?? set) ?? []
  expect(fourth).toBe('10.244.0.0/24')
  expect(allocateNextCidr(afterFourth ?? set)).toBeUndefined()
})

test('rejects an invalid CIDR', () => {
  expect(() => createCidrSet('nonsense', 24)).toThrow('"nonsense" is not a valid CIDR such as 10.244.0.0/16')
  expect(allocateNextCidr(createCidrSet('10.0.0.0/24', 33))).toBeUndefined()
})

test('uses the secondary range only while the first is full', () => {
  const full = occupyCidr(createCidrSet('10.244.0.0/24', 24, '240.0.0.0/23'), '10.244.0.0/24')
  const [cidr, set = full] = allocateNextCidr(full) ?? []
  expect(cidr).toBe('240.0.0.0/24')
  expect(allocateNextCidr(releaseCidr(set, '240.0.0.0/24'))?.[0]).toBe('240.0.1.0/24')
  expect(allocateNextCidr(releaseCidr(set, '10.244.0.0/24'))?.[0]).toBe('10.244.0.0/24')
  expect(allocateNextCidr(occupyCidr(set, '240.0.1.0/24'))).toBeUndefined()
})
