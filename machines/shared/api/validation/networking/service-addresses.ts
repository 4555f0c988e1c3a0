/** Validation of IPAddresses and ServiceCIDRs (pkg/apis/networking/validation). */

import { formatIpAddress, formatIpNetwork, parseCidrSloppy, parseIpNetwork, parseIpSloppy } from '#base/net/ip-address'
import type { networking } from '#protocol/objects'
import { resolveFeatures } from '../../versions/features.ts'
import { isDualStack, validateCidr } from '../common/addresses.ts'
import { validateDns1123Subdomain, validatePathSegmentName } from '../common/formats.ts'
import {
  addInvalidFieldErrors,
  type ErrorList,
  fieldInvalid,
  fieldRequired,
  validateImmutableField,
  validateRequiredFields,
} from '../field-errors.ts'
import { toGoStringSlice } from '../go-values.ts'
import type { ResourceValidators } from '../resource-validators.ts'

export const SERVICE_ADDRESS_VALIDATORS: Readonly<Record<string, ResourceValidators>> = {
  'ipaddresses.networking.k8s.io': {
    name: validateIpAddressName,
    create: validateIpAddress,
    update: (errors, next: networking.IPAddress, previous: networking.IPAddress) => {
      validateIpAddress(errors, next)
      validateImmutableField(
        errors,
        'spec.parentRef',
        next.spec?.parentRef,
        previous.spec?.parentRef,
        'networking.ParentReference',
      )
    },
  },
  'servicecidrs.networking.k8s.io': {
    create: validateServiceCidr,
    update: validateServiceCidrUpdate,
    status: () => undefined,
  },
}

function validateIpAddress(errors: ErrorList, { spec }: networking.IPAddress): void {
  const reference = spec?.parentRef
  if (reference === undefined) return void errors.push(fieldRequired('spec.parentRef'))
  validateRequiredFields(errors, 'spec.parentRef', reference, ['resource', 'name'])
  for (const name of ['group', 'resource', 'name', 'namespace'] as const) {
    const value = reference[name]
    const validate = name === 'group' ? validateDns1123Subdomain : validatePathSegmentName
    if (value) addInvalidFieldErrors(errors, `spec.parentRef.${name}`, value, validate(value))
  }
}

function validateIpAddressName(name: string): readonly string[] {
  const address = parseIpSloppy(name)
  if (address === undefined) return ['must be a valid IP address, (e.g. 10.9.8.7 or 2001:db8::ffff)']
  const canonical = formatIpAddress(address)
  return canonical === name ? [] : [`must be in canonical form ("${canonical}")`]
}

/** ServiceCIDRs have never accepted the ambiguous forms that older fields do. */
const STRICT = resolveFeatures({ featureGates: { StrictIPCIDRValidation: true } })

function validateCanonicalCidr(errors: ErrorList, field: string, cidr: string): void {
  validateCidr(errors, field, cidr, STRICT)
  const network = parseIpNetwork(cidr)
  if (network !== undefined && formatIpNetwork(network) !== cidr)
    errors.push(fieldInvalid(field, cidr, `must be in canonical form ("${formatIpNetwork(network)}")`))
}

function validateServiceCidr(errors: ErrorList, { spec }: networking.ServiceCIDR): void {
  const cidrs = spec?.cidrs ?? []
  const reject = (detail: string): void => void errors.push(fieldInvalid('spec.cidrs', toGoStringSlice(cidrs), detail))
  if (cidrs.length === 0) return void errors.push(fieldRequired('spec.cidrs', 'at least one CIDR required'))
  if (cidrs.length > 2) return reject('may only hold up to 2 values')
  for (const [i, cidr] of cidrs.entries()) validateCanonicalCidr(errors, `spec.cidrs[${i}]`, cidr)
  if (cidrs.length === 2 && !isDualStack(cidrs.map((cidr) => parseCidrSloppy(cidr)?.address)))
    reject('may specify no more than one IP for each IP family, i.e 192.168.0.0/24 and 2001:db8::/64')
}

/** The only change allowed is to add a range of the other IP family. */
function validateServiceCidrUpdate(
  errors: ErrorList,
  next: networking.ServiceCIDR,
  previous: networking.ServiceCIDR,
): void {
  const cidrs = next.spec?.cidrs ?? []
  const before = previous.spec?.cidrs ?? []
  if (cidrs.length < before.length) return validateImmutableField(errors, 'spec.cidrs', cidrs, before)
  for (const [i, cidr] of before.entries()) validateImmutableField(errors, `spec.cidrs[${i}]`, cidrs[i], cidr)
  if (cidrs.length > before.length) validateServiceCidr(errors, next)
}
