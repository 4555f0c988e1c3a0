/**
 * Validates a Service's IP families for an IPv4-only cluster (`initIPFamilyFields` in
 * pkg/registry/core/service/storage).
 */

import { validateServiceClusterIpFields } from '#api/validation/core/service'
import { type ErrorList, type FieldError, fieldInvalid } from '#api/validation/field-errors'
import { toGoStringSlice } from '#api/validation/go-values'
import type { Features } from '#api/versions/features'
import { parseIpSloppy } from '#base/net/ip-address'
import type { core } from '#protocol/objects'

const POLICY_PATH = 'spec.ipFamilyPolicy'
const DUAL_STACK_REQUIRED_MESSAGE = "must be 'RequireDualStack' or 'PreferDualStack' when multiple"

/** Validates a Service's IP families in stages and returns the errors of the first stage that fails. */
export function validateIpFamiliesForCluster(submitted: core.ServiceSpec, features: Features): readonly FieldError[] {
  const { clusterIP } = submitted
  const spec = clusterIP && submitted.clusterIPs === undefined ? { ...submitted, clusterIPs: [clusterIP] } : submitted
  const isHeadless = spec.clusterIP === 'None' || spec.clusterIPs?.[0] === 'None'
  const errors: ErrorList = []
  validateServiceClusterIpFields(errors, spec, isHeadless, features)
  if (errors.length === 0) validatePolicyAndClusterIps(errors, spec)
  const hasSelector = Object.keys(spec.selector ?? {}).length > 0
  if (errors.length === 0 && (hasSelector || !isHeadless)) validateFamiliesConfigured(errors, spec)
  return errors
}

/** Rejects two IPs or families under SingleStack. An unspecified IP family is inferred from the cluster IP. */
function validatePolicyAndClusterIps(
  errors: ErrorList,
  { ipFamilyPolicy: policy = 'SingleStack', clusterIPs = [], ipFamilies = [] }: core.ServiceSpec,
) {
  if (policy === 'SingleStack') {
    if (clusterIPs.length === 2)
      errors.push(fieldInvalid(POLICY_PATH, policy, `${DUAL_STACK_REQUIRED_MESSAGE} cluster IPs are specified`))
    if (ipFamilies.length === 2)
      errors.push(fieldInvalid(POLICY_PATH, policy, `${DUAL_STACK_REQUIRED_MESSAGE} IP families are specified`))
  }
  for (const [i, ip] of clusterIPs.entries())
    if (ipFamilies[i] === undefined && parseIpSloppy(ip)?.bits === 128)
      errors.push(
        fieldInvalid(`spec.clusterIPs[${i}]`, toGoStringSlice(clusterIPs), 'IPv6 is not configured on this cluster'),
      )
}

function validateFamiliesConfigured(
  errors: ErrorList,
  { ipFamilyPolicy: policy, ipFamilies = [] }: core.ServiceSpec,
): void {
  if (policy === 'RequireDualStack')
    errors.push(fieldInvalid(POLICY_PATH, policy, 'this cluster is not configured for dual-stack services'))
  for (const [i, family] of ipFamilies.entries())
    if (family === 'IPv6') errors.push(fieldInvalid(`spec.ipFamilies[${i}]`, family, 'not configured on this cluster'))
}
