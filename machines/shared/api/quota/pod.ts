/** Computes a pod's quota usage (pkg/quota/v1/evaluator/core/pods.go). */

import { getOwnProperty } from '#base/collections/own-property'
import { parseTime } from '#base/time/time'
import type { core, Pod } from '#protocol/objects'
import { addQuantities, compareQuantities, formatQuantity, type Quantity } from '../meta/quantity.ts'
import { withEffectiveResources } from '../scheduling/pod-resize.ts'
import { parseQuantityOrZero, type ResourceList } from './resource-list.ts'

const COMPUTE_RESOURCES = ['cpu', 'memory', 'ephemeral-storage'] as const
/** The standard quota resource names that apply to pods. */
const POD_QUOTA_RESOURCES: ReadonlySet<string> = new Set([
  'count/pods',
  'pods',
  ...COMPUTE_RESOURCES.flatMap((name) => [name, `requests.${name}`, `limits.${name}`]),
])
const HUGE_PAGES_PREFIX = 'hugepages-'
const REQUESTS_PREFIX = 'requests.'

/**
 * Whether a quota resource applies to pods, including huge pages and extended resources such as
 * `requests.example.com/gpu`.
 */
export const isPodQuotaResource = (name: string): boolean =>
  POD_QUOTA_RESOURCES.has(name) ||
  name.startsWith(HUGE_PAGES_PREFIX) ||
  name.startsWith(`${REQUESTS_PREFIX}${HUGE_PAGES_PREFIX}`) ||
  (name.startsWith(REQUESTS_PREFIX) && isExtendedResource(name.slice(REQUESTS_PREFIX.length)))
const isExtendedResource = (name: string): boolean => name.includes('/') && !name.includes('kubernetes.io/')

/** A pod that is terminal or past its deletion grace period counts only toward `count/pods` (`QuotaV1Pod`). */
export function isPodChargedToQuota({ metadata, status }: Pod, at: number): boolean {
  if (status?.phase === 'Failed' || status?.phase === 'Succeeded') return false
  const { deletionTimestamp, deletionGracePeriodSeconds } = metadata
  if (deletionTimestamp === undefined || deletionGracePeriodSeconds === undefined) return true
  return at <= parseTime(deletionTimestamp) + deletionGracePeriodSeconds * 1_000
}

export function computePodQuotaUsage(pod: Pod, at: number): ResourceList {
  if (!isPodChargedToQuota(pod, at)) return { 'count/pods': '1' }
  const { overhead } = pod.spec as { readonly overhead?: ResourceList }
  const effective = withEffectiveResources(pod)
  const requests = sumPodResources(effective, 'requests')
  const limits = sumPodResources(effective, 'limits')
  for (const [name, amount] of Object.entries(overhead ?? {})) {
    addResource(requests, name, parseQuantityOrZero(amount))
    if (limits.has(name)) addResource(limits, name, parseQuantityOrZero(amount))
  }
  return { 'count/pods': '1', ...toQuotaUsage(requests, limits) }
}

type QuantityMap = Map<string, Quantity>

/** Maps requests and limits to quota resource names (`podComputeUsageHelper`). */
function toQuotaUsage(requests: QuantityMap, limits: QuantityMap): ResourceList {
  const usage: Record<string, string> = { pods: '1' }
  for (const [name, amount] of requests) {
    const text = formatQuantity(amount)
    const isCompute = (COMPUTE_RESOURCES as readonly string[]).includes(name)
    if (isCompute || name.startsWith(HUGE_PAGES_PREFIX)) usage[name] = text
    if (isCompute || name.startsWith(HUGE_PAGES_PREFIX) || isExtendedResource(name))
      usage[`${REQUESTS_PREFIX}${name}`] = text
  }
  for (const name of COMPUTE_RESOURCES) {
    const limit = limits.get(name)
    if (limit !== undefined) usage[`limits.${name}`] = formatQuantity(limit)
  }
  return usage
}

/** Returns a pod's effective requests or limits. Pod-level values win (`resourcehelper.PodRequests`). */
export function sumPodResources(pod: Pod, field: 'requests' | 'limits'): QuantityMap {
  const total = sumContainerResources(pod.spec, field)
  for (const [name, amount] of Object.entries(pod.spec.resources?.[field] ?? {}))
    total.set(name, parseQuantityOrZero(amount))
  return total
}

/** Whether a pod's `spec.resources` may name the resource. */
export const isPodLevelResource = (name: string): boolean =>
  name === 'cpu' || name === 'memory' || name.startsWith(HUGE_PAGES_PREFIX)

export const hasPodLevelResources = ({ resources }: core.PodSpec): boolean =>
  Object.keys({ ...resources?.requests, ...resources?.limits }).length > 0

/**
 * Returns the sum over containers and sidecars, or the peak during initialization if that is larger
 * (`resourcehelper.AggregateContainerRequests`).
 */
export function sumContainerResources(spec: core.PodSpec, field: 'requests' | 'limits'): QuantityMap {
  const total: QuantityMap = new Map()
  const sidecars: QuantityMap = new Map()
  const initMax: QuantityMap = new Map()
  for (const container of spec.containers ?? []) addResources(total, getContainerResources(container, field))
  for (const container of spec.initContainers ?? []) {
    const isSidecar = (container as { readonly restartPolicy?: string }).restartPolicy === 'Always'
    const resources = getContainerResources(container, field)
    if (isSidecar) {
      addResources(total, resources)
      addResources(sidecars, resources)
    }
    const withSidecars: QuantityMap = new Map(sidecars)
    if (!isSidecar) addResources(withSidecars, resources)
    for (const [name, amount] of withSidecars) maxResource(initMax, name, amount)
  }
  for (const [name, amount] of initMax) maxResource(total, name, amount)
  return total
}
const getContainerResources = ({ resources }: core.Container, field: 'requests' | 'limits'): ResourceList =>
  (resources?.[field] ?? {}) as ResourceList
function addResources(sums: QuantityMap, amounts: ResourceList): void {
  for (const [name, amount] of Object.entries(amounts)) addResource(sums, name, parseQuantityOrZero(amount))
}
function addResource(sums: QuantityMap, name: string, amount: Quantity): void {
  const existing = sums.get(name)
  sums.set(name, existing === undefined ? amount : addQuantities(existing, amount))
}
function maxResource(sums: QuantityMap, name: string, amount: Quantity): void {
  const existing = sums.get(name)
  if (existing === undefined || compareQuantities(amount, existing) > 0) sums.set(name, amount)
}

/** If a quota limits one of these resources, every container must specify it. */
const REQUIRED_WHEN_LIMITED: ReadonlySet<string> = new Set(
  ['cpu', 'memory'].flatMap((name) => [name, `requests.${name}`, `limits.${name}`]),
)

/**
 * Returns an error such as `must specify limits.memory for: c; requests.cpu for: c`, or undefined if no required
 * resource is missing (`Constraints`).
 */
export function checkPodQuotaConstraints({ spec }: Pod, limited: readonly string[]): string | undefined {
  if (hasPodLevelResources(spec)) return undefined
  const required = limited.filter((name) => REQUIRED_WHEN_LIMITED.has(name)).sort()
  const containers = [...(spec.containers ?? []), ...(spec.initContainers ?? [])]
  const missing = required.flatMap((name) => {
    const containerNames = containers
      .filter((container) => !specifiesResource(container, name))
      .map((container) => container.name)
    return containerNames.length === 0 ? [] : [`${name} for: ${[...new Set(containerNames)].sort().join(',')}`]
  })
  return missing.length === 0 ? undefined : `must specify ${missing.join('; ')}`
}
function specifiesResource(container: core.Container, name: string): boolean {
  const [, field = 'requests', resource = ''] = /^(?:(requests|limits)\.)?(.+)$/.exec(name) ?? []
  return getOwnProperty(getContainerResources(container, field as 'requests' | 'limits'), resource) !== undefined
}
