/**
 * Validation of Services (`ValidateService`). The allocators check whether cluster IPs and node ports are available.
 */

import { parseIpSloppy } from '#base/net/ip-address'
import type { core, Service } from '#protocol/objects'
import { type Features, isEnabled } from '../../versions/features.ts'
import { validateCidr, validateIp, validateNonSpecialIp } from '../common/addresses.ts'
import {
  validateDns1123Label,
  validateDns1123Subdomain,
  validatePortNumber,
  validateQualifiedName,
} from '../common/formats.ts'
import { validateLabels } from '../common/labels.ts'
import {
  addInvalidFieldErrors,
  type ErrorList,
  fieldDuplicate,
  fieldForbidden,
  fieldInvalid,
  fieldNotSupported,
  fieldRequired,
  GoLiteral,
  validateRequiredEnum,
} from '../field-errors.ts'
import { toGoStringSlice } from '../go-values.ts'
import { validatePortNumberOrName } from './pod/probes.ts'

const SERVICE_TYPES = ['ClusterIP', 'ExternalName', 'LoadBalancer', 'NodePort']
const LOAD_BALANCER_ONLY_MESSAGE = "may only be used when `type` is 'LoadBalancer'"

export function validateService(errors: ErrorList, service: Service, features: Features): void {
  const spec = service.spec ?? {}
  const ports = spec.ports ?? []
  const isHeadless = spec.clusterIPs?.[0] === 'None' || (spec.clusterIPs === undefined && spec.clusterIP === 'None')
  if (ports.length === 0 && !isHeadless && spec.type !== 'ExternalName') errors.push(fieldRequired('spec.ports'))
  validateType(errors, spec, isHeadless)
  validatePorts(errors, ports)
  validateLabels(errors, 'spec.selector', spec.selector)
  validateSessionAffinity(errors, spec)
  if (spec.type !== 'ExternalName') validateServiceClusterIpFields(errors, spec, isHeadless, features)
  for (const [i, ip] of (spec.externalIPs ?? []).entries())
    validateExternalIp(errors, `spec.externalIPs[${i}]`, ip, features)
  validateRequiredEnum(errors, 'spec.type', spec.type, SERVICE_TYPES)
  validateNodePorts(errors, spec, ports)
  validateLoadBalancerFields(errors, spec, features)
  validateTrafficPolicies(errors, spec)
  validateTrafficDistribution(errors, spec, features)
}

function validateType(errors: ErrorList, spec: core.ServiceSpec, isHeadless: boolean): void {
  const field = 'spec.clusterIPs[0]'
  if (spec.type === 'LoadBalancer') {
    for (const [i, { port }] of (spec.ports ?? []).entries()) {
      if (port === 10_250)
        errors.push(
          fieldInvalid(`spec.ports[${i}]`, port, 'may not expose port 10250 externally since it is used by kubelet'),
        )
    }
    if (isHeadless) errors.push(fieldInvalid(field, 'None', "may not be set to 'None' for LoadBalancer services"))
  } else if (spec.type === 'NodePort') {
    if (isHeadless) errors.push(fieldInvalid(field, 'None', "may not be set to 'None' for NodePort services"))
  } else if (spec.type === 'ExternalName') validateExternalName(errors, spec)
}

function validateExternalName(errors: ErrorList, spec: core.ServiceSpec): void {
  const detail = 'may not be set for ExternalName services'
  if ((spec.clusterIPs ?? []).length > 0 || spec.clusterIP) errors.push(fieldForbidden('spec.clusterIPs', detail))
  if ((spec.ipFamilies ?? []).length > 0) errors.push(fieldForbidden('spec.ipFamilies', detail))
  if (spec.ipFamilyPolicy !== undefined) errors.push(fieldForbidden('spec.ipFamilyPolicy', detail))
  const name = (spec.externalName ?? '').replace(/\.$/, '')
  if (name === '') errors.push(fieldRequired('spec.externalName'))
  else addInvalidFieldErrors(errors, 'spec.externalName', name, validateDns1123Subdomain(name))
}

function validatePorts(errors: ErrorList, ports: readonly core.ServicePort[]): void {
  const names = new Set<string>()
  for (const [i, { name, port, protocol, targetPort, appProtocol }] of ports.entries()) {
    const childPath = `spec.ports[${i}]`
    if (name) {
      addInvalidFieldErrors(errors, `${childPath}.name`, name, validateDns1123Label(name))
      if (names.has(name)) errors.push(fieldDuplicate(`${childPath}.name`, name))
      names.add(name)
    } else if (ports.length > 1) errors.push(fieldRequired(`${childPath}.name`))
    addInvalidFieldErrors(errors, `${childPath}.port`, port ?? 0, validatePortNumber(port))
    validateRequiredEnum(errors, `${childPath}.protocol`, protocol, ['SCTP', 'TCP', 'UDP'])
    validatePortNumberOrName(errors, `${childPath}.targetPort`, targetPort ?? 0)
    if (appProtocol !== undefined)
      addInvalidFieldErrors(errors, `${childPath}.appProtocol`, appProtocol, validateQualifiedName(appProtocol))
  }
}

const MAX_AFFINITY_SECONDS = 86_400
function validateSessionAffinity(
  errors: ErrorList,
  { sessionAffinity, sessionAffinityConfig }: core.ServiceSpec,
): void {
  validateRequiredEnum(errors, 'spec.sessionAffinity', sessionAffinity, ['ClientIP', 'None'])
  const field = 'spec.sessionAffinityConfig'
  const detail = 'when session affinity type is ClientIP'
  if (sessionAffinity === 'None' && sessionAffinityConfig !== undefined) {
    errors.push(fieldForbidden(field, 'must not be set when session affinity is None'))
  }
  if (sessionAffinity !== 'ClientIP') return
  const seconds = sessionAffinityConfig?.clientIP?.timeoutSeconds
  if (sessionAffinityConfig === undefined) errors.push(fieldRequired(field, detail))
  else if (sessionAffinityConfig.clientIP === undefined) errors.push(fieldRequired(`${field}.clientIP`, detail))
  else if (seconds === undefined) errors.push(fieldRequired(`${field}.clientIP.timeoutSeconds`, detail))
  else if (seconds <= 0 || seconds > MAX_AFFINITY_SECONDS) {
    errors.push(fieldInvalid(`${field}.clientIP.timeoutSeconds`, seconds, 'must be greater than 0 and less than 86400'))
  }
}

const IP_FAMILIES = ['IPv4', 'IPv6']
/** Ports upstream's `ValidateServiceClusterIPsRelatedFields`. */
export function validateServiceClusterIpFields(
  errors: ErrorList,
  spec: core.ServiceSpec,
  isHeadless: boolean,
  features: Features,
): void {
  const { clusterIP = '', clusterIPs = [], ipFamilies = [], ipFamilyPolicy } = spec
  if (clusterIP !== '' && clusterIPs.length === 0) errors.push(fieldRequired('spec.clusterIPs'))
  else if (clusterIP !== '' && clusterIPs[0] !== clusterIP) {
    errors.push(fieldInvalid('spec.clusterIPs', toGoStringSlice(clusterIPs), 'first value must match `clusterIP`'))
  } else if (clusterIP === '' && clusterIPs.length > 0) {
    errors.push(
      fieldInvalid('spec.clusterIPs', toGoStringSlice(clusterIPs), 'must be empty when `clusterIP` is not specified'),
    )
  }
  for (const [i, family] of ipFamilies.entries()) {
    if (!IP_FAMILIES.includes(family)) errors.push(fieldNotSupported(`spec.ipFamilies[${i}]`, family, IP_FAMILIES))
    if (ipFamilies.indexOf(family) < i) errors.push(fieldDuplicate(`spec.ipFamilies[${i}]`, family))
  }
  if (ipFamilyPolicy !== undefined) {
    validateRequiredEnum(errors, 'spec.ipFamilyPolicy', ipFamilyPolicy, [
      'PreferDualStack',
      'RequireDualStack',
      'SingleStack',
    ])
  }
  if (validateClusterIps(errors, clusterIPs, features) && !isHeadless) validateFamilies(errors, clusterIPs, ipFamilies)
}

function validateClusterIps(errors: ErrorList, clusterIPs: readonly string[], features: Features): boolean {
  const previousCount = errors.length
  for (const [i, ip] of clusterIPs.entries()) {
    if (i > 0 || ip !== 'None') validateIp(errors, `spec.clusterIPs[${i}]`, ip, features)
    else if (clusterIPs.length > 1) {
      errors.push(
        fieldInvalid('spec.clusterIPs', toGoStringSlice(clusterIPs), "'None' must be the first and only value"),
      )
    }
  }
  if (clusterIPs.length > 2)
    errors.push(fieldInvalid('spec.clusterIPs', toGoStringSlice(clusterIPs), 'may only hold up to 2 values'))
  return errors.length === previousCount
}

function validateFamilies(errors: ErrorList, clusterIPs: readonly string[], families: readonly string[]): void {
  for (const [i, ip] of clusterIPs.entries()) {
    const family = families[i]
    if (family !== undefined && (family === 'IPv6') !== (parseIpSloppy(ip)?.bits === 128)) {
      errors.push(
        fieldInvalid(`spec.clusterIPs[${i}]`, ip, `expected an ${family} value as indicated by \`ipFamilies[${i}]\``),
      )
    }
  }
}

function validateExternalIp(errors: ErrorList, field: string, ip: string, features: Features): void {
  const previousCount = errors.length
  validateIp(errors, field, ip, features)
  if (errors.length === previousCount) validateNonSpecialIp(errors, field, ip)
}

function validateNodePorts(errors: ErrorList, { type }: core.ServiceSpec, ports: readonly core.ServicePort[]): void {
  const [seenNodePorts, seenPorts] = [new Set<string>(), new Set<string>()]
  for (const [i, { nodePort }] of ports.entries()) {
    if (type === 'ClusterIP' && nodePort) {
      errors.push(fieldForbidden(`spec.ports[${i}].nodePort`, "may not be used when `type` is 'ClusterIP'"))
    }
  }
  for (const [i, { nodePort, protocol }] of ports.entries()) {
    if (!nodePort) continue
    if (seenNodePorts.has(`${protocol} ${nodePort}`)) errors.push(fieldDuplicate(`spec.ports[${i}].nodePort`, nodePort))
    seenNodePorts.add(`${protocol} ${nodePort}`)
  }
  for (const [i, { port, protocol }] of ports.entries()) {
    if (seenPorts.has(`${protocol} ${port}`))
      errors.push(fieldDuplicate(`spec.ports[${i}]`, toGoServicePort(protocol, port)))
    seenPorts.add(`${protocol} ${port}`)
  }
}
const toGoServicePort = (protocol: string | undefined, port: number): GoLiteral =>
  new GoLiteral(
    `core.ServicePort{Name:"", Protocol:"${protocol}", AppProtocol:(*string)(nil), Port:${port}, TargetPort:intstr.IntOrString{Type:0, IntVal:0, StrVal:""}, NodePort:0}`,
  )

function validateLoadBalancerFields(errors: ErrorList, spec: core.ServiceSpec, features: Features): void {
  const isLoadBalancer = spec.type === 'LoadBalancer'
  const ranges = spec.loadBalancerSourceRanges ?? []
  if (ranges.length > 0 && !isLoadBalancer)
    errors.push(fieldForbidden('spec.LoadBalancerSourceRanges', LOAD_BALANCER_ONLY_MESSAGE))
  for (const [i, range] of ranges.entries())
    validateCidr(errors, `spec.LoadBalancerSourceRanges[${i}]`, range.trim(), features)
  if (spec.allocateLoadBalancerNodePorts !== undefined && !isLoadBalancer) {
    errors.push(fieldForbidden('spec.allocateLoadBalancerNodePorts', LOAD_BALANCER_ONLY_MESSAGE))
  }
  const name = spec.loadBalancerClass
  if (name === undefined) return
  if (isLoadBalancer) addInvalidFieldErrors(errors, 'spec.loadBalancerClass', name, validateQualifiedName(name))
  else errors.push(fieldForbidden('spec.loadBalancerClass', LOAD_BALANCER_ONLY_MESSAGE))
}

const TRAFFIC_POLICIES = ['Cluster', 'Local']
function validateTrafficPolicies(errors: ErrorList, spec: core.ServiceSpec): void {
  const { type, externalTrafficPolicy: policy, healthCheckNodePort: port = 0, internalTrafficPolicy } = spec
  const isExternal =
    type === 'LoadBalancer' || type === 'NodePort' || (type === 'ClusterIP' && (spec.externalIPs ?? []).length > 0)
  if (isExternal) validateRequiredEnum(errors, 'spec.externalTrafficPolicy', policy, TRAFFIC_POLICIES)
  else if (policy)
    errors.push(
      fieldInvalid('spec.externalTrafficPolicy', policy, 'may only be set for externally-accessible services'),
    )
  if (type === 'LoadBalancer' && policy === 'Local') {
    if (port !== 0) addInvalidFieldErrors(errors, 'spec.healthCheckNodePort', port, validatePortNumber(port))
  } else if (port !== 0) {
    const detail = "may only be set when `type` is 'LoadBalancer' and `externalTrafficPolicy` is 'Local'"
    errors.push(fieldInvalid('spec.healthCheckNodePort', port, detail))
  }
  const needsInternal = type === 'NodePort' || type === 'LoadBalancer' || type === 'ClusterIP'
  if (internalTrafficPolicy !== undefined || needsInternal)
    validateRequiredEnum(errors, 'spec.internalTrafficPolicy', internalTrafficPolicy, TRAFFIC_POLICIES)
}

function validateTrafficDistribution(
  errors: ErrorList,
  { trafficDistribution }: core.ServiceSpec,
  features: Features,
): void {
  const supported = isEnabled(features, 'PreferSameTrafficDistribution')
    ? ['PreferClose', 'PreferSameZone', 'PreferSameNode']
    : ['PreferClose']
  if (trafficDistribution !== undefined && !supported.includes(trafficDistribution))
    errors.push(fieldNotSupported('spec.trafficDistribution', trafficDistribution, supported))
}
