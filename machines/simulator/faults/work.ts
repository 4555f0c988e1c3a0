/** Recognizes the messages which show that the user's code is in the middle of its work. */
import type { ClusterHosts } from '#cluster-core/topology/node-membership'
import type { ApiRequest } from '#protocol/api'
import { isExternalRequest } from '#protocol/external-system'
import type { EventQueueItem } from '#runtime/actor-system'
import { findOutgoingRequest, findProgramResponse, findSender } from './senders.ts'
import type { ServedRequest } from './targets.ts'
import { findProgramTarget, listTargets, type Target } from './user-code.ts'

interface Activity {
  readonly type: 'call' | 'response'
  /** Whether the request seems to change no data, as a read or a handshake. */
  readonly isRead: boolean
  readonly request?: ServedRequest
}

/** A message that the user's code has sent, at its arrival. A crash of the sender can no longer take it back. */
export interface Work extends Activity {
  readonly target: Target
}

const READ_PATTERN = /^(get|head|list|watch)\b/i

export function findWork(cluster: ClusterHosts, item: EventQueueItem): Work | undefined {
  const { system, options } = cluster
  const process = system.incarnation(item.from)?.process
  if (process === undefined) return undefined
  const isSpawned = system.internals.logics.get(system.machineId(process) ?? '')?.supportsChildren
  if (isSpawned) {
    const target = listTargets(cluster).find((each) => each.process === process)
    return target && { target, type: 'call', isRead: false }
  }
  const activity = findCall(cluster, item) ?? findResponse(cluster, item)
  if (activity === undefined) return undefined
  const program = findProgramTarget(cluster, process)
  if (program !== undefined) return program.isStandIn ? undefined : { ...activity, target: program }
  if (activity.request === undefined || options.controllers.length === 0) return undefined
  const name = findSender(cluster, item.from, activity.request)?.controller
  if (!options.controllers.some(({ descriptor }) => descriptor.name === name)) return undefined
  const target = listTargets(cluster).find((each) => each.name === name && each.process === process)
  return target && { ...activity, target }
}

function findCall(cluster: ClusterHosts, { from, event }: EventQueueItem): Activity | undefined {
  if (event.type === 'api.request') {
    const request = event as ApiRequest
    return { type: 'call', isRead: READ_PATTERN.test(request.verb), request }
  }
  if (isExternalRequest(event)) return { type: 'call', isRead: READ_PATTERN.test(event.call), request: event }
  const request = findOutgoingRequest(cluster, from, event)
  if (request === undefined) return undefined
  const { isRead, isAuxiliary } = request.callClass
  return { type: 'call', isRead: isRead || isAuxiliary, request }
}

function findResponse(cluster: ClusterHosts, { from, event }: EventQueueItem): Activity | undefined {
  const callClass = findProgramResponse(cluster, from, event)?.callClass
  return callClass && { type: 'response', isRead: callClass.isRead || callClass.isAuxiliary }
}
