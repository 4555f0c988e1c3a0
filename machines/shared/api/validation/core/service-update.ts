/** Validation of Service updates and Service status. */
import { parseIpSloppy } from '#base/net/ip-address'
import type { core, Service } from '#protocol/objects'
import type { Features } from '../../versions/features.ts'
import { validateIp } from '../common/addresses.ts'
import { validateDns1123Subdomain } from '../common/formats.ts'
import {
  addInvalidFieldErrors,
  type ErrorList,
  fieldForbidden,
  fieldInvalid,
  fieldRequired,
  validateRequiredEnum,
} from '../field-errors.ts'
import { toGoStringSlice } from '../go-values.ts'

/** Validates the immutable fields of a Service. The caller runs `validateService` afterwards. */
export function validateServiceUpdate(errors: ErrorList, next: Service, previous: Service): void {
  const [newSpec, oldSpec] = [next.spec ?? {}, previous.spec ?? {}]
  if (newSpec.type !== 'ExternalName' && oldSpec.type !== 'ExternalName')
    validateClusterIpUpdate(errors, newSpec, oldSpec)
  if (
    newSpec.type === 'LoadBalancer' &&
    oldSpec.type === 'LoadBalancer' &&
    newSpec.loadBalancerClass !== oldSpec.loadBalancerClass
  ) {
    errors.push(fieldInvalid('spec.loadBalancerClass', newSpec.loadBalancerClass, 'may not change once set'))
  }
}

function validateClusterIpUpdate(errors: ErrorList, newSpec: core.ServiceSpec, oldSpec: core.ServiceSpec): void {
  const [next, previous] = [
    newSpec.clusterIPs?.[0] ?? newSpec.clusterIP ?? '',
    oldSpec.clusterIPs?.[0] ?? oldSpec.clusterIP ?? '',
  ]
  if (previous === '' || previous === next) return
  const clusterIps = newSpec.clusterIPs ?? [next]
  if (next === '')
    errors.push(
      fieldInvalid('spec.clusterIPs[0]', toGoStringSlice(newSpec.clusterIPs), 'primary clusterIP can not be unset'),
    )
  else errors.push(fieldInvalid('spec.clusterIPs[0]', toGoStringSlice(clusterIps), 'may not change once set'))
}

/** Validates an update of a Service's `status` subresource. */
export function validateServiceStatus(
  errors: ErrorList,
  { spec, status }: Service,
  _previous: Service,
  features: Features,
): void {
  const ingress = status?.loadBalancer?.ingress ?? []
  if (spec.type !== 'LoadBalancer' && ingress.length > 0) {
    errors.push(fieldForbidden('status.loadBalancer.ingress', "may only be used when `spec.type` is 'LoadBalancer'"))
    return
  }
  for (const [i, { ip, hostname, ipMode }] of ingress.entries()) {
    const childPath = `status.loadBalancer.ingress[${i}]`
    if (ip) validateIp(errors, `${childPath}.ip`, ip, features)
    if (ipMode === undefined && ip)
      errors.push(fieldRequired(`${childPath}.ipMode`, 'must be specified when `ip` is set'))
    else if (ipMode !== undefined && !ip)
      errors.push(fieldForbidden(`${childPath}.ipMode`, 'may not be specified when `ip` is not set'))
    else if (ipMode !== undefined) validateRequiredEnum(errors, `${childPath}.ipMode`, ipMode, ['Proxy', 'VIP'])
    if (hostname) addInvalidFieldErrors(errors, `${childPath}.hostname`, hostname, validateDns1123Subdomain(hostname))
    if (hostname && parseIpSloppy(hostname) !== undefined)
      errors.push(fieldInvalid(`${childPath}.hostname`, hostname, 'must be a DNS name, not an IP address'))
  }
}
