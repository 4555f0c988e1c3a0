/** CEL functions for IP addresses and CIDR ranges (k8s.io/apiserver/pkg/cel/library/ip.go, cidr.go). */
import {
  formatIpAddress,
  getNetworkBaseAddress,
  type IpAddress,
  isIpv4Mapped,
  isSameIpAddress,
  parseIpAddress,
} from '#base/net/ip-address'
import type { CelLibrary } from '../engine.ts'

class Ip {
  readonly address: IpAddress
  constructor(address: IpAddress) {
    this.address = address
  }
  equals({ address }: Ip): boolean {
    return isSameIpAddress(this.address, address)
  }
  toString(): string {
    return formatIpAddress(this.address)
  }
}

function parseCelIp(text: string): Ip {
  const address = text.includes('%') ? parseIpAddress(text.replace(/%.+$/, '')) : parseIpAddress(text)
  const quoted = JSON.stringify(text)
  if (address === undefined)
    throw new Error(
      `IP Address ${quoted} parse error during conversion from string: ParseAddr(${quoted}): unable to parse IP`,
    )
  if (text.includes('%')) throw new Error(`IP address ${quoted} with zone value is not allowed`)
  if (isIpv4Mapped(address)) throw new Error(`IPv4-mapped IPv6 address ${quoted} is not allowed`)
  return new Ip(address)
}

class Cidr {
  readonly address: IpAddress
  readonly length: number
  constructor(address: IpAddress, length: number) {
    this.address = address
    this.length = length
  }
  equals({ address, length }: Cidr): boolean {
    return this.length === length && new Ip(this.address).equals(new Ip(address))
  }
  toString(): string {
    return `${formatIpAddress(this.address)}/${this.length}`
  }
  contains(address: IpAddress): boolean {
    if (address.bits !== this.address.bits) return false
    const prefixLength = this.length
    return isSameIpAddress(
      getNetworkBaseAddress({ address, prefixLength }),
      getNetworkBaseAddress({ address: this.address, prefixLength }),
    )
  }
}

const CIDR_ERROR_PREFIX = 'network address parse error during conversion from string: '
function parseCelCidr(text: string): Cidr {
  const slash = text.lastIndexOf('/')
  const parseError = (reason: string): Error =>
    new Error(`${CIDR_ERROR_PREFIX}${CIDR_ERROR_PREFIX}netip.ParsePrefix(${JSON.stringify(text)}): ${reason}`)
  if (slash < 0) throw parseError("no '/'")
  const address = parseIpAddress(text.slice(0, slash))
  const bits = text.slice(slash + 1)
  if (address === undefined) throw parseError(`ParseAddr(${JSON.stringify(text.slice(0, slash))}): unable to parse IP`)
  if (!/^(0|[1-9]\d{0,2})$/.test(bits)) throw parseError(`bad bits after slash: ${JSON.stringify(bits)}`)
  if (Number(bits) > address.bits) throw parseError('prefix length out of range')
  if (isIpv4Mapped(address))
    throw new Error(`${CIDR_ERROR_PREFIX}IPv4-mapped IPv6 address ${JSON.stringify(text)} is not allowed`)
  return new Cidr(address, Number(bits))
}

function parsesWith(parse: (text: string) => unknown): (text: string) => boolean {
  return (text) => {
    try {
      parse(text)
      return true
    } catch {
      return false
    }
  }
}

/** Returns a predicate that tests whether an address is in any of the CIDR ranges. */
const isInRanges =
  (...ranges: readonly string[]) =>
  ({ address }: Ip): boolean =>
    ranges.some((range) => parseCelCidr(range).contains(address))
const isLoopback = isInRanges('127.0.0.0/8', '::1/128')
const isUnspecified = isInRanges('0.0.0.0/32', '::/128')
const isLinkLocal = isInRanges('169.254.0.0/16', 'fe80::/10')
const isNotGlobal = isInRanges('255.255.255.255/32', '224.0.0.0/4', 'ff00::/8')

const [IP, CIDR] = ['net.IP', 'net.CIDR']
export const CEL_IP_LIBRARY: CelLibrary = {
  types: { [IP]: Ip, [CIDR]: Cidr },
  namespace: 'ip',
  functions: {
    [`ip(string): ${IP}`]: parseCelIp,
    'isIP(string): bool': parsesWith(parseCelIp),
    'ip.isCanonical(string): bool': (text: string) => String(parseCelIp(text)) === text,
    [`string(${IP}): string`]: String,
    [`${IP}.family(): int`]: ({ address }: Ip) => (address.bits === 32 ? 4n : 6n),
    [`${IP}.isUnspecified(): bool`]: isUnspecified,
    [`${IP}.isLoopback(): bool`]: isLoopback,
    [`${IP}.isLinkLocalMulticast(): bool`]: isInRanges('224.0.0.0/24', 'ff02::/16'),
    [`${IP}.isLinkLocalUnicast(): bool`]: isLinkLocal,
    [`${IP}.isGlobalUnicast(): bool`]: (ip: Ip) =>
      !isLoopback(ip) && !isUnspecified(ip) && !isLinkLocal(ip) && !isNotGlobal(ip),
    [`cidr(string): ${CIDR}`]: parseCelCidr,
    'isCIDR(string): bool': parsesWith(parseCelCidr),
    [`string(${CIDR}): string`]: String,
    [`${CIDR}.containsIP(string): bool`]: (range: Cidr, text: string) => range.contains(parseCelIp(text).address),
    [`${CIDR}.containsIP(${IP}): bool`]: (range: Cidr, { address }: Ip) => range.contains(address),
    [`${CIDR}.containsCIDR(string): bool`]: (range: Cidr, text: string) => containsRange(range, parseCelCidr(text)),
    [`${CIDR}.containsCIDR(${CIDR}): bool`]: containsRange,
    [`${CIDR}.ip(): ${IP}`]: ({ address }: Cidr) => new Ip(address),
    [`${CIDR}.prefixLength(): int`]: ({ length }: Cidr) => BigInt(length),
    [`${CIDR}.masked(): ${CIDR}`]: ({ address, length }: Cidr) =>
      new Cidr(getNetworkBaseAddress({ address, prefixLength: length }), length),
  },
}

function containsRange(range: Cidr, other: Cidr): boolean {
  return range.length <= other.length && range.contains(other.address)
}
