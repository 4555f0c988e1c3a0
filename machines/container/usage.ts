/** A container's CPU, memory and disk usage. Only declared usage and files that scripts write count, never an assumption. */

import type { SortedMap } from '#actor-model/base/sorted-map'
import type { Effect } from '#actor-model/contract'
import { recordSimulatorAssumption } from '#api/assumptions/assumption'
import { parseQuantityValue } from '#api/meta/quantity'
import type { ContainerConfig, VolumeSource } from '#protocol/cri'
import type { ContainerUsage } from '#protocol/node-pressure'
import type { ContainerInput, ImageProfile } from '#protocol/workload'
import type { ContainerFileSystem, FileEntry } from './files.ts'

/** How long a program takes to allocate its memory. In recordings, it reaches a small limit within half a second. */
export const MEMORY_ALLOCATION_MS = 300
/** Sizes are rounded down to whole blocks, so that small writes cause no report. */
const BLOCK_BYTES = 4_096

/**
 * Whether the program exceeds its own limit or, together with the pod's other containers, the pod's. A limit of zero
 * means no limit.
 */
export function exceedsMemoryLimit(
  { memoryBytes = 0 }: ImageProfile,
  { resources }: ContainerConfig,
  siblingMemoryBytes = 0,
): boolean {
  if (memoryBytes === 0) return false
  const exceeds = (bytes: number, limit: string | undefined) =>
    parseQuantityValue(limit) > 0 && bytes > parseQuantityValue(limit)
  return (
    exceeds(memoryBytes, resources.limits?.['memory']) ||
    exceeds(memoryBytes + siblingMemoryBytes, resources.podMemoryLimit)
  )
}

/** Names a container in the explanations of its neighbours. */
export const describeContainer = ({ config, network }: Pick<ContainerInput, 'config' | 'network'>): string =>
  `container ${config.metadata.name} of Pod ${network?.pod ?? ''}`

function sumFileSizes(files: SortedMap<FileEntry>): number {
  const bytes = files.values().reduce((sum, { size }) => sum + (Number.isFinite(size) ? size : 0), 0)
  return bytes - (bytes % BLOCK_BYTES)
}

export function measureContainerUsage(
  behaviour: ImageProfile,
  config: ContainerConfig,
  { files, mounts }: ContainerFileSystem,
): ContainerUsage {
  return {
    memoryBytes: exceedsMemoryLimit(behaviour, config) ? 0 : (behaviour.memoryBytes ?? 0),
    diskBytes: (behaviour.diskBytes ?? 0) + sumFileSizes(files),
    volumeBytes: Object.fromEntries(
      mounts.filter(({ readOnly }) => !readOnly).map((mount) => [mount.volume, sumFileSizes(mount.files)]),
    ),
  }
}

export const isUsageZero = ({ memoryBytes, diskBytes, volumeBytes }: ContainerUsage): boolean =>
  memoryBytes + diskBytes === 0 && Object.values(volumeBytes).every((bytes) => bytes === 0)

/** Reports that a request is assumed to use no CPU, because the profile does not say. */
export function assumeNoRequestCpu(
  origin: { readonly object: string; readonly field: string } | undefined,
): readonly Effect[] {
  return origin
    ? [recordSimulatorAssumption({ feature: 'request-cpu', object: origin.object, field: origin.field })]
    : []
}

/** Replaces the source of each mount of a volume, whose capacity has changed. */
export function withVolumeSource(config: ContainerConfig, source: VolumeSource): ContainerConfig {
  const mounts = config.mounts.map((mount) => (mount.source?.id === source.id ? { ...mount, source } : mount))
  return { ...config, mounts }
}
