/** Warnings for IP addresses and CIDR ranges that are valid but ambiguous (`GetWarningsForIP`, `GetWarningsForCIDR`). */
import { quoteGoString } from '#base/encoding/go-format'
import {
  formatIpAddress,
  formatIpNetwork,
  getNetworkBaseAddress,
  isIpv4Mapped,
  parseCidrSloppy,
  parseIpAddress,
  parseIpNetwork,
  parseIpSloppy,
} from '#base/net/ip-address'
import type { Features } from '../versions/features.ts'
import { isEnabled } from '../versions/features.ts'

const FUTURE = 'will be considered invalid in a future Kubernetes release'

export function getIpWarnings(field: string, ip: string, features: Features): readonly string[] {
  const address = parseIpSloppy(ip)
  const canonical = address && formatIpAddress(address)
  if (canonical === ip) return []
  const strict = parseIpAddress(ip)
  if (strict !== undefined && !isIpv4Mapped(strict))
    return [`${field}: IPv6 address "${ip}" should be in RFC 5952 canonical format ("${canonical}")`]
  if (isEnabled(features, 'WarnAboutAmbiguousIPs'))
    return address === undefined ? [] : [`${field}: non-standard IP address "${ip}" ${FUTURE}: use "${canonical}"`]
  if (strict !== undefined) return []
  const reason = address === undefined ? 'unable to parse IP' : 'IPv4 field has octet with leading zero'
  return [
    `${field}: IP address was accepted, but will be invalid in a future Kubernetes release: ParseAddr(${quoteGoString(ip)}): ${reason}`,
  ]
}

export function getCidrWarnings(field: string, cidr: string, features: Features): readonly string[] {
  const network = parseCidrSloppy(cidr)
  if (network === undefined || !isEnabled(features, 'WarnAboutAmbiguousIPs')) return []
  const { address } = network
  const canonical = formatIpNetwork({ ...network, address: getNetworkBaseAddress(network) })
  if (canonical !== formatIpNetwork(network)) {
    const single = formatIpNetwork({ address, prefixLength: address.bits })
    return [`${field}: CIDR value "${cidr}" is ambiguous in this context (should be "${canonical}" or "${single}"?)`]
  }
  if (parseIpNetwork(cidr) === undefined)
    return [`${field}: non-standard CIDR value "${cidr}" ${FUTURE}: use "${canonical}"`]
  return canonical === cidr
    ? []
    : [`${field}: IPv6 CIDR value "${cidr}" should be in RFC 5952 canonical format ("${canonical}")`]
}

/** Applies one of the functions above to each entry of a list. */
export const getListWarnings = (
  getWarnings: typeof getIpWarnings,
  field: string,
  values: readonly string[] | null | undefined,
  features: Features,
): readonly string[] => (values ?? []).flatMap((value, i) => getWarnings(`${field}[${i}]`, value, features))
