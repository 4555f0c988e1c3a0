/** Configures the cluster's storage add-ons for its cloud. */
import { csiRegistrations } from '#machines/addons/csi/index'
import { getCloudProvider } from '../options/cloud-options.ts'
import type { ResolvedClusterOptions } from '../options/options.ts'

/** Returns the additional input of the CSI controllers, by controller name. */
export function getCsiControllerFlags(options: ResolvedClusterOptions) {
  const config = getCloudProvider(options)?.disks
  return config && Object.fromEntries(csiRegistrations.map(({ descriptor }) => [descriptor.name, { config }]))
}
