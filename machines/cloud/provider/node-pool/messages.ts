/** The messages with which the cloud API and the cluster's commands change a node pool. */

import { type Address, type CallId, defineActor } from '#actor-model/contract'
import { CLOUD_HOST, type CloudErrorResponse, type CloudInstance, type CloudResponse } from '#protocol/cloud'
import type { PoolInstance } from '#protocol/node-pool'

export interface NodePoolSettings {
  readonly name: string
  readonly minSize: number
  /** Undefined unless the cluster autoscaler manages the pool. */
  readonly maxSize: number | undefined
  readonly autoReplace: boolean
  readonly launchTimeMs: number
}

export interface PoolMember extends PoolInstance {
  /** Whether the cloud is still starting the instance for the first time. */
  readonly isLaunching?: boolean
}

export interface NodePoolInput {
  readonly settings: NodePoolSettings
  /** Oldest first. */
  readonly members: readonly PoolMember[]
}

/** What a pool passes to the effect `addHosts`. */
export interface WorkerOrder {
  readonly pool: string
  readonly count: number
  /** Default: for each host, the working zone in which the pool has the fewest. */
  readonly zone?: string | undefined
}

export interface CloudCaller {
  readonly from: Address
  readonly call: CallId<CloudResponse | CloudErrorResponse>
}

export type NodePoolEvent =
  /** A host without power has joined the pool. In a cloud, it needs this `instance`. */
  | { readonly type: 'pool.hostAdded'; readonly member: PoolInstance; readonly instance?: CloudInstance }
  /** An administrator has removed a worker, so the pool does not replace it. */
  | { readonly type: 'pool.hostRemoved'; readonly name: string }
  | { readonly type: 'pool.instanceChanged'; readonly instance: CloudInstance }
  | { readonly type: 'pool.instanceInterrupted'; readonly name: string }
  | { readonly type: 'pool.increaseSize'; readonly delta: number; readonly caller: CloudCaller }
  | { readonly type: 'pool.deleteNodes'; readonly names: readonly string[]; readonly caller: CloudCaller }
  /** Sets what happens to the instances that are ordered from now on. Without `failure`, they start. */
  | { readonly type: 'pool.launchesChanged'; readonly failure: CloudInstance['launchFailure'] }

export interface NodePoolProtocol {
  readonly machine: 'node-pool'
  readonly input: NodePoolInput
  readonly events: NodePoolEvent
}
const nodePoolActor = defineActor<NodePoolProtocol, [host: string, name: string]>('node-pool')

/** In a cloud, a pool is a part of the cloud API's process. Otherwise it runs where the administrator works. */
export const getNodePoolAddress = (name: string, hasCloud: boolean) =>
  nodePoolActor.at(hasCloud ? CLOUD_HOST : 'workstation', name)

/** The key under which a pool keeps its members on the disk of its process. */
export const getMembersDiskKey = (pool: string): string => `members of ${pool}`
