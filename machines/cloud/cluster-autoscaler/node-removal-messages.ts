/** Messages between the cluster autoscaler and the actor that removes one node. */

import { type ActorAddress, defineChildActor, type Exchange, type Recipient } from '#actor-model/contract'
import type { ApiClientAddress, UserInfo } from '#protocol/api'
import type { RecordEventMessage } from '#protocol/cache'
import type { NodeUtilization } from '#protocol/cluster-autoscaler'
import type { NodePoolStatus } from '#protocol/node-pool'
import type { Node, Pod } from '#protocol/objects'

export interface NodeRemovalInput {
  readonly apiserver: ApiClientAddress
  readonly user: UserInfo
  /** Receives every Event. Dropping the repeated ones is its task. */
  readonly recorder: Recipient<RecordEventMessage>
  readonly autoscaler: ActorAddress<RemovalSupervisorProtocol>
  /** The Node as the scan saw it. */
  readonly node: Node
  readonly pool: string
  readonly utilization: NodeUtilization
  /** The pods for which the scan found other nodes. Without any, the node is removed as an empty one. */
  readonly podsToMove: readonly Pod[]
  readonly nodeDeleteDelayAfterTaintMs: number
  readonly maxPodEvictionTimeMs: number
  readonly maxGracefulTerminationSeconds: number
}

/** What the autoscaler must accept from a removal. */
export interface RemovalSupervisorProtocol {
  readonly events: RemovalEndedEvent
  readonly calls: Exchange<NodeInspectionRequest, NodeInspectionResponse>
}

export interface NodeRemovalProtocol {
  readonly machine: 'node-removal'
  readonly input: NodeRemovalInput
}
/** The key is the node's name. */
export const nodeRemovalActor = defineChildActor<NodeRemovalProtocol>()

/**
 * A call that the autoscaler must answer at once from its caches, in every state. Pods can arrive or change between the
 * scan and the first eviction, so upstream applies its rules for pods a second time (`deleteNodesAsync`).
 */
export interface NodeInspectionRequest {
  readonly type: 'node.inspect'
  readonly node: string
}
export interface NodeInspectionResponse {
  readonly type: 'node.inspected'
  /** All pods that are bound to the node, apart from expendable ones. */
  readonly pods: readonly Pod[]
  /** Whether `GetPodsToMove` finds a pod that needs another node. */
  readonly hasPodsToMove: boolean
  /** The error of `GetPodsToMove`, if a pod now blocks the removal. */
  readonly blockingError?: string | undefined
}

export type RemovalResult =
  /** `pool` is the cloud's answer. The Node exists until the cloud's node controller deletes it. */
  | { readonly kind: 'deleted'; readonly pool: NodePoolStatus }
  /** The node could not be tainted. Only this failure starts the cooldown `scaleDownDelayAfterFailure`. */
  | { readonly kind: 'failed-to-start'; readonly error: string }
  | { readonly kind: 'failed-to-drain' | 'failed-to-delete'; readonly error: string }

/** The last message of a removal. After a failure, it follows the attempt to remove the taint. */
export interface RemovalEndedEvent {
  readonly type: 'removal.ended'
  readonly node: string
  readonly result: RemovalResult
}
