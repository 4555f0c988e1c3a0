/**
 * The one list of the user's code in a cluster, which the fault searches take for the system under test. It has three
 * types:
 * - A program is Node.js code that runs in a container, from the option `images`.
 * - A controller comes from the option `controllers`, and runs inside kube-controller-manager.
 * - An actor is an XState machine that was started with `cluster.spawn`.
 *
 * A stand-in only replaces a dependency, such as a fake database, and so is not under test.
 */

import { type Address, getAddressHost } from '#actor-model/contract'
import type { ImageBehaviour } from '#api/meta/image-behaviour'
import { matchesWildcard } from '#base/wildcard'
import { kubeControllerManagerActor } from '#client/leader-election/leader-elected-process'
import { getControllerAddress, reflectorActor } from '#protocol/cache'
import { isExternalRequest } from '#protocol/external-system'
import type { EventQueueItem } from '#runtime/actor-system/actor-system'
import { findXStateSnapshot } from '#runtime/actor-system/engines/xstate/snapshot'
import { isStandInActor, listSpawnedActors } from '#runtime/actor-system/handles/spawned'
import { listActorSubtree } from '#runtime/actor-system/processes/lifecycle'
import { readContext } from '#runtime/cluster-state/queries/actor-context'
import { listCurrentControlPlanes } from '#runtime/cluster-state/topology/control-planes'
import type { ClusterHosts } from '#runtime/cluster-state/topology/node-membership'
import { findSender } from './senders.ts'
import { isRunning, type ServedRequest } from './targets.ts'

export interface UserCode {
  readonly type: 'program' | 'controller' | 'actor'
  /** The name of a program or controller, or the address of a spawned actor. */
  readonly name: string
}

interface Instance extends UserCode {
  readonly process: Address
  readonly host: string
}

export interface ProgramTarget extends Instance {
  readonly type: 'program'
  /** The pod's `namespace/name`. */
  readonly pod: string
  readonly container: string
  readonly isStandIn: boolean
}

/** A controller or a spawned actor. Both are clients of the API. */
export interface ClientTarget<Type = 'controller' | 'actor'> extends Omit<Instance, 'type'> {
  readonly type: Type
  /** The reflectors that fill its caches, each with the actor that gets the changes. */
  readonly reflectors: readonly { readonly resource: string; readonly address: Address; readonly subscriber: Address }[]
}

/** A running instance of the user's code. */
export type Target = ProgramTarget | ClientTarget<'controller'> | ClientTarget<'actor'>

/** Lists the names of the programs in `images` that are not stand-ins. */
export function listProgramNames(images: readonly ImageBehaviour[]): readonly string[] {
  // The program and `standIn` may come from different profiles, as with `--program`.
  const isStandIn = (image: string) => images.some((each) => each.standIn && matchesWildcard(each.image, image))
  return [...new Set(images.filter(({ image }) => !isStandIn(image)).flatMap(({ program }) => program?.name ?? []))]
}

/** Lists the user's code, whether or not it is running. Stand-ins are left out. */
export const listUserCode = ({ system, options }: ClusterHosts): readonly UserCode[] => [
  ...options.controllers.map(({ descriptor: { name } }) => ({ type: 'controller', name }) as const),
  ...listProgramNames(options.images).map((name) => ({ type: 'program', name }) as const),
  ...listSpawnedActors(system)
    .filter((name) => !isStandInActor(system, name))
    .map((name) => ({ type: 'actor', name }) as const),
]

/** Lists the instances of the user's code that are running now. */
export const listTargets = (cluster: ClusterHosts): readonly Target[] =>
  listUserCode(cluster).flatMap((code) => listInstances(cluster, code))

/** Returns the instance of the user's code that has sent a message, if any. */
export function findSendingTarget(cluster: ClusterHosts, { from, event }: EventQueueItem): Target | undefined {
  const process = cluster.system.incarnation(from)?.process
  const targets = listTargets(cluster).filter((each) => each.process === process)
  const isRequest = event.type === 'api.request' || isExternalRequest(event)
  // The user's controllers share their process with the built-in ones.
  const sender = isRequest ? findSender(cluster, from, event as ServedRequest) : undefined
  return targets.find(({ type, name }) => type !== 'controller' || name === sender?.controller)
}

function listInstances(cluster: ClusterHosts, { type, name }: UserCode): readonly Target[] {
  if (type === 'controller') return listLeadingControllers(cluster, name)
  if (type === 'program') return listPrograms(cluster).filter((each) => each.name === name && !each.isStandIn)
  const { system } = cluster
  if (findXStateSnapshot(system.internals, name)?.xstate.status !== 'active') return []
  const reflectors = listActorSubtree(system.internals, name).flatMap((address) => {
    const context = system.machineId(address) === 'reflector' ? readContext<'reflector'>(system, address) : undefined
    return context?.subscribers.map(({ to }) => ({ resource: context.resource, address, subscriber: to })) ?? []
  })
  return [{ type, name, process: name, host: getAddressHost(name), reflectors }]
}

function listLeadingControllers(cluster: ClusterHosts, name: string): readonly ClientTarget<'controller'>[] {
  const caches = cluster.options.controllers.find(({ descriptor }) => descriptor.name === name)?.descriptor.caches ?? []
  return listCurrentControlPlanes(cluster.system, cluster.options).flatMap((host) => {
    const address = getControllerAddress(`${name}-controller`, host)
    if (!isRunning(cluster, address)) return []
    const reflectors = [...new Set(caches.map(({ resource }) => resource))].map((resource) => ({
      resource,
      address: reflectorActor.at(host, kubeControllerManagerActor.role, resource),
      subscriber: address,
    }))
    return { type: 'controller', name, process: kubeControllerManagerActor.at(host), host, reflectors }
  })
}

const listPrograms = (cluster: ClusterHosts): readonly ProgramTarget[] =>
  cluster.system.addresses.flatMap((address) => findProgramTarget(cluster, address) ?? [])

/** Returns the program or stand-in that the container at `process` is running, if any. */
function findProgramTarget({ system }: ClusterHosts, process: Address): ProgramTarget | undefined {
  if (system.machineId(process) !== 'container') return undefined
  const context = readContext<'container'>(system, process)
  if (context?.network === undefined || context.startedAt === 0 || context.exit !== undefined) return undefined
  const { program, standIn = false } = context.program.behaviour
  if (program === undefined && !standIn) return undefined
  const container = context.config.metadata.name
  const place = { process, host: getAddressHost(process), pod: context.network.pod, container }
  return { type: 'program', name: program?.name ?? container, isStandIn: standIn, ...place }
}

/** Lists the running containers whose profiles have `standIn`. */
export function listStandIns(cluster: ClusterHosts): readonly ProgramTarget[] {
  if (!cluster.options.images.some(({ standIn }) => standIn)) return []
  return listPrograms(cluster).filter(({ isStandIn }) => isStandIn)
}

/** Lists the hosts that no generated fault powers off. A stand-in need not keep its data as the real service does. */
export const listSparedHosts = (cluster: ClusterHosts): readonly string[] => [
  ...listSpawnedActors(cluster.system)
    .filter((name) => isStandInActor(cluster.system, name))
    .map(getAddressHost),
  ...listStandIns(cluster).map(({ host }) => host),
]
