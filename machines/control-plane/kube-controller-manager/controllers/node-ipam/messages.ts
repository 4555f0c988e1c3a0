/** Messages between the CIDR allocator and the actors that patch nodes. */

import { defineChildActor, type Recipient } from '#actor-model/contract'
import type { ControllerInput } from '#protocol/cache'

export interface NodeCidrWriterInput extends ControllerInput {
  readonly node: string
  readonly cidr: string
  readonly allocator: Recipient<CidrAssignedEvent | CidrAssignmentFailedEvent>
}

export interface NodeRangeProtocol {
  readonly machine: 'node-range'
  readonly input: NodeCidrWriterInput
}
export const nodeRangeActor = defineChildActor<NodeRangeProtocol>()

/** The pod CIDR was written to the node's spec. */
export interface CidrAssignedEvent {
  readonly type: 'range.assigned'
  readonly node: string
}
/**
 * The patch failed. The CIDR can be released unless `outcomeUnknown` is set, in which case it may have been written.
 */
export interface CidrAssignmentFailedEvent {
  readonly type: 'range.refused'
  readonly node: string
  readonly cidr: string
  readonly outcomeUnknown: boolean
}
