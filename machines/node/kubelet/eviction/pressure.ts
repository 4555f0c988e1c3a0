/** Hard eviction thresholds, the eviction order, and admission under pressure (pkg/kubelet/eviction/helpers.go). */
import { parseQuantityValue } from '#api/meta/quantity'
import { toleratesTaint } from '#api/scheduling/tolerations'
import { getOwnProperty } from '#base/collections/own-property'
import type { PodAdmissionRejection } from '#protocol/kubelet'
import type { MemoryAndDiskUsage, NodePressureCondition } from '#protocol/node-pressure'
import type { Pod } from '#protocol/objects'
import { computePodResourceUsage } from '../node/admission.ts'
import { isCriticalPod } from '../node/kill-pod.ts'
import { getInitAndRegularContainers } from '../pod/runtime-state.ts'
import { formatBytes, getPodUsageBytes, type MeasuredPod } from './stats.ts'

export interface MetEvictionThreshold {
  readonly condition: NodePressureCondition
  readonly resource: 'memory' | 'ephemeral-storage'
  readonly field: keyof MemoryAndDiskUsage
  readonly thresholdBytes: number
  readonly availableBytes: number
}

const SIGNALS = [
  { condition: 'MemoryPressure', resource: 'memory', field: 'memoryBytes' },
  { condition: 'DiskPressure', resource: 'ephemeral-storage', field: 'diskBytes' },
] as const
const MEMORY_THRESHOLD_BYTES = 100 * 2 ** 20
/** Images and pods share one file system, so `imagefs.available<15%` is met before `nodefs.available<10%`. */
const DISK_THRESHOLD_FRACTION = Math.fround(0.15)

/** Returns the default hard thresholds that are met, memory first. */
export const findMetThresholds = (
  pods: readonly MeasuredPod[],
  host: MemoryAndDiskUsage,
  capacity: Readonly<Record<string, string>>,
): MetEvictionThreshold[] =>
  SIGNALS.flatMap((signal) => {
    const totalBytes = parseQuantityValue(capacity[signal.resource])
    const usedBytes = pods.reduce((sum, pod) => sum + getPodUsageBytes(pod, signal.field), host[signal.field])
    const availableBytes = Math.max(0, totalBytes - usedBytes)
    const thresholdBytes =
      signal.resource === 'memory' ? MEMORY_THRESHOLD_BYTES : Math.floor(totalBytes * DISK_THRESHOLD_FRACTION)
    return totalBytes > 0 && availableBytes < thresholdBytes ? [{ ...signal, thresholdBytes, availableBytes }] : []
  })

/** Orders the evictable pods: those above their requests first, then by priority, then by usage above requests. */
export function rankPodsForEviction(
  pods: readonly MeasuredPod[],
  { resource, field }: MetEvictionThreshold,
): MeasuredPod[] {
  return pods
    .filter(({ pod }) => !isCriticalPod(pod))
    .map((measured) => ({
      measured,
      priority: measured.pod.spec.priority ?? 0,
      // Every pod uses something, so a pod without requests is above them.
      excess:
        Math.max(1, getPodUsageBytes(measured, field)) - (computePodResourceUsage(measured.pod).amounts[resource] ?? 0),
    }))
    .sort((a, b) => Number(b.excess > 0) - Number(a.excess > 0) || a.priority - b.priority || b.excess - a.excess)
    .map(({ measured }) => measured)
}

export function formatEvictionMessage(
  { pod, stats }: MeasuredPod,
  { resource, field, thresholdBytes, availableBytes }: MetEvictionThreshold,
): string {
  const podRequest = pod.spec.resources?.requests?.[resource]
  const podBytes = getPodUsageBytes({ pod, stats }, field)
  const podOffence =
    podRequest !== undefined && podBytes > parseQuantityValue(podRequest)
      ? `Pod ${pod.metadata.name} was using ${formatBytes(podBytes)}, request is ${podRequest}, has larger consumption of ${resource}. `
      : ''
  const offenders = getInitAndRegularContainers(pod).map(({ name, resources }) => {
    const bytes = getOwnProperty(stats.containers, name)?.[field] ?? 0
    const request = resources?.requests?.[resource] ?? '0'
    if (bytes <= parseQuantityValue(request)) return ''
    return `Container ${name} was using ${formatBytes(bytes)}, request is ${request}, has larger consumption of ${resource}. `
  })
  const quantities = `Threshold quantity: ${formatBytes(thresholdBytes)}, available: ${formatBytes(availableBytes)}. `
  return `The node was low on resource: ${resource}. ${quantities}${podOffence}${offenders.join('')}`
}

const MEMORY_PRESSURE_TAINT = { key: 'node.kubernetes.io/memory-pressure', effect: 'NoSchedule' }

/** Disk pressure rejects all but critical pods. Memory pressure rejects BestEffort pods that do not tolerate it. */
export function checkPressureAdmission(
  pod: Pod,
  pressure: readonly NodePressureCondition[],
): PodAdmissionRejection | undefined {
  if (pressure.length === 0 || isCriticalPod(pod)) return undefined
  const toleratesMemoryPressure =
    pod.status?.qosClass !== 'BestEffort' ||
    pod.spec.tolerations?.some((toleration) => toleratesTaint(toleration, MEMORY_PRESSURE_TAINT))
  if (!pressure.includes('DiskPressure') && toleratesMemoryPressure) return undefined
  return { reason: 'Evicted', message: `The node had condition: [${pressure.join(' ')}]. ` }
}
