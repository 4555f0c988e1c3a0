/**
 * Service updates (pkg/registry/core/service). Allocated values are preserved if the client omits them. Fields that the
 * new type does not use are dropped, unless the client changed them.
 */

import { deepEqual } from '#base/collections/equality'
import type { ApiObject, Service } from '#protocol/objects'
import type { RegistryStrategy } from './registry-strategy.ts'

export const serviceStrategy: Partial<RegistryStrategy> = {
  prepareForUpdate(next, previous) {
    const status = (previous as Service).status ?? { loadBalancer: {} }
    const keepsLoadBalancer = (next as Service).spec.type === 'LoadBalancer'
    return { ...next, status: keepsLoadBalancer ? status : { ...status, loadBalancer: {} } } as ApiObject
  },
}

type ServiceSpec = Service['spec'] & { readonly healthCheckNodePort?: number; readonly loadBalancerClass?: string }

export const normalizeServiceSpecUpdate = (next: ServiceSpec, previous: ServiceSpec): ServiceSpec =>
  dropTypeDependentFields(normalizeClusterIps(patchAllocatedValues(next, previous), previous), previous)

const needsClusterIp = ({ type }: ServiceSpec): boolean => type !== 'ExternalName'
export const hasNodePorts = ({ type }: ServiceSpec): boolean => type === 'NodePort' || type === 'LoadBalancer'
const isLoadBalancer = ({ type }: ServiceSpec): boolean => type === 'LoadBalancer'
export const needsHealthCheckNodePort = (spec: ServiceSpec): boolean =>
  isLoadBalancer(spec) && spec.externalTrafficPolicy === 'Local'
const hasExternalPolicy = (spec: ServiceSpec): boolean => hasNodePorts(spec) || (spec.externalIPs ?? []).length > 0

/** Whether a nodePort is allocated for ports that do not specify one. */
export const shouldAllocateNodePorts = ({ type, allocateLoadBalancerNodePorts }: ServiceSpec): boolean =>
  type === 'NodePort' || (type === 'LoadBalancer' && allocateLoadBalancerNodePorts !== false)

/** Preserves the allocated IPs and ports that the client omitted. */
function patchAllocatedValues(next: ServiceSpec, previous: ServiceSpec): ServiceSpec {
  const result: ServiceSpec = { ...next }
  if (needsClusterIp(next) && needsClusterIp(previous)) {
    copyIfUnset(result, previous, 'clusterIP')
    copyIfUnset(result, previous, 'ipFamilies')
    copyIfUnset(result, previous, 'ipFamilyPolicy')
  }
  if (hasNodePorts(next) && hasNodePorts(previous) && next.ports !== undefined)
    result.ports = preserveNodePorts(next.ports, previous.ports ?? [])
  if (needsHealthCheckNodePort(next) && needsHealthCheckNodePort(previous))
    copyIfUnset(result, previous, 'healthCheckNodePort')
  return result
}
function copyIfUnset<K extends keyof ServiceSpec>(
  to: { -readonly [N in keyof ServiceSpec]: ServiceSpec[N] },
  from: ServiceSpec,
  name: K,
): void {
  if (!to[name] && from[name] !== undefined) to[name] = from[name]
}

type Ports = NonNullable<ServiceSpec['ports']>
/** A port without a nodePort inherits it from the old port of the same name, unless another port now uses it. */
function preserveNodePorts(next: Ports, previous: Ports): Ports {
  const used = new Set(next.map(({ nodePort }) => nodePort))
  return next.map((port) => {
    if (port.nodePort) return port
    const oldNodePort = previous.findLast(({ name = '' }) => name === (port.name ?? ''))?.nodePort
    if (oldNodePort === undefined || used.has(oldNodePort)) return port
    return { ...port, nodePort: oldNodePort }
  })
}

/** Keeps `clusterIPs` in sync for clients that set only `clusterIP` (`normalizeClusterIPs`). */
function normalizeClusterIps(next: ServiceSpec, previous: ServiceSpec): ServiceSpec {
  const isListUnchanged = (next.clusterIPs ?? []).length === 0 || deepEqual(next.clusterIPs, previous.clusterIPs)
  if (!needsClusterIp(next) || !needsClusterIp(previous) || !isListUnchanged) return next
  if (next.clusterIP === previous.clusterIP)
    return previous.clusterIPs === undefined ? next : { ...next, clusterIPs: previous.clusterIPs }
  return next.clusterIP === undefined ? next : { ...next, clusterIPs: [next.clusterIP] }
}

/** Maps each type-dependent field to the condition under which it applies. */
const TYPE_DEPENDENT_FIELDS: Readonly<Partial<Record<keyof ServiceSpec, (spec: ServiceSpec) => boolean>>> = {
  clusterIP: needsClusterIp,
  clusterIPs: needsClusterIp,
  ipFamilies: needsClusterIp,
  ipFamilyPolicy: needsClusterIp,
  healthCheckNodePort: needsHealthCheckNodePort,
  allocateLoadBalancerNodePorts: isLoadBalancer,
  loadBalancerClass: isLoadBalancer,
  externalTrafficPolicy: hasExternalPolicy,
}

function dropTypeDependentFields(next: ServiceSpec, previous: ServiceSpec): ServiceSpec {
  const droppedFields = Object.entries(TYPE_DEPENDENT_FIELDS)
    .filter(
      ([name, isUsed]) =>
        isUsed(previous) &&
        !isUsed(next) &&
        deepEqual(next[name as keyof ServiceSpec], previous[name as keyof ServiceSpec]),
    )
    .map(([name]) => name)
  const result = Object.fromEntries(
    Object.entries(next).filter(([name]) => !droppedFields.includes(name)),
  ) as unknown as ServiceSpec
  const losesNodePorts = hasNodePorts(previous) && !hasNodePorts(next) && !hasNewNodePort(next, previous)
  return losesNodePorts ? { ...result, ports: (result.ports ?? []).map(({ nodePort: _, ...port }) => port) } : result
}
const hasNewNodePort = (next: ServiceSpec, previous: ServiceSpec): boolean => {
  const oldNodePorts = new Set((previous.ports ?? []).map(({ nodePort }) => nodePort))
  return (next.ports ?? []).some(({ nodePort }) => nodePort !== undefined && !oldNodePorts.has(nodePort))
}
