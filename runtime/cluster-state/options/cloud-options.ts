/** Derives the cloud provider and the zones from the cluster options. */
import { cloudProviders } from '#machines/cloud/provider/providers'
import type { CloudProvider } from '#protocol/cloud'
import type { ResolvedClusterOptions } from './schema.ts'

type CloudOptions = Pick<ResolvedClusterOptions, 'cloud' | 'zones'>

/** The pool of the workers that the `nodes` option creates. */
export const DEFAULT_NODE_POOL = 'default'
const GENERIC_ZONES = Array.from('abcdefghijklmnopqrstuvwxyz', (letter) => `zone-${letter}`)

export const getCloudProvider = ({ cloud }: Pick<CloudOptions, 'cloud'>): CloudProvider | undefined =>
  typeof cloud === 'string' ? cloudProviders[cloud] : cloud

export const listAvailableZones = (options: CloudOptions): readonly string[] =>
  getCloudProvider(options)?.zones ?? GENERIC_ZONES

/** Returns the names of the zones that the cluster uses. */
export const listZones = (options: CloudOptions): readonly string[] =>
  listAvailableZones(options).slice(0, options.zones)
