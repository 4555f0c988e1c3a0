/** Messages between the node health monitor and the per-node actors. Most carry the currently cached node. */

import { defineChildActor, type Recipient } from '#actor-model/contract'
import type { ControllerInput } from '#protocol/cache'
import type { Node, Pod } from '#protocol/objects'

export interface NodeHealthInput extends ControllerInput {
  readonly node: Node
  readonly monitor: Recipient<MarkPodsNotReadyFailedEvent>
}

export interface NodeHealthProtocol {
  readonly machine: 'node-health'
  readonly input: NodeHealthInput
  readonly events: NodeMonitorMessage
}
export const nodeHealthActor = defineChildActor<NodeHealthProtocol>()

/** Some pods of the node could not be marked as not ready. The monitor retries in its next pass (`nodesToRetry`). */
export interface MarkPodsNotReadyFailedEvent {
  readonly type: 'pods.markFailed'
  readonly node: string
}
/** Retries marking the pods of an unready node as not ready. */
export interface MarkPodsNotReadyEvent {
  readonly type: 'pods.markNotReady'
  readonly pods: readonly Pod[]
}
/** The monitor has seen the node for the first time. */
export interface NodeRegisteredEvent {
  readonly type: 'node.registered'
}
export interface NodeChangedEvent {
  readonly type: 'node.changed'
  readonly node: Node
}
/** Neither the node's status nor its Lease was updated within the grace period. */
export interface HeartbeatStoppedEvent {
  readonly type: 'heartbeat.stopped'
  readonly node: Node
  readonly pods: readonly Pod[]
}
/** The zone's rate limiter allows the node to be tainted NoExecute. */
export interface NoExecuteTaintAllowedEvent {
  readonly type: 'taint.allowed'
  readonly node: Node
}
/** The node's NoExecute taint must be swapped between not-ready and unreachable. */
export interface SwapNoExecuteTaintEvent {
  readonly type: 'taint.swap'
  readonly node: Node
}
/** Removes the NoExecute taints, because the node is ready again or all zones are fully disrupted. */
export interface NodeReachableEvent {
  readonly type: 'node.reachable'
  readonly node: Node
}
/** A ready pod was assigned to a node that is not ready. */
export interface MarkPodNotReadyEvent {
  readonly type: 'pod.markNotReady'
  readonly pod: Pod
}
export interface NodeRemovedEvent {
  readonly type: 'node.removed'
}
export type NodeMonitorMessage =
  | NodeRegisteredEvent
  | NodeChangedEvent
  | HeartbeatStoppedEvent
  | NoExecuteTaintAllowedEvent
  | SwapNoExecuteTaintEvent
  | NodeReachableEvent
  | MarkPodNotReadyEvent
  | MarkPodsNotReadyEvent
  | NodeRemovedEvent
