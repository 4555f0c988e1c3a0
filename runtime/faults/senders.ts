/**
 * Attributes a request to the controller or the program that sent it, so that a fault can select requests by their
 * sender. For example, the creation of a Job's pod comes from the process kube-controller-manager, and `findSender`
 * names the controller `job`.
 *
 * A program is the user's Node.js code in a simulated container. This file also recognizes a program's calls and
 * responses among the packets of the network. A segment is a packet with the raw data of a socket.
 */

import type { EventObject } from 'xstate'
import { type Address, getAddressHost } from '#actor-model/contract'
import { toControllerUser } from '#client/controller/service-account'
import type { ContainerContext } from '#machines/container/container-context'
import type { NetworkClientContext } from '#machines/container/network/client-context'
import { describeHttpCall } from '#protocol/call-classes'
import type { ExternalRequest } from '#protocol/external-system'
import { unitActor } from '#protocol/host'
import type { Packet, PacketReply, ProgramCall } from '#protocol/packet'
import { isSegment, type Segment } from '#protocol/segment'
import { isStandInActor } from '#runtime/actor-system/handles/spawned'
import { resolveNameInCluster } from '#runtime/cluster-state/names/component-instances'
import { type ComponentName, getRole, hasHost, selectsInstance } from '#runtime/cluster-state/names/component-name'
import { listClusterControllers } from '#runtime/cluster-state/topology/controllers'
import type { ClusterHosts } from '#runtime/cluster-state/topology/node-membership'
import { type ServedRequest } from './targets.ts'

/** The machines that receive API requests. Behind the load balancer, an API server cannot tell who sent one. */
export const API_ENDPOINTS: ReadonlySet<string> = new Set(['kube-apiserver', 'load-balancer'])

/** The controller name given to all clients outside the simulation. They are distinguished by user name. */
export const OPERATOR_CONTROLLER = 'operator'

/** The sender of the requests of an operator that a search runs as a process. */
export const OPERATOR_ADDRESS: Address = `${OPERATOR_CONTROLLER}/workstation`

/** The sender of a fault's own requests. */
export const FAULT_CLIENT: Address = 'fault/workstation'

export interface RequestSender {
  readonly process: Address
  /** A controller of kube-controller-manager, such as `job`, another program, such as `kubelet`, or the name of the user's own program. */
  readonly controller: string
  /** The container, if the sender is the user's own program. */
  readonly target?: { readonly pods: string; readonly container: string }
  /** The sender is a program that only replaces a dependency. */
  readonly isStandIn?: boolean
  /** The sender is a spawned actor, and `controller` is its address. */
  readonly isSpawned?: boolean
}

/** Returns undefined for a user, and for a process that serves or forwards requests. */
export function findSender(cluster: ClusterHosts, client: Address, request: ServedRequest): RequestSender | undefined {
  const { system } = cluster
  const process = system.incarnation(client)?.process
  if (process === undefined)
    return 'userAgent' in request ? { process: client, controller: OPERATOR_CONTROLLER } : undefined
  if (system.machineId(process) === 'container') return findProgram(cluster, process)
  const isSpawned = system.internals.logics.get(system.machineId(process) ?? '')?.supportsChildren
  if (isSpawned) return { process, controller: process, isSpawned, isStandIn: isStandInActor(system, process) }
  const role = getRole(process)
  // A process that no init system restarts, such as kubectl, plays the part of a user.
  if (API_ENDPOINTS.has(role) || system.peek(unitActor.at(getAddressHost(process), role)) === undefined)
    return undefined
  const controller = role === 'kube-controller-manager' ? findControllerName(cluster, client, request) : role
  return controller === undefined ? undefined : { process, controller }
}

/**
 * Whether a name in `start.controller`, or in the option `controllers` of a search, selects a sender. These options are
 * about controllers, so `job` means `job-controller`. The name of the user's own code hides that of a component.
 */
export function selectsSender({ system, options }: ClusterHosts, name: ComponentName, sender: RequestSender): boolean {
  const { process, controller } = sender
  if (name === controller) return true
  const isOwnController = options.controllers.some(({ descriptor }) => descriptor.name === name)
  const isOwnProgram = options.images.some(({ program }) => program?.name === name)
  if (isOwnController || isOwnProgram) return false
  if (selectsInstance(name, process)) return true
  const fullName = hasHost(name) ? resolveNameInCluster(system, name) : name
  return selectsInstance(fullName, `${controller}-controller/${getAddressHost(process)}`)
}

function findProgram({ system }: ClusterHosts, process: Address): RequestSender | undefined {
  const { shell, config, network, program } = system.peek(process)?.context as ContainerContext
  if (shell.nodeProgram === undefined || network === undefined) return undefined
  const target = { pods: network.pod.replace('/', '/pod/'), container: config.metadata.name }
  return { process, controller: shell.nodeProgram.name, target, ...(program.behaviour.standIn && { isStandIn: true }) }
}

type ProgramRequest = ExternalRequest & ProgramCall

const toRequest = (call: ProgramCall): ProgramRequest => ({
  type: 'external.request',
  user: { name: '', groups: [] },
  args: [],
  ...call,
})

function findCallOfSegment(
  { system }: Pick<ClusterHosts, 'system'>,
  { id, client, payload }: Segment,
): ProgramRequest | undefined {
  // A segment's ID counts its retransmissions.
  if (payload.request === undefined || id > 0) return undefined
  const leavesContainer = system.incarnation(payload.to)?.process !== system.incarnation(client)?.process
  return leavesContainer ? toRequest(payload.request) : undefined
}

/**
 * Returns the request with which a packet leaves the user's own program for another container or host. It counts as a
 * call, such as `POST /charges`, to the external system `host:port`.
 */
export function findOutgoingRequest(
  { system }: ClusterHosts,
  from: Address,
  event: EventObject,
): ProgramRequest | undefined {
  const packet = event as Packet
  if (event.type !== 'packet' || packet.client !== from) return undefined
  const { payload, port } = packet
  // The sockets that a program opens have positive IDs.
  if (isSegment(packet)) return packet.connection > 0 ? findCallOfSegment({ system }, packet) : undefined
  const { owner = '' } = (system.peek(from)?.context ?? {}) as Partial<NetworkClientContext>
  if (payload.kind !== 'http' || system.machineId(owner) !== 'node-process') return undefined
  return toRequest(describeHttpCall(`${payload.host}:${port}`, payload.method ?? 'GET', payload.path))
}

/** Returns the call whose response leaves the user's own program with a message. Its `system` is the `:port` of the program. */
export function findProgramResponse(
  cluster: ClusterHosts,
  from: Address,
  event: EventObject,
): ProgramRequest | undefined {
  if (event.type === 'packet') {
    const packet = event as Packet
    return isSegment(packet) && packet.connection < 0 ? findCallOfSegment(cluster, packet) : undefined
  }
  if (event.type !== 'packet.reply' || cluster.system.machineId(from) !== 'node-process') return undefined
  const { packet, outcome } = event as PacketReply
  const { payload } = packet
  if (outcome.kind !== 'response' || payload.kind !== 'http' || payload.isProbe) return undefined
  return toRequest(describeHttpCall(`:${packet.port}`, payload.method ?? 'GET', payload.path))
}

/** Several controllers can share a ServiceAccount, so the sending actor takes precedence over the user. */
function findControllerName({ options, system }: ClusterHosts, client: Address, { user }: ServedRequest) {
  const machine = system.machineId(client)
  if (machine === 'api-client') return /([^/]+)-controller$/.exec(client)?.[1]
  const controllers = listClusterControllers(options)
  const owners = controllers.filter(({ machines }) => machines.some(({ id }) => id === machine))
  const byUser = (owners.length > 0 ? owners : controllers).find(
    ({ descriptor: { name, serviceAccount = `${name}-controller` } }) =>
      toControllerUser(serviceAccount).name === user.name,
  )
  return (byUser ?? owners[0])?.descriptor.name
}
