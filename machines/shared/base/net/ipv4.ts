/**
 * IPv4 addresses as unsigned 32-bit numbers, and CIDR ranges. Parsing requires four decimal octets without leading
 * zeros.
 */
import { memoize } from '../collections/memoize.ts'
import { parseIpAddress, parseIpNetwork } from './ip-address.ts'

export interface Cidr {
  /** The first address of the range. */
  readonly base: number
  readonly bits: number
  readonly size: number
}

/** Returns undefined if the string is not an IPv4 address. */
export const parseIpv4 = memoize((text: string): number | undefined => {
  const address = parseIpAddress(text)
  return address?.bits === 32 ? Number(address.value) : undefined
})

export const formatIpv4 = (ip: number): string =>
  `${(ip >>> 24) & 255}.${(ip >>> 16) & 255}.${(ip >>> 8) & 255}.${ip & 255}`

/** Parses an IPv4 CIDR such as `10.96.0.0/16` and clears the host bits. Returns undefined for invalid input. */
export const parseCidr = memoize((text: string): Cidr | undefined => {
  const network = parseIpNetwork(text)
  if (network?.address.bits !== 32) return undefined
  const size = 2 ** (32 - network.prefixLength)
  return { base: Math.floor(Number(network.address.value) / size) * size, bits: network.prefixLength, size }
})

export const formatCidr = ({ base, bits }: Cidr): string => `${formatIpv4(base)}/${bits}`
export const cidrContains = ({ base, size }: Cidr, ip: number): boolean => ip >= base && ip < base + size

/** Returns the address at a zero-based index in the range. */
export const getIndexedIp = ({ base }: Cidr, index: number): string => formatIpv4(base + index)

/**
 * Returns the subnet at `index` with prefix length `bits`, such as a node's pod CIDR, or undefined if it does not fit
 * in the range.
 */
export function getSubnet(range: Cidr, bits: number, index: number): Cidr | undefined {
  const size = 2 ** (32 - bits)
  if (bits < range.bits || bits > 32 || (index + 1) * size > range.size) return undefined
  return { base: range.base + index * size, bits, size }
}

export const isIpv6 = (text: string): boolean => text.includes(':') && parseIpAddress(text) !== undefined
