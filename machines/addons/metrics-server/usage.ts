/**
 * Derives a container's CPU and memory usage from its image's behaviour or the `orrery.dev/behaviour` annotation. Falls
 * back to kwok's usage annotations, then to an idle default.
 */
import { getBehaviourAnnotation } from '#api/meta/behaviour-annotation'
import { parseMilliValue, parseQuantityValue } from '#api/meta/quantity'
import { resolveImageBehaviour } from '#machines/container/behaviour'
import type { core, Pod } from '#protocol/objects'
import type { ImageProfile } from '#protocol/workload'

export interface ResourceUsage {
  readonly cpuMillis: number
  readonly memoryBytes: number
}
export const ZERO_USAGE: ResourceUsage = { cpuMillis: 0, memoryBytes: 0 }
/** kwok's default usage for a pod without annotations. */
const IDLE_USAGE: ResourceUsage = { cpuMillis: 1, memoryBytes: 1_048_576 }

export const addResourceUsage = (a: ResourceUsage, b: ResourceUsage): ResourceUsage => ({
  cpuMillis: a.cpuMillis + b.cpuMillis,
  memoryBytes: a.memoryBytes + b.memoryBytes,
})

/**
 * Returns a container's usage, capped at the container's limits.
 *
 * @param load Replaces the base usage of the resources that it names.
 * @param added The usage of requests and faults.
 */
export function computeContainerUsage(
  images: readonly ImageProfile[],
  pod: Pod,
  container: core.Container,
  load: Partial<ResourceUsage>,
  added: ResourceUsage,
): ResourceUsage {
  const usage = addResourceUsage({ ...getBaseUsage(images, pod, container), ...load }, added)
  return limitUsage(usage, usage, container.resources?.limits)
}

/** Lowers the usage of all containers by the same factor if they use more together than `spec.resources` allows. */
export function applyPodLimits<T extends ResourceUsage>({ spec }: Pod, containers: readonly T[]): readonly T[] {
  const limits = spec.resources?.limits
  if (limits === undefined) return containers
  const total = containers.reduce(addResourceUsage, ZERO_USAGE)
  return containers.map((usage) => ({ ...usage, ...limitUsage(usage, total, limits) }))
}

/** Returns what is left of `usage`, which is a part of `total`, if the total must stay within the limits. */
function limitUsage(
  usage: ResourceUsage,
  total: ResourceUsage,
  { cpu = '0', memory = '0' }: core.ResourceRequirements['limits'] = {},
): ResourceUsage {
  return {
    cpuMillis: limitShare(usage.cpuMillis, total.cpuMillis, parseMilliValue(cpu)),
    memoryBytes: limitShare(usage.memoryBytes, total.memoryBytes, parseQuantityValue(memory)),
  }
}

/** A limit of 0 means no limit, as it does for the kubelet. */
const limitShare = (share: number, total: number, limit: number): number =>
  limit === 0 || total <= limit ? share : Math.floor((share * limit) / total)

function getBaseUsage(images: readonly ImageProfile[], { metadata }: Pod, container: core.Container): ResourceUsage {
  const { name, command = [], args = [], image = '' } = container
  const { annotations = {} } = metadata
  const behaviourAnnotation = getBehaviourAnnotation(annotations, name)
  const { cpuMillis, memoryBytes } = resolveImageBehaviour(
    images,
    image,
    [...command, ...args].join(' '),
    behaviourAnnotation,
  )
  const [cpu, memory] = [annotations['kwok.x-k8s.io/usage-cpu'], annotations['kwok.x-k8s.io/usage-memory']]
  return {
    cpuMillis: cpuMillis ?? (cpu === undefined ? IDLE_USAGE.cpuMillis : parseMilliValue(cpu)),
    memoryBytes: memoryBytes ?? (memory === undefined ? IDLE_USAGE.memoryBytes : parseQuantityValue(memory)),
  }
}
