/** Finds the instances of a component in a cluster, whether or not they are running. */

import { type ActorSpec, type Address, getAddressHost } from '#actor-model/contract'
import type { LeaderElectedProcessInput, leadingProcessMachine } from '#client/leader-election/leader-elected-process'
import { type EtcdMemberContext, isRaftLeader } from '#machines/control-plane/etcd/context'
import type { HostInput } from '#protocol/host'
import { isInState } from '#protocol/states'
import type { ActorSystem } from '#runtime/actor-system/actor-system'
import { listSpawnedActors } from '#runtime/actor-system/handles/spawned'
import { listSupervisors } from '#runtime/actor-system/processes/supervision'
import {
  type ComponentName,
  completeControllerName,
  getRole,
  hasHost,
  isControllerRole,
  isInstanceAddress,
  resolveComponentName,
} from './component-name.ts'

type Units = HostInput['units']

/** A controller, as its controller manager starts it on becoming the leader. */
export interface ControllerInstance {
  /** The process of the controller manager, such as `kube-controller-manager/cp-1`. */
  readonly manager: Address
  /** The controller's own API client, if it has one, and then the controller. */
  readonly actors: readonly ActorSpec[]
}

const listBuiltInUnits = (system: ActorSystem, host: string): Units =>
  (system.host(host)?.boot?.input as Partial<HostInput> | undefined)?.units ?? []

/** Lists the processes that a host's init system supervises, including those from `cluster.spawn`. */
export const listUnits = (system: ActorSystem, host: string): Units => [
  ...listBuiltInUnits(system, host),
  ...listSupervisors(system.host(host)).map(({ input }) => input as Units[number]),
]

const listLeaderActors = ({ machine, input }: Units[number]): readonly ActorSpec[] =>
  machine === 'leading-process' ? (input as LeaderElectedProcessInput).leading : []

const isController = ({ address, machine }: ActorSpec): boolean =>
  isControllerRole(machine) && isInstanceAddress(address)

const listProcessesAndControllers = (units: Units): Address[] =>
  units.flatMap((unit) => [unit, ...listLeaderActors(unit).filter(isController)]).map(({ address }) => address)

/** Lists the addresses of all processes and controllers. A controller manager that stands by has its controllers too. */
export const listAllInstances = (system: ActorSystem): Address[] =>
  system.hosts.flatMap((host) => listProcessesAndControllers(listUnits(system, host)))

/** Whether the cluster itself starts a process or a controller of this name. */
export function isClusterComponent(system: ActorSystem, name: ComponentName): boolean {
  const builtIn = system.hosts.flatMap((host) => listProcessesAndControllers(listBuiltInUnits(system, host)))
  return builtIn.some((address) => getRole(address) === name)
}

/** Like `resolveComponentName`, but also knows the user's controllers. */
export function resolveNameInCluster(system: ActorSystem, name: ComponentName): string {
  const hasRole = (role: string): boolean => listInstancesOfRole(system, role).length > 0
  return completeControllerName(resolveComponentName(name), hasRole)
}

/**
 * Returns the addresses that a name selects. The list is empty if a name without a host is unknown. A name with a host
 * is not checked, since it may be the address of any actor.
 */
export function listInstances(system: ActorSystem, name: ComponentName): Address[] {
  const resolved = resolveNameInCluster(system, name)
  return hasHost(resolved) ? [resolved] : listInstancesOfRole(system, resolved)
}

function listInstancesOfRole(system: ActorSystem, role: string): Address[] {
  const addresses = system.hosts.map((host) => `${role}/${host}`)
  const declared = addresses.filter((address) => isUnit(system, address) || findController(system, address))
  if (declared.length > 0) return declared
  const started = addresses.filter((address) => system.internals.incarnations.has(address))
  if (started.length > 0) return started
  // The address of a spawned machine has a number if a built-in statechart, such as `job`, has the same id.
  return listSpawnedActors(system).filter((address) => {
    const numberedId = getRole(address)
    return numberedId.replace(/-\d+$/, '') === role && system.machine(numberedId)?.id === role
  })
}

const isUnit = (system: ActorSystem, address: Address): boolean =>
  listUnits(system, getAddressHost(address)).some((unit) => unit.address === address)

/** Returns undefined unless the address is that of a controller in a controller manager, such as `job-controller/cp-1`. */
export function findController(system: ActorSystem, address: Address): ControllerInstance | undefined {
  const role = getRole(address)
  if (!isControllerRole(role)) return undefined
  const host = getAddressHost(address)
  for (const unit of listBuiltInUnits(system, host)) {
    const actors = listLeaderActors(unit)
    const controller = actors.find((actor) => actor.address === address)
    if (controller === undefined) continue
    const client = actors.filter((actor) => actor.machine === 'api-client' && actor.address.endsWith(`/${role}`))
    return { manager: unit.address, actors: [...client, controller] }
  }
  return undefined
}

/** Whether a member of etcd, a scheduler or a controller manager believes that it is the leader. */
export function isLeader(system: ActorSystem, process: Address): boolean {
  const snapshot = system.peek(process)
  if (snapshot === undefined) return false
  const machine = system.machineId(process)
  if (machine === 'etcd') return isRaftLeader(snapshot.context as EtcdMemberContext)
  return machine === 'leading-process' && isInState<typeof leadingProcessMachine>(snapshot.value, 'leading')
}
