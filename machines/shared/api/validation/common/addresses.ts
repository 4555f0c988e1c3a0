/** Validation of IP addresses and CIDR ranges. */

import {
  formatIpAddress,
  getNetworkBaseAddress,
  type IpAddress,
  isIpv4Mapped,
  parseCidrSloppy,
  parseIpAddress,
  parseIpNetwork,
  parseIpSloppy,
} from '#base/net/ip-address'
import { type Features, isEnabled } from '../../versions/features.ts'
import { type ErrorList, fieldInvalid } from '../field-errors.ts'

/** Ports `IsValidIPForLegacyField`. Ambiguous forms are accepted unless validation is strict. */
export function validateIp(errors: ErrorList, field: string, ip: string, features: Features): void {
  const reject = (detail: string): void => void errors.push(fieldInvalid(field, ip, detail))
  if (parseIpSloppy(ip) === undefined) return reject('must be a valid IP address, (e.g. 10.9.8.7 or 2001:db8::ffff)')
  if (!isEnabled(features, 'StrictIPCIDRValidation')) return
  const address = parseIpAddress(ip)
  if (address === undefined) reject('must not have leading 0s')
  else if (isIpv4Mapped(address)) reject('must not be an IPv4-mapped IPv6 address')
}

/** Rejects unspecified, loopback and link-local addresses (`ValidateNonSpecialIP`). */
export function validateNonSpecialIp(errors: ErrorList, field: string, ip: string): void {
  const reject = (detail: string): void => void errors.push(fieldInvalid(field, ip, detail))
  const address = parseIpSloppy(ip)
  if (address === undefined) return reject('must be a valid IP address')
  const text = formatIpAddress(address)
  if (address.value === 0n) reject(`may not be unspecified (${ip})`)
  if (/^(127\.|::1$)/.test(text)) reject('may not be in the loopback range (127.0.0.0/8, ::1/128)')
  if (/^(169\.254\.|fe[89ab][0-9a-f]:)/.test(text))
    reject('may not be in the link-local range (169.254.0.0/16, fe80::/10)')
  if (/^(224\.0\.0\.|ff.2:)/.test(text))
    reject('may not be in the link-local multicast range (224.0.0.0/24, ff02::/10)')
}

/** Ports `IsValidCIDRForLegacyField`. */
export function validateCidr(errors: ErrorList, field: string, cidr: string, features: Features): void {
  const reject = (detail: string): void => void errors.push(fieldInvalid(field, cidr, detail))
  if (parseCidrSloppy(cidr) === undefined)
    return reject('must be a valid CIDR value, (e.g. 10.9.8.0/24 or 2001:db8::/64)')
  if (!isEnabled(features, 'StrictIPCIDRValidation')) return
  const network = parseIpNetwork(cidr)
  if (network === undefined) reject('must not have leading 0s in IP or prefix length')
  else if (isIpv4Mapped(network.address)) reject('must not have an IPv4-mapped IPv6 address')
  else if (getNetworkBaseAddress(network).value !== network.address.value)
    reject('must not have bits set beyond the prefix length')
}

/** Whether the list is one IPv4 and one IPv6 address. */
export const isDualStack = (addresses: readonly (IpAddress | undefined)[]): boolean =>
  addresses.length === 2 && [32, 128].every((bits) => addresses.some((address) => address?.bits === bits))
