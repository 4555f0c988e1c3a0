/** The context, events and action helpers of the node health machine. */

import { type CallLostEvent, createActionHelpers, type ProtocolEvent } from '#actor-model/contract'
import type { ApiResponse } from '#protocol/api'
import type { Pod } from '#protocol/objects'
import type { NodeHealthInput, NodeHealthProtocol } from '../messages.ts'
import type { NoExecuteTaintAction, TaintChange } from '../taints.ts'

export interface NodeHealthContext extends NodeHealthInput {
  readonly noExecuteAction: NoExecuteTaintAction
  /** The taint change in flight. After a conflict the same change is retried, even if the node has changed. */
  readonly pendingTaintChange: TaintChange | undefined
  /** The number of consecutive taint patch conflicts. */
  readonly conflicts: number
  /** The number of attempts to set the node's conditions to Unknown. */
  readonly tries: number
  /** The pods that remain to be marked as not ready. */
  readonly pods: readonly Pod[]
  /** At least one pod could not be marked as not ready. */
  readonly podUpdateFailed: boolean
  readonly isWritingConditions: boolean
}
export type NodeHealthEvent = ProtocolEvent<NodeHealthProtocol> | ApiResponse | CallLostEvent

/** Each kind of request has its own channel, so that they can run concurrently. */
export const NODE_STATUS_REQUEST_CHANNEL = 'status'
export const NODE_TAINTS_REQUEST_CHANNEL = 'taints'
export const NODE_LABELS_REQUEST_CHANNEL = 'labels'
export const POD_REQUEST_CHANNEL = 'pod'

export const { update, effect, updateWithEffects, when, delay } = createActionHelpers<
  NodeHealthContext,
  NodeHealthEvent,
  NodeHealthProtocol
>()
