import { expect, test } from 'vitest'
import { allocatePodIp, createPodIpPool, markPodIpUsed, releasePodIp } from '#machines/addons/kwok/ip-pool'

test('allocation starts at the address written in the CIDR', () => {
  expect(allocatePodIp(createPodIpPool('10.0.0.1/24'))[0]).toBe('10.0.0.1')
  expect(allocatePodIp(createPodIpPool('10.0.3.0/24'))[0]).toBe('10.0.3.0')
})

test('skips addresses that are already in use', () => {
  const pool = markPodIpUsed(markPodIpUsed(createPodIpPool('10.0.3.0/24'), '10.0.3.0'), '10.0.3.1')
  expect(allocatePodIp(pool)[0]).toBe('10.0.3.2')
  expect(markPodIpUsed(pool, '10.0.3.0')).toBe(pool)
})

test('reuses released addresses first and ignores addresses outside the CIDR', () => {
  const [, afterFirst] = allocatePodIp(createPodIpPool('10.0.3.0/24'))
  const [, afterSecond] = allocatePodIp(afterFirst)
  expect(allocatePodIp(releasePodIp(afterSecond, '10.0.3.0'))[0]).toBe('10.0.3.0')
  expect(releasePodIp(afterSecond, '10.0.4.0')).toBe(afterSecond)
})

test('throws for an invalid CIDR', () => {
  expect(() => allocatePodIp(createPodIpPool('nonsense'))).toThrow('Invalid CIDR')
})
