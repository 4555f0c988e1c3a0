/** Configures the cluster's storage add-ons for its cloud. */
import { listCloudStorageObjects } from '#machines/addons/csi/drivers'
import { csiRegistrations } from '#machines/addons/csi/index'
import type { ApiObject } from '#protocol/objects'
import { getCloudProvider } from '../options/cloud-options.ts'
import type { ResolvedClusterOptions } from '../options/options.ts'

/** Returns the objects to install instead of the local-path StorageClass, if the cloud has disks. */
export function getCloudStorageObjects(options: ResolvedClusterOptions): readonly ApiObject[] | undefined {
  const disks = options.csi ? getCloudProvider(options)?.disks : undefined
  return disks && listCloudStorageObjects(disks)
}

/** Returns the additional input of the CSI controllers, by controller name. */
export function getCsiControllerFlags(options: ResolvedClusterOptions) {
  const config = getCloudProvider(options)?.disks
  return config && Object.fromEntries(csiRegistrations.map(({ descriptor }) => [descriptor.name, { config }]))
}
