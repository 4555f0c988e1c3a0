/** Events about the Node. Their object reference uses the node name as its UID. */

import { send } from '#actor-model/contract'
import type { EventRecorderAddress } from '#protocol/cache'
import type { ObjectReference } from '#protocol/objects'

const toNodeReference = (name: string): ObjectReference => ({ apiVersion: 'v1', kind: 'Node', name, uid: name })

/** Records an Event such as `Node node-1 status is now: NodeReady`. */
export const recordNodeStatusEvent = (recorder: EventRecorderAddress, node: string, reason: string) =>
  send(recorder, {
    type: 'event.record',
    involvedObject: toNodeReference(node),
    kind: 'Normal',
    reason,
    message: `Node ${node} status is now: ${reason}`,
  })
export const recordNodeEvent = (recorder: EventRecorderAddress, node: string, reason: string, message: string) =>
  send(recorder, { type: 'event.record', involvedObject: toNodeReference(node), kind: 'Normal', reason, message })
export const recordNodeWarning = (recorder: EventRecorderAddress, node: string, reason: string, message: string) =>
  send(recorder, { type: 'event.record', involvedObject: toNodeReference(node), kind: 'Warning', reason, message })
