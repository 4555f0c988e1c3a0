import { expect, test } from 'vitest'
import { formatIpAddress, type IpAddress, parseIpAddress } from '#base/net/ip-address'
import {
  findRangeContainingIp,
  formatIpRangeSet,
  type IpRangeConfig,
  type IpRangeSet,
  iterateIpsRoundRobin,
  parseIpRangeSets,
} from '#machines/node/cni/range-set'

const ip = (text: string): IpAddress => parseIpAddress(text) as IpAddress
const createRangeSet = (...ranges: readonly IpRangeConfig[]): IpRangeSet =>
  (parseIpRangeSets([ranges]) as readonly IpRangeSet[])[0] as IpRangeSet
const listIps = (set: IpRangeSet, last?: string): readonly string[] =>
  [...iterateIpsRoundRobin(set, last === undefined ? undefined : ip(last))].map(([address]) => formatIpAddress(address))

test.each([
  ['bogus', 'invalid CIDR address: bogus'],
  ['10.0.0.0/31', 'invalid range set 0: Network 10.0.0.0/31 too small to allocate from'],
  ['fd00::/127', 'invalid range set 0: Network fd00::/127 too small to allocate from'],
  [
    'fd00::5/64',
    'invalid range set 0: Network has host bits set. For a subnet mask of length 64 the network address is fd00::',
  ],
])('rejects subnet %s', (subnet, reason) => {
  expect(parseIpRangeSets([[{ subnet }]])).toBe(reason)
})
test('rejects bounds that are outside the subnet or reversed', () => {
  const subnet = '10.0.0.0/24'
  expect(parseIpRangeSets([[{ subnet, rangeStart: '10.0.1.1' }]])).toBe(
    'invalid range set 0: RangeStart 10.0.1.1 not in network 10.0.0.0/24',
  )
  expect(parseIpRangeSets([[{ subnet, rangeStart: '10.0.0.9', rangeEnd: '10.0.0.8' }]])).toBe(
    'invalid range set 0: RangeEnd 10.0.0.8 not in network 10.0.0.0/24',
  )
})
test('rejects empty and overlapping range sets', () => {
  expect(parseIpRangeSets([])).toBe('no IP ranges specified')
  const [a, b, c] = [{ subnet: '10.0.0.0/24' }, { subnet: 'fd00::/64' }, { subnet: '10.0.0.128/25' }]
  expect(parseIpRangeSets([[a], [b], [c]])).toBe('range set 0 overlaps with 2')
  expect(parseIpRangeSets([[c], [a]])).toBe('range set 0 overlaps with 1')
  expect(parseIpRangeSets([[a], [b]])).toHaveLength(2)
})
test('excludes the broadcast address only for IPv4', () => {
  expect(formatIpRangeSet(createRangeSet({ subnet: '10.0.0.0/29' }, { subnet: 'fd00::/125' }))).toBe(
    '10.0.0.1-10.0.0.6,fd00::1-fd00::7',
  )
})
test('iterates from after the last IP, wraps around and skips gateways', () => {
  const set = createRangeSet({ subnet: '10.0.0.0/29' }, { subnet: '10.0.1.0/30' })
  const allIps = ['10.0.0.2', '10.0.0.3', '10.0.0.4', '10.0.0.5', '10.0.0.6', '10.0.1.2']
  expect(listIps(set)).toEqual(allIps)
  expect(listIps(set, '10.9.9.9')).toEqual(allIps)
  expect(listIps(set, '10.0.0.4')).toEqual(['10.0.0.5', '10.0.0.6', '10.0.1.2', '10.0.0.2', '10.0.0.3', '10.0.0.4'])
  expect(listIps(set, '10.0.1.2')).toEqual(['10.0.0.2', '10.0.0.3', '10.0.0.4', '10.0.0.5', '10.0.0.6', '10.0.1.2'])
})
test('finds the range that contains an IP', () => {
  const set = createRangeSet({ subnet: '10.0.0.0/29' }, { subnet: '10.0.1.0/30', gateway: '10.0.1.2' })
  expect(findRangeContainingIp(set, ip('10.0.1.1'))).toBe(set[1])
  expect(findRangeContainingIp(set, ip('fd00::1'))).toBeUndefined()
  expect(listIps(set, '10.0.0.6').slice(0, 1)).toEqual(['10.0.1.1'])
})
