/** Returns whether `cidr` contains `ip`, or false if either string is invalid. */
import { getNetworkBaseAddress, isSameIpAddress, parseIpAddress, parseIpNetwork } from './ip-address.ts'
import { cidrContains, parseCidr, parseIpv4 } from './ipv4.ts'

export function isIpInCidr(cidr: string, ip: string): boolean {
  const range = parseCidr(cidr.trim())
  const address = parseIpv4(ip)
  return range !== undefined && address !== undefined && cidrContains(range, address)
}

/** Like `isIpInCidr`, for either IP family. */
export function isIpInNetwork(cidr: string, ip: string): boolean {
  if (!ip.includes(':')) return isIpInCidr(cidr, ip)
  const [network, address] = [parseIpNetwork(cidr), parseIpAddress(ip)]
  if (network === undefined || address === undefined) return false
  return isSameIpAddress(getNetworkBaseAddress(network), getNetworkBaseAddress({ ...network, address }))
}
