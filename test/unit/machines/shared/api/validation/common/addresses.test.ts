import { expect, test } from 'vitest'
import { validateCidr, validateIp, validateNonSpecialIp } from '#api/validation/common/addresses'
import { collectValidationErrors, FEATURES_1_32 } from '../collect-errors.ts'

test('accepts IPv4 and IPv6 addresses', () => {
  expect(
    ['10.0.0.1', '::1', 'x'].map(
      (ip) => collectValidationErrors((errors) => validateIp(errors, 'a', ip, FEATURES_1_32)).length,
    ),
  ).toEqual([0, 0, 1])
})
test.each([
  ['10.0.0.1', 0],
  ['x', 1],
  ['0.0.0.0', 1],
  ['127.0.0.1', 1],
  ['169.254.1.1', 1],
  ['224.0.0.5', 1],
  ['fe80::1', 1],
])('non-special IP check of %s reports %d errors', (ip, count) => {
  expect(collectValidationErrors((errors) => validateNonSpecialIp(errors, 'a', ip))).toHaveLength(count)
})
test('a CIDR requires a valid prefix length', () => {
  expect(
    ['10.0.0.0/8', 'fd00::/64', '10.0.0.0', 'fd00::/129'].map(
      (cidr) => collectValidationErrors((errors) => validateCidr(errors, 'a', cidr, FEATURES_1_32)).length,
    ),
  ).toEqual([0, 0, 1, 1])
})
