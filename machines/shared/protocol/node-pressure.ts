/** Messages about resource usage, eviction and graceful node shutdown. */

import { defineActor } from '#actor-model/contract'
import type { Pod } from './objects.ts'
import type { PodFailureReason } from './pod-reasons.ts'

/** Usage that was declared or that a script caused. It never includes an assumption. */
export interface MemoryAndDiskUsage {
  readonly memoryBytes: number
  readonly diskBytes: number
}
export const NO_MEMORY_OR_DISK_USAGE: MemoryAndDiskUsage = { memoryBytes: 0, diskBytes: 0 }

/** A container's usage. `diskBytes` is the size of its writable layer. */
export interface ContainerUsage extends MemoryAndDiskUsage {
  /** The sizes of the volumes that the container can write, by name. */
  readonly volumeBytes: Readonly<Record<string, number>>
}
/** Replaces cAdvisor's polling: a container tells the eviction manager when its usage changes. */
export interface ContainerUsageChanged {
  readonly type: 'usage.containerChanged'
  readonly podUid: string
  readonly container: string
  readonly usage: ContainerUsage
}
export interface HostUsage extends MemoryAndDiskUsage {
  /** Whether no disk space is left, whatever `diskBytes` says and however much is reclaimed. */
  readonly isDiskFull?: boolean
}
/** Sets what processes outside pods use. The host stores it and passes it to the eviction manager and the OOM killer. */
export interface HostUsageChanged {
  readonly type: 'usage.hostChanged'
  readonly usage: Partial<HostUsage>
}
/** A pulled image whose size was declared. */
export interface ImageUsage {
  /** The fully qualified reference. */
  readonly name: string
  readonly imageRef: string
  readonly sizeBytes: number
}
/** Replaces the polling of `ImageFsInfo`: the runtime tells the eviction manager which images take disk space. */
export interface ImageUsageChanged {
  readonly type: 'usage.imagesChanged'
  readonly images: readonly ImageUsage[]
  /** Whether a pull has just run out of space. */
  readonly hasFilledDisk: boolean
}
/** Makes a container or host repeat its last report for a restarted kubelet or a new OOM killer. */
export interface UsageRequest {
  readonly type: 'usage.request'
}

/** A container as the OOM killer knows it. */
export interface OomCandidate {
  /** For explanations, such as `container app of Pod default/web`. */
  readonly name: string
  readonly processName: string
  readonly oomScoreAdj: number
  /** Where the container is declared, for assumptions. */
  readonly origin?: { readonly object: string; readonly field: string } | undefined
}
/** Tells the OOM killer how much memory the sending container needs now. */
export interface MemoryDemandChanged {
  readonly type: 'memory.demandChanged'
  readonly neededBytes: number
  readonly container: OomCandidate
}
/** A process of the sending container has allocated until it was killed, at `neededBytes` at the latest. */
export interface MemoryPeaked extends Omit<MemoryDemandChanged, 'type'> {
  readonly type: 'memory.peaked'
}
/** Replaces the line in the kernel's log from which the kubelet learns of a node-wide OOM kill. */
export interface SystemOomOccurred {
  readonly type: 'memory.systemOom'
  readonly processName: string
  readonly pid: number
}
export interface OomKillerProtocol {
  readonly machine: 'oom-killer'
  readonly input: { readonly capacityBytes: number }
  readonly events: MemoryDemandChanged | MemoryPeaked | HostUsageChanged
}
export const oomKillerActor = defineActor<OomKillerProtocol>('oom-killer')

/** Asks for the kubelet's admitted pods whose containers have not all stopped. */
export interface ActivePodsRequest {
  readonly type: 'activePods.request'
}
export interface ActivePodsResponse {
  readonly type: 'activePods.response'
  readonly pods: readonly Pod[]
}

export type NodePressureCondition = 'MemoryPressure' | 'DiskPressure'
export interface NodePressureChanged {
  readonly type: 'node.pressureChanged'
  readonly pressure: readonly NodePressureCondition[]
}

/** Makes a pod worker terminate its pod without deleting it (`killPodNow`). */
export interface KillPodRequest {
  readonly type: 'pod.kill'
  readonly uid: string
  readonly reason: PodFailureReason
  readonly message: string
  /** An upper bound for the pod's own grace period. */
  readonly graceSeconds: number
  /** Whether the pod gets the DisruptionTarget condition, which it does unless it exceeded its own limits. */
  readonly isDisruption: boolean
}

/** The kubelet's `shutdownGracePeriod`, and the last part of it that is reserved for critical pods. */
export interface ShutdownGracePeriods {
  readonly totalMs: number
  readonly criticalPodsMs: number
}
export const DEFAULT_SHUTDOWN_GRACE_PERIODS: ShutdownGracePeriods = { totalMs: 30_000, criticalPodsMs: 10_000 }

/** Starts a graceful shutdown. A kubelet terminates its pods; a host tells its kubelet, then powers off. */
export interface NodeShutdownRequest {
  readonly type: 'node.shutdown'
  readonly periods?: ShutdownGracePeriods
}
/** The kubelet has released its systemd inhibitor lock. */
export interface NodeShutdownAllowed {
  readonly type: 'node.shutdownAllowed'
}
