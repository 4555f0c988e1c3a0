/** How the attach/detach controller, the kubelet and CSI drivers identify a volume (pkg/volume/csi, pkg/volume/util). */
import { sha256 } from '@noble/hashes/sha2.js'
import { bytesToHex, utf8ToBytes } from '@noble/hashes/utils.js'
import { memoize } from '#base/collections/memoize'
import type { CsiDriver, Node, PersistentVolume } from '#protocol/objects'
import { type CsiDiskId, translateInTreeDisk } from './csi-migration.ts'

export const VOLUME_ATTACHMENTS = 'volumeattachments.storage.k8s.io'
export const CSI_DRIVERS = 'csidrivers.storage.k8s.io'
const CSI_PLUGIN_PREFIX = 'kubernetes.io/csi/'

/** Builds the name that a volume has in a Node's `volumesInUse` and `volumesAttached`. */
export const formatUniqueVolumeName = ([driver, handle]: CsiDiskId): string => `${CSI_PLUGIN_PREFIX}${driver}^${handle}`

export function parseUniqueVolumeName(name: string): CsiDiskId {
  const separator = name.indexOf('^')
  return [name.slice(CSI_PLUGIN_PREFIX.length, separator), name.slice(separator + 1)]
}

/** Returns undefined unless the volume is a CSI volume or an in-tree disk that was migrated to CSI. */
export function getUniqueVolumeName({ spec }: PersistentVolume): string | undefined {
  const id = spec.csi === undefined ? translateInTreeDisk(spec) : ([spec.csi.driver, spec.csi.volumeHandle] as const)
  return id && formatUniqueVolumeName(id)
}

const hashName = memoize((text: string) => bytesToHex(sha256(utf8ToBytes(text))))

/** Returns the name of the VolumeAttachment for a unique volume name and a node. */
export function getAttachmentName(volume: string, node: string): string {
  const [driver, handle] = parseUniqueVolumeName(volume)
  return `csi-${hashName(handle + driver + node)}`
}

/** The volumes of a driver without a CSIDriver object are attached too. */
export const isAttachRequired = (driver: CsiDriver | undefined): boolean => driver?.spec?.attachRequired !== false

export const isMultiAttachAllowed = ({ spec }: PersistentVolume): boolean =>
  (spec.accessModes ?? []).some((mode) => mode === 'ReadWriteMany' || mode === 'ReadOnlyMany')

/** Whether the node's kubelet leaves attaching to the attach/detach controller. */
export const isAttachManagedNode = ({ metadata }: Node): boolean =>
  metadata.annotations?.['volumes.kubernetes.io/controller-managed-attach-detach'] !== undefined

export const listAttachedVolumes = (node: Node | undefined): readonly string[] =>
  (node?.status?.volumesAttached ?? []).map(({ name = '' }) => name)
