import { expect, test } from 'vitest'
import { isIpInCidr } from '#base/net/ranges'

test.each([
  ['10.244.0.0/16', '10.244.7.9', true],
  ['10.244.0.0/16', '10.245.0.0', false],
  [' 0.0.0.0/0', '1.2.3.4', true],
  ['10.0.0.0', '10.0.0.0', false],
  ['10.0.0.0/8', 'name', false],
])('%s contains %s: %s', (cidr, ip, expected) => {
  expect(isIpInCidr(cidr, ip)).toBe(expected)
})
