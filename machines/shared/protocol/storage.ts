/** The messages between CSI drivers, nodes and the storage system that holds the data of remote volumes. */

import type { SortedMap } from '#actor-model/base/sorted-map'
import { defineActor, type Exchange } from '#actor-model/contract'
import type { VolumeSource } from './cri/containers.ts'
import type { VolumeChanged, VolumeFile } from './workload.ts'

/** A cloud's zonal disks and their CSI driver. */
export interface CloudDisks {
  /** Disks that are replicated across zones. Without it, every disk is zonal. */
  readonly regional?: {
    /** The StorageClass parameters that select such a disk, each as a lower-case `key=value`. */
    readonly parameters: readonly string[]
    /** In how many zones the disk can be attached. Default: all. */
    readonly zones?: number
  }
  /** The name of the CSI driver, such as `ebs.csi.aws.com`. */
  readonly driver: string
  /** The node label by which the driver's volumes select their zone. */
  readonly zoneLabel: string
  /** The form of a volume handle. `{name}` is the PersistentVolume, `{zone}` its zone and `{id}` 17 hex digits. */
  readonly volumeHandle: string
  /** How many disks can be attached to one node. */
  readonly attachLimit: number
  /** How long an attach or a detach takes. */
  readonly attachMs: number
  /** The installed StorageClasses, of which the first is the default. All allow expansion. */
  readonly storageClasses: readonly {
    readonly name: string
    readonly parameters?: Readonly<Record<string, string>>
    /** Default `WaitForFirstConsumer`. */
    readonly volumeBindingMode?: 'Immediate' | 'WaitForFirstConsumer'
  }[]
}

/** The arguments of a disk call. Its target is the unique volume name. */
export interface DiskCallArguments {
  readonly durationMs: number
  /** The name of the VolumeAttachment and its node, for an attach or a detach. */
  readonly attachment?: string
  readonly node?: string
  /** Whether an attach fails while the disk is attached to another node. */
  readonly exclusive?: boolean
  readonly attachLimit?: number | undefined
}

/** Opens a stream of `storage.updated` events for one volume. */
export interface StorageConnectRequest {
  readonly type: 'storage.connect'
  readonly volume: string
}
export interface StorageWrite {
  readonly type: 'storage.write'
  readonly volume: string
  readonly files: VolumeChanged['files']
  readonly sequence: number
}
export interface StorageUpdated {
  readonly type: 'storage.updated'
  /** All files of the volume. Logs show `view` instead of them. */
  readonly contents: { readonly view: string; readonly files: SortedMap<VolumeFile> }
  /** The sequence number of the receiver's write that caused this update, or 0. */
  readonly acknowledged: number
}

/** Tells a pod worker that the pod's volume `name` is ready. Without a `source`, it lives only as long as the pod. */
export interface VolumeMounted {
  readonly type: 'volume.mounted'
  readonly name: string
  readonly source: VolumeSource | undefined
}
/** Sets the entry of the Node's `volumesInUse` that the sender needs, or releases it. */
export interface VolumeInUseChanged {
  readonly type: 'volume.inUse'
  readonly volume: string | undefined
}

/** The storage system, as the nodes that mount its volumes see it. */
export interface StorageProtocol {
  readonly events: StorageWrite
  readonly streams: Exchange<StorageConnectRequest, StorageUpdated>
}

/** The storage system. It is part of the network, so it outlives every node. */
export const STORAGE_ADDRESS = defineActor<StorageProtocol>('storage').at('network')
