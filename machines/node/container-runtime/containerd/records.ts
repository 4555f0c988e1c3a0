/**
 * containerd's on-disk records of sandboxes and containers. After a restart, it reloads them and inspects each
 * container.
 */

import { SortedMap } from '#actor-model/base/sorted-map'
import { deriveRandom, type Effect, writeDiskDurably } from '#actor-model/contract'
import type { ContainerRuntimeName } from '#protocol/container-runtimes'
import type {
  ContainerConfig,
  ContainerStatus,
  Image,
  PodSandboxConfig,
  PodSandboxMetadata,
  PodSandboxStatus,
} from '#protocol/cri'
import type { ContainerExitStatus, VolumeFile } from '#protocol/workload'
import { type CniAttachments, EMPTY_CNI_ATTACHMENTS } from '../../cni/bridge.ts'
import { RUNTIME_PROFILES } from '../profiles.ts'

export interface SandboxRecord {
  readonly id: string
  readonly config: PodSandboxConfig
  readonly state: 'PREPARING' | 'READY' | 'NOTREADY'
  readonly createdAt: number
  readonly ips: readonly string[]
  readonly containers: readonly string[]
}
export interface ContainerRecord {
  readonly id: string
  readonly sandbox: string
  readonly config: ContainerConfig
  readonly pod: PodSandboxMetadata
  readonly image: string
  readonly imageRef: string
  readonly createdAt: number
  readonly startedAt: number
  readonly exit: ContainerExitRecord | undefined
}
/** How a container exited. It includes the log, which the kubelet can still read after the process is gone. */
export interface ContainerExitRecord extends Omit<ContainerExitStatus, 'reason'> {
  readonly reason: ContainerExitStatus['reason'] | 'Unknown'
}

/** The state that containerd persists on disk. */
export interface ContainerdRecords {
  readonly sandboxes: SortedMap<SandboxRecord>
  readonly containers: SortedMap<ContainerRecord>
  readonly images: SortedMap<Image>
  /** Files that containers wrote to volumes, keyed by volume and then by path. */
  readonly volumes: SortedMap<SortedMap<VolumeFile>>
  readonly allocations: CniAttachments
}
export const EMPTY_CONTAINERD_RECORDS: ContainerdRecords = {
  sandboxes: SortedMap.of<SandboxRecord>(),
  containers: SortedMap.of<ContainerRecord>(),
  images: SortedMap.of<Image>(),
  volumes: SortedMap.of<SortedMap<VolumeFile>>(),
  allocations: EMPTY_CNI_ATTACHMENTS,
}

export function loadContainerdRecords(disk: SortedMap<unknown> | undefined): ContainerdRecords {
  let records = EMPTY_CONTAINERD_RECORDS
  disk?.forEach((value, key) => {
    const [kind, ...rest] = key.split('/')
    const name = rest.join('/')
    if (kind === 'sandbox') records = { ...records, sandboxes: records.sandboxes.set(name, value as SandboxRecord) }
    else if (kind === 'container')
      records = { ...records, containers: records.containers.set(name, value as ContainerRecord) }
    else if (kind === 'image') records = { ...records, images: records.images.set(name, value as Image) }
    else if (kind === 'volume')
      records = { ...records, volumes: records.volumes.set(name, value as SortedMap<VolumeFile>) }
    else if (kind === 'allocations') records = { ...records, allocations: value as CniAttachments }
  })
  return records
}

// A real runtime syncs each transaction before it responds. These writes also succeed on a full disk, so that the
// kubelet can still evict pods.
export const persistSandboxRecord = (record: SandboxRecord): Effect => writeDiskDurably(`sandbox/${record.id}`, record)
export const persistContainerRecord = (record: ContainerRecord): Effect =>
  writeDiskDurably(`container/${record.id}`, record)
export const persistImageRecord = (name: string, image: Image | undefined): Effect =>
  writeDiskDurably(`image/${name}`, image)
export const persistIpAllocations = (allocations: CniAttachments): Effect =>
  writeDiskDurably('allocations', allocations)
/** A container does not wait for the disk, so a sync would complete after its `fsync` has returned. */
export const persistVolumeFiles = (name: string, files: SortedMap<VolumeFile>): Effect =>
  writeDiskDurably(`volume/${name}`, files)
export const deleteContainerdRecord = (kind: 'sandbox' | 'container', id: string): Effect =>
  writeDiskDurably(`${kind}/${id}`, undefined)

/** Derives a container or sandbox ID of 64 hexadecimal digits from the seed and labels. */
export const generateContainerdId = (seed: number, ...labels: readonly (string | number)[]): string =>
  [1, 2, 3, 4, 5, 6, 7, 8]
    .map((i) =>
      deriveRandom(seed, ...labels, i)
        .toString(16)
        .padStart(8, '0'),
    )
    .join('')

export function toCriSandboxStatus({ id, config, state, createdAt, ips }: SandboxRecord): PodSandboxStatus {
  return { id, metadata: config.metadata, state: state === 'READY' ? 'READY' : 'NOTREADY', createdAt, ips }
}

export function toCriContainerStatus(record: ContainerRecord, runtime: ContainerRuntimeName): ContainerStatus {
  const { id, sandbox, config, pod, createdAt, startedAt, exit, image, imageRef } = record
  const status: ContainerStatus = {
    id,
    podSandboxId: sandbox,
    pod,
    metadata: config.metadata,
    state: exit !== undefined ? 'EXITED' : startedAt > 0 ? 'RUNNING' : 'CREATED',
    createdAt,
    startedAt: exit?.startedAt ?? startedAt,
    finishedAt: exit?.finishedAt ?? 0,
    exitCode: exit?.exitCode ?? 0,
    reason: exit?.reason ?? '',
    message: exit?.message ?? '',
    image,
    imageRef,
    userSpecifiedImage: config.image,
    resources: config.resources,
    terminationMessage: exit?.terminationMessage ?? '',
    logTail: exit === undefined ? '' : getLogTail(exit),
  }
  return RUNTIME_PROFILES[runtime].convertStatus?.(status) ?? status
}

/** Returns the log tail used by `FallbackToLogsOnError`: at most 80 lines and 2048 characters. */
function getLogTail({ log }: ContainerExitRecord): string {
  const text = log.map((line) => line.text).join('')
  return text
    .split(/(?<=\n)/)
    .slice(-80)
    .join('')
    .slice(-2_048)
}
