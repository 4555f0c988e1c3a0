/** The options that place a cluster in a cloud, in zones and in node pools. */
import { type CloudProviderName, cloudProviders } from '#cloud/provider/providers'
import type { CloudProvider } from '#protocol/cloud'
import type { core } from '#protocol/objects'

/** A group of identical worker nodes. */
export interface NodePool {
  readonly name: string
  /** The initial number of nodes. */
  readonly size: number
  readonly labels?: Readonly<Record<string, string>>
  readonly taints?: readonly core.Taint[]
  /** Overrides entries of the cluster's `capacity`, such as `{ cpu: '16', 'nvidia.com/gpu': '1' }`. */
  readonly capacity?: Readonly<Record<string, string>>
  /** The zones that the nodes are spread over. Default: all zones of the cluster. */
  readonly zones?: readonly string[]
  /** The value of the instance type label. It does not determine the capacity. Default: the provider's. */
  readonly instanceType?: string
  /** Gives the nodes the provider's spot labels and taints. Requires a cloud. Default false. */
  readonly spot?: boolean
  /** Starts a new node when an instance is deleted or interrupted. Requires a cloud. Default false. */
  readonly autoReplace?: boolean
}

export interface CloudOptions {
  /** Runs the nodes on a simulated cloud, with a cloud-controller-manager. Default: none. */
  readonly cloud: CloudProviderName | CloudProvider | undefined
  /**
   * The number of zones that the nodes are spread over. Without a cloud they are named `zone-a` and so on. Default: 1
   * with a cloud; otherwise 0, and nodes have no zone label.
   */
  readonly zones: number
  /** Further workers, numbered after those of `nodes`. With node pools, `nodes` defaults to 0. */
  readonly nodePools: readonly NodePool[]
}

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
