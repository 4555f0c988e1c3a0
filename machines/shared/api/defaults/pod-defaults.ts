/**
 * Defaults that apply to Pods but not pod templates, such as requests from limits and host ports (`SetDefaults_Pod` in
 * pkg/apis/core/v1).
 */

import { deepEqual } from '#base/collections/equality'
import { getOwnProperty } from '#base/collections/own-property'
import type { core } from '#protocol/objects'
import { formatQuantity } from '../meta/quantity.ts'
import { hasPodLevelResources, isPodLevelResource, sumContainerResources } from '../quota/pod.ts'
import { propagateSchemaNormalizedFlag } from '../schema/normalized-cache.ts'

type Json = Readonly<Record<string, unknown>>

export function applyPodDefaults(object: Json): Json {
  const spec = (object.spec ?? {}) as Json
  const result = defaultedSpecCache.get(spec) ?? defaultPodSpec(spec)
  return result === spec ? object : { ...object, spec: result }
}
/** Pods created from one template share a spec object until admission, so the result is cached by identity. */
const defaultedSpecCache = new WeakMap<Json, Json>()

function defaultPodSpec(spec: Json): Json {
  const containers = defaultContainers(spec.containers, spec.hostNetwork === true)
  const initContainers = defaultContainers(spec.initContainers, spec.hostNetwork === true)
  const resources = defaultPodLevelResources({ resources: spec.resources, containers, initContainers } as core.PodSpec)
  const enableServiceLinks = spec.enableServiceLinks ?? true
  if (
    containers === spec.containers &&
    initContainers === spec.initContainers &&
    resources === spec.resources &&
    enableServiceLinks === spec.enableServiceLinks
  ) {
    return spec
  }
  const result = {
    ...spec,
    ...(containers === undefined ? {} : { containers }),
    ...(initContainers === undefined ? {} : { initContainers }),
    ...(resources === undefined ? {} : { resources }),
    enableServiceLinks,
  }
  if (propagateSchemaNormalizedFlag(spec, result)) defaultedSpecCache.set(spec, result)
  return result
}

function defaultContainers(containers: unknown, hostNetwork: boolean): unknown {
  if (!Array.isArray(containers)) return containers
  const result = containers.map((container: Json) =>
    defaultHostPorts(defaultRequestsFromLimits(container), hostNetwork),
  )
  return result.every((container, i) => container === containers[i]) ? containers : result
}

/** A missing request defaults to the limit. */
function defaultRequestsFromLimits(container: Json): Json {
  const { limits, requests } = (container.resources ?? {}) as { limits?: Json; requests?: Json }
  if (limits === undefined || Object.keys(limits).every((name) => getOwnProperty(requests, name) !== undefined))
    return container
  return { ...container, resources: { ...(container.resources as Json), requests: { ...limits, ...requests } } }
}

/**
 * If the pod has any limit, a missing pod-level request defaults to the sum over the containers, or else to the limit.
 * A missing limit for huge pages defaults to that sum too.
 */
function defaultPodLevelResources(spec: core.PodSpec): core.ResourceRequirements | undefined {
  const { resources } = spec
  if (resources === undefined || !hasPodLevelResources(spec)) return resources
  const sum = (field: 'requests' | 'limits', isDefaulted: (name: string) => boolean) =>
    Object.fromEntries(
      [...sumContainerResources(spec, field)]
        .filter(([name]) => isDefaulted(name))
        .map(([name, amount]) => [name, formatQuantity(amount)]),
    )
  const hugePages = sum('limits', (name) => name.startsWith('hugepages-') && resources.requests?.[name] === undefined)
  const limits = { ...hugePages, ...resources.limits }
  if (Object.keys(limits).length === 0) return resources
  const requests = {
    ...Object.fromEntries(Object.entries(limits).filter(([name]) => isPodLevelResource(name))),
    ...sum('requests', (name) => name === 'cpu' || name === 'memory'),
    ...resources.requests,
  }
  const result = { ...resources, limits, ...(Object.keys(requests).length > 0 && { requests }) }
  return deepEqual(result, resources) ? resources : result
}

function defaultHostPorts(container: Json, hostNetwork: boolean): Json {
  const ports = container.ports as readonly { containerPort: number; hostPort?: number }[] | undefined
  if (!hostNetwork || ports === undefined || ports.every(({ hostPort }) => hostPort !== undefined)) return container
  return { ...container, ports: ports.map((port) => ({ hostPort: port.containerPort, ...port })) }
}

/**
 * Makes `podIPs` agree with `podIP`, which takes precedence (`Convert_v1_PodStatus_To_core_PodStatus`). Host IPs are
 * not defaulted.
 */
export function applyPodStatusDefaults(status: Json): Json {
  const { podIP, podIPs } = status as { readonly podIP?: string; readonly podIPs?: readonly { readonly ip?: string }[] }
  return podIP === undefined || podIPs?.[0]?.ip === podIP ? status : { ...status, podIPs: [{ ip: podIP }] }
}

/** Returns `Always` for a valid image name that has the tag `latest`, or neither a tag nor a digest. */
export function getDefaultImagePullPolicy(image: unknown): 'Always' | 'IfNotPresent' {
  const parts = typeof image === 'string' ? REFERENCE.exec(image) : null
  if (parts === null) return 'IfNotPresent'
  const [, tag, digest] = parts
  return tag === 'latest' || (tag === undefined && digest === undefined) ? 'Always' : 'IfNotPresent'
}
/** The grammar of github.com/distribution/reference: [domain[:port]/]path[:tag][@digest]. */
const COMPONENT = '[a-z0-9]+(?:(?:\\.|_|__|-+)[a-z0-9]+)*'
const DOMAIN = '(?:[a-zA-Z0-9](?:[a-zA-Z0-9.-]*[a-zA-Z0-9])?(?::[0-9]+)?/)?'
const REFERENCE = new RegExp(
  `^${DOMAIN}${COMPONENT}(?:/${COMPONENT})*(?::([\\w][\\w.-]{0,127}))?(@[A-Za-z][\\w+.-]*:[0-9a-fA-F]{32,})?$`,
)
