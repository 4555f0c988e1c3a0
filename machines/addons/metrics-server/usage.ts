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
 * Returns a container's usage, with CPU capped at the container's limit.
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
  const { cpuMillis, memoryBytes } = addResourceUsage({ ...getBaseUsage(images, pod, container), ...load }, added)
  const limit = container.resources?.limits?.['cpu']
  return { cpuMillis: limit === undefined ? cpuMillis : Math.min(cpuMillis, parseMilliValue(limit)), memoryBytes }
}

/** Throttles all containers by the same factor if they use more CPU together than `spec.resources` allows the pod. */
export function applyPodCpuLimit<T extends ResourceUsage>({ spec }: Pod, containers: readonly T[]): readonly T[] {
  const limit = spec.resources?.limits?.['cpu']
  if (limit === undefined) return containers
  const limitMillis = parseMilliValue(limit)
  const totalMillis = containers.reduce((sum, { cpuMillis }) => sum + cpuMillis, 0)
  if (limitMillis === 0 || totalMillis <= limitMillis) return containers
  return containers.map((usage) => ({ ...usage, cpuMillis: Math.floor((usage.cpuMillis * limitMillis) / totalMillis) }))
}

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
