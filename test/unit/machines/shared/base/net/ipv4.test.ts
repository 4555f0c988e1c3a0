import { expect, test } from 'vitest'
import {
  type Cidr,
  cidrContains,
  formatCidr,
  formatIpv4,
  getIndexedIp,
  getSubnet,
  isIpv6,
  parseCidr,
  parseIpv4,
} from '#base/net/ipv4'

const range = parseCidr('10.96.0.0/30') as Cidr

test('parses and formats IPv4 addresses', () => {
  for (const ip of ['0.0.0.0', '10.96.0.10', '255.255.255.255']) expect(formatIpv4(parseIpv4(ip) as number)).toBe(ip)
})
test.each(['1.2.3', '1.2.3.4.5', '1.2.3.256', '01.2.3.4', '1.2.3.x', ''])(
  'rejects the invalid address "%s"',
  (text) => {
    expect(parseIpv4(text)).toBeUndefined()
  },
)
test.each(['10.0.0.0', '10.0.0.0/33', '10.0.0/8', '10.0.0.0/08'])('rejects the invalid CIDR "%s"', (text) => {
  expect(parseCidr(text)).toBeUndefined()
})
test('indexes and tests the addresses of a CIDR', () => {
  expect(getIndexedIp(range, 2)).toBe('10.96.0.2')
  expect([
    cidrContains(range, parseIpv4('10.96.0.3') as number),
    cidrContains(range, parseIpv4('10.96.0.4') as number),
  ]).toEqual([true, false])
  expect(formatCidr(parseCidr('10.96.0.9/24') as Cidr)).toBe('10.96.0.0/24')
})
test('splits a CIDR into subnets until it is exhausted', () => {
  const pods = parseCidr('10.244.0.0/16') as Cidr
  expect(formatCidr(getSubnet(pods, 24, 1) as Cidr)).toBe('10.244.1.0/24')
  expect(getSubnet(pods, 24, 256)).toBeUndefined()
  expect(getSubnet(pods, 8, 0)).toBeUndefined()
})
test.each([
  ['::', true],
  ['::1', true],
  ['2001:db8::ffff', true],
  ['::ffff:10.0.0.1', true],
  ['1:2:3:4:5:6:7:8', true],
  ['1:2:3:4:5:6:7', false],
  ['1::2::3', false],
  ['10.0.0.1', false],
  ['::g', false],
])('%s is an IPv6 address: %s', (text, expected) => {
  expect(isIpv6(text)).toBe(expected)
})
