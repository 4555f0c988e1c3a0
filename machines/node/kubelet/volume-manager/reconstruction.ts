/**
 * Lets a restarted kubelet release the mounts of its predecessor, also for pods that it never syncs because they are
 * terminating or gone (pkg/kubelet/volumemanager/reconciler/reconstruct.go). The records stand for /var/lib/kubelet/pods.
 */

import type { SortedMap } from '#actor-model/base/sorted-map'
import { type ActorAddress, type Address, type Effect, send, writeDiskDurably } from '#actor-model/contract'
import type { RemoteFilesystemProtocol } from './remote-filesystem.ts'

/** One pod volume's use of a remote file system. */
export interface MountRecord {
  /** The pod's `namespace/name`. */
  readonly podKey: string
  /** The `pod-volume` actor. */
  readonly user: Address
  readonly filesystem: ActorAddress<RemoteFilesystemProtocol>
}

const DISK_PREFIX = 'mounts/'

export const persistMount = (record: MountRecord): Effect => writeDiskDurably(DISK_PREFIX + record.user, record)

export const releaseMount = ({ user, filesystem }: MountRecord): Effect[] => [
  send(filesystem, { type: 'filesystem.unmount', user }),
  writeDiskDurably(DISK_PREFIX + user, undefined),
]

export const loadMounts = (disk: SortedMap<unknown> | undefined): MountRecord[] =>
  (disk?.entries() ?? []).flatMap(([key, record]) => (key.startsWith(DISK_PREFIX) ? [record as MountRecord] : []))
