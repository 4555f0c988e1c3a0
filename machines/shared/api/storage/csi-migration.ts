/**
 * Translates in-tree cloud disks to the CSI drivers that replaced them (csi-translation-lib). Like `isCSIMigrationOn`,
 * it excludes Azure File, vSphere and Portworx.
 */
import type { core } from '#protocol/objects'

interface InTreeVolumeSource {
  readonly awsElasticBlockStore?: Pick<core.AWSElasticBlockStoreVolumeSource, 'volumeID'>
  readonly azureDisk?: Pick<core.AzureDiskVolumeSource, 'diskURI'>
  readonly cinder?: Pick<core.CinderVolumeSource, 'volumeID'>
  readonly gcePersistentDisk?: Pick<core.GCEPersistentDiskVolumeSource, 'pdName'>
}

/** Identifies a disk by CSI driver and volume handle. */
export type CsiDiskId = readonly [driver: string, handle: string]

/** Returns the CSI identity of an in-tree disk, or undefined for other volume types. */
export function translateInTreeDisk({
  awsElasticBlockStore,
  azureDisk,
  cinder,
  gcePersistentDisk,
}: InTreeVolumeSource): CsiDiskId | undefined {
  // `aws://zone/vol-1` is the volume `vol-1`.
  if (awsElasticBlockStore !== undefined)
    return ['ebs.csi.aws.com', awsElasticBlockStore.volumeID.split('/').at(-1) as string]
  if (azureDisk !== undefined) return ['disk.csi.azure.com', azureDisk.diskURI]
  if (cinder !== undefined) return ['cinder.csi.openstack.org', cinder.volumeID]
  return gcePersistentDisk && ['pd.csi.storage.gke.io', gcePersistentDisk.pdName]
}

/**
 * Checks for an in-tree source with a CSI replacement (`IsInlineMigratable`). Not all of them count toward volume
 * limits.
 */
export const isInlineVolumeMigratable = (volume: core.Volume): boolean =>
  MIGRATABLE_SOURCES.some((source) => volume[source] !== undefined)
const MIGRATABLE_SOURCES = [
  'awsElasticBlockStore',
  'azureDisk',
  'azureFile',
  'cinder',
  'gcePersistentDisk',
  'portworxVolume',
  'vsphereVolume',
] as const
