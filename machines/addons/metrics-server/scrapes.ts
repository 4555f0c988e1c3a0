/** Stores scrape results. As upstream, a metric needs two data points (metrics-server, pkg/storage). */

import { SortedMap } from '#actor-model/base/sorted-map'
import { parseTime } from '#base/time/time'
import type { InformerCaches } from '#protocol/cache'
import type { ContainerStatus } from '#protocol/cri'
import { type Pod, toNamespacedKey } from '#protocol/objects'
import type { ImageProfile } from '#protocol/workload'
import { type Load, mapLoad } from './load.ts'
import { addResourceUsage, applyPodLimits, computeContainerUsage, type ResourceUsage, ZERO_USAGE } from './usage.ts'

/** The scrape interval (`--metric-resolution`). */
export const METRIC_RESOLUTION_MS = 15_000
/** The start of a new container serves as its first data point if the container is at least this old. */
const MIN_NEW_CONTAINER_AGE_MS = 10_000

export interface ContainerMetricsPoint extends ResourceUsage {
  readonly container: string
  readonly startedAt: number
}
export interface MetricsScrape {
  readonly at: number
  /** Container usage by pod key. */
  readonly pods: SortedMap<readonly ContainerMetricsPoint[]>
  /** Total usage by node name, for the nodes that responded. */
  readonly nodes: SortedMap<ResourceUsage>
}
export const createEmptyMetricsScrape = (at: number): MetricsScrape => ({
  at,
  pods: SortedMap.of(),
  nodes: SortedMap.of(),
})

/** The time between the starts of two scrapes. */
export interface RequestCpuInterval {
  readonly startedAt: number
  /** The CPU time that requests took, by container ID. */
  readonly requestCpuMs: SortedMap<number>
}

/** The inputs from which a container's usage is derived. */
export interface ContainerUsageSources {
  readonly images: readonly ImageProfile[]
  readonly view: InformerCaches
  readonly shares: SortedMap<Load>
  /** What faults add, by container ID. */
  readonly faults: SortedMap<ResourceUsage>
  readonly interval: RequestCpuInterval
}
type RunningContainer = Pick<ContainerStatus, 'pod' | 'metadata' | 'startedAt'> & { readonly id?: string }

/** Adds the usage of a node's running containers to the scrape. */
export function recordNodeScrape(
  scrape: MetricsScrape,
  node: string,
  running: readonly RunningContainer[],
  sources: ContainerUsageSources,
): MetricsScrape {
  const pointsByPod = new Map<string, readonly ContainerMetricsPoint[]>()
  for (const { id = '', pod, metadata, startedAt } of running) {
    const key = toNamespacedKey(pod.namespace, pod.name)
    const windowMs = Math.max(1, scrape.at - Math.max(sources.interval.startedAt, startedAt))
    const cpuMillis = Math.round(((sources.interval.requestCpuMs.get(id) ?? 0) * 1_000) / windowMs)
    const added = addResourceUsage(sources.faults.get(id) ?? ZERO_USAGE, { cpuMillis, memoryBytes: 0 })
    const used = getContainerUsage(sources, key, metadata.name, added)
    if (used === undefined) continue
    pointsByPod.set(key, [...(pointsByPod.get(key) ?? []), { container: metadata.name, startedAt, ...used }])
  }
  let { pods } = scrape
  let nodeTotal = ZERO_USAGE
  for (const [key, unlimited] of pointsByPod) {
    const points = applyPodLimits(sources.view.pods?.objects.get(key) as Pod, unlimited)
    nodeTotal = points.reduce(addResourceUsage, nodeTotal)
    pods = pods.update(key, (others = []) => [...others, ...points])
  }
  return { ...scrape, pods, nodes: scrape.nodes.set(node, nodeTotal) }
}

/** A pod's share of the workload load is attributed to its first container, which leaves nothing for the others. */
function getContainerUsage(
  { images, view, shares }: ContainerUsageSources,
  key: string,
  name: string,
  added: ResourceUsage,
): ResourceUsage | undefined {
  const pod = view.pods?.objects.get(key)
  const containers = [...(pod?.spec.containers ?? []), ...(pod?.spec.initContainers ?? [])]
  const container = containers.find((candidate) => candidate.name === name)
  if (pod === undefined || container === undefined) return undefined
  const share = shares.get(key) ?? {}
  const load = container === containers[0] ? share : mapLoad(share, () => 0)
  return computeContainerUsage(images, pod, container, load, added)
}

/** Synthesizes the running containers of a pod on a kwok node. Each has the pod's start time. */
export const listKwokPodContainers = (pod: Pod): readonly RunningContainer[] =>
  pod.spec.containers.map(({ name }) => ({
    pod: { name: pod.metadata.name, namespace: pod.metadata.namespace ?? '', uid: pod.metadata.uid ?? '', attempt: 0 },
    metadata: { name, attempt: 0 },
    startedAt: parseTime(pod.status?.startTime ?? ''),
  }))

/** Returns the pod's measurement window, or `undefined` while any of its containers has only one data point. */
export function getPodMetricsWindowMs(pod: string, last: MetricsScrape, before: MetricsScrape): number | undefined {
  const spans = (last.pods.get(pod) ?? []).map(({ container, startedAt }) => {
    const wasScrapedBefore = before.pods
      .get(pod)
      ?.some((candidate) => candidate.container === container && candidate.startedAt === startedAt)
    if (wasScrapedBefore === true) return last.at - before.at
    const age = last.at - startedAt
    return age >= MIN_NEW_CONTAINER_AGE_MS && age < METRIC_RESOLUTION_MS ? age : undefined
  })
  return spans.includes(undefined) ? undefined : spans[0]
}
