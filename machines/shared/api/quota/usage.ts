/**
 * Computes the quota usage of each kind of object (pkg/quota/v1/evaluator/core and
 * k8s.io/apiserver/pkg/quota/v1/generic).
 */

import { getOwnProperty } from '#base/collections/own-property'
import type { ApiObject, core, Pod, ResourceName, Service } from '#protocol/objects'
import { addQuantities, compareQuantities, formatQuantity } from '../meta/quantity.ts'
import { computePodQuotaUsage, isPodQuotaResource } from './pod.ts'
import { parseQuantityOrZero, type ResourceList } from './resource-list.ts'
import { getQuotaScopeSelectors, podMatchesQuotaScopes, type QuotaSpec } from './scopes.ts'

export type ResourceQuota = ApiObject & {
  readonly spec?: QuotaSpec
  readonly status?: { readonly hard?: ResourceList; readonly used?: ResourceList }
}

/** A quota can limit the count of these resources without the `count/` prefix. */
const LEGACY_COUNT_RESOURCES: ReadonlySet<ResourceName> = new Set([
  'configmaps',
  'resourcequotas',
  'replicationcontrollers',
  'secrets',
])
const SERVICE_QUOTA_RESOURCES: ReadonlySet<string> = new Set([
  'count/services',
  'services',
  'services.nodeports',
  'services.loadbalancers',
])
const PVC_QUOTA_RESOURCES = ['persistentvolumeclaims', 'requests.storage']
const STORAGE_CLASS_SUFFIX = '.storageclass.storage.k8s.io/'

/** Returns the quota resource names that objects of this API resource consume (`MatchingResources`). */
export const getMatchingQuotaResources = (resource: ResourceName, names: readonly string[]): readonly string[] =>
  names.filter((name) => isMatchingResource(resource, name))

function isMatchingResource(resource: ResourceName, name: string): boolean {
  if (resource === 'pods') return isPodQuotaResource(name)
  if (resource === 'services') return SERVICE_QUOTA_RESOURCES.has(name)
  if (name === `count/${resource}` || (name === resource && LEGACY_COUNT_RESOURCES.has(resource))) return true
  if (resource !== 'persistentvolumeclaims') return false
  return PVC_QUOTA_RESOURCES.some((amount) => name === amount || name.endsWith(`${STORAGE_CLASS_SUFFIX}${amount}`))
}

export function computeQuotaUsage(resource: ResourceName, object: ApiObject, at: number): ResourceList {
  if (resource === 'pods') return computePodQuotaUsage(object as Pod, at)
  if (resource === 'services') return computeServiceUsage(object as Service)
  if (resource === 'persistentvolumeclaims') return computePvcUsage(object as ApiObject & core.PersistentVolumeClaim)
  const objectCount = { [`count/${resource}`]: '1' }
  return LEGACY_COUNT_RESOURCES.has(resource) ? { ...objectCount, [resource]: '1' } : objectCount
}

function computeServiceUsage({ spec }: Service): ResourceList {
  const { type, ports = [], allocateLoadBalancerNodePorts = true } = spec
  const isLoadBalancer = type === 'LoadBalancer'
  const allocatedPorts =
    isLoadBalancer && !allocateLoadBalancerNodePorts ? ports.filter(({ nodePort }) => (nodePort ?? 0) > 0) : ports
  const nodePorts = type === 'NodePort' || isLoadBalancer ? allocatedPorts.length : 0
  return {
    'count/services': '1',
    services: '1',
    'services.nodeports': `${nodePorts}`,
    'services.loadbalancers': isLoadBalancer ? '1' : '0',
  }
}

function computePvcUsage({ metadata, spec, status }: ApiObject & core.PersistentVolumeClaim): ResourceList {
  const storageClass = metadata.annotations?.['volume.beta.kubernetes.io/storage-class'] ?? spec?.storageClassName ?? ''
  const { allocatedResources } = (status ?? {}) as { readonly allocatedResources?: ResourceList }
  const requested = (spec?.resources?.requests as ResourceList | undefined)?.['storage']
  const allocated = allocatedResources?.['storage']
  const storage =
    allocated !== undefined && compareQuantities(parseQuantityOrZero(allocated), parseQuantityOrZero(requested)) > 0
      ? allocated
      : requested
  const size: ResourceList = storage === undefined ? {} : { 'requests.storage': storage }
  const usage: ResourceList = { persistentvolumeclaims: '1', ...size }
  const classUsage = Object.entries(usage).map(
    ([name, amount]) => [`${storageClass}${STORAGE_CLASS_SUFFIX}${name}`, amount] as const,
  )
  return {
    'count/persistentvolumeclaims': '1',
    ...usage,
    ...(storageClass === '' ? {} : Object.fromEntries(classUsage)),
  }
}

/** A quota without scopes matches every object; a scoped quota matches only pods. */
export function objectMatchesQuotaScopes(spec: QuotaSpec, resource: ResourceName, object: ApiObject): boolean {
  if (getQuotaScopeSelectors(spec).length === 0) return true
  return resource === 'pods' && podMatchesQuotaScopes(spec, object as Pod)
}

/** Sums the usage of the named quota resources over all objects, reporting zero for unused ones (`UsageStats`). */
export function computeTotalQuotaUsage(
  spec: QuotaSpec,
  resource: ResourceName,
  names: readonly string[],
  objects: readonly ApiObject[],
  at: number,
): ResourceList {
  const totals = new Map(names.map((name) => [name, parseQuantityOrZero(undefined)]))
  for (const object of objects) {
    if (!objectMatchesQuotaScopes(spec, resource, object)) continue
    const usage = computeQuotaUsage(resource, object, at)
    for (const [name, total] of totals)
      if (getOwnProperty(usage, name) !== undefined)
        totals.set(name, addQuantities(total, parseQuantityOrZero(getOwnProperty(usage, name))))
  }
  return Object.fromEntries([...totals].map(([name, total]) => [name, formatQuantity(total)]))
}
