/**
 * Finds the actors behind `cluster.actor('scheduler')` and `cluster.actors({ host: 'node-1' })`. An actor is a running
 * statechart, such as that of a kubelet, and a handle is the object through which a test reads it.
 *
 * A component has one instance on each host that runs it. If only the leader's instance works, as with the scheduler,
 * the handle follows the leader from host to host, unless the test has named a host.
 */

import * as v from 'valibot'
import type { AnyStateMachine } from 'xstate'
import { findSimilarName } from '#actor-model/base/nearest'
import type { Address } from '#actor-model/contract'
import { abbreviateInput } from '#actor-model/options/abbreviate-input'
import { parseOptions } from '#actor-model/options/parse'
import { closedObject, expecting, stringSchema } from '#actor-model/options/schema'
import { UsageError } from '#actor-model/options/usage-error'
import type { ActorSystem } from '#runtime/actor-system/actor-system'
import { ActorHandle, findActorHandle, findEndedProcessHandle } from '#runtime/actor-system/handles/actor-handle'
import { locateInLeader } from '#runtime/actor-system/handles/actor-watch'
import { reportActorRead } from '#runtime/actor-system/handles/reads'
import { rejectOtherXStateVersion } from '#runtime/actor-system/statechart/xstate-version'
import { findController, isLeader, listAllInstances, listInstances } from '../names/component-instances.ts'
import {
  adviseOnComponentName,
  type ComponentName,
  describeSeveralInstances,
  getRole,
  getWorkingActor,
  hasHost,
  isBuiltInComponent,
  isControllerRole,
} from '../names/component-name.ts'
import { PreconditionError } from '../precondition.ts'

/** Selects running actors. All given fields must match. */
export interface ActorFilter<M extends AnyStateMachine = AnyStateMachine> {
  /**
   * The name of a node or a control plane machine, such as `node-1` or `cp-1`. If you set it, the handles stay with
   * that machine when the leader changes.
   */
  readonly host?: string
  /**
   * An XState machine, its id, or the name of a component. If you pass the machine itself, the handles are typed for
   * it.
   */
  readonly machine?: M | string
}

const isMachineOrName = (value: unknown): boolean => typeof value === 'string' || Object.hasOwn(Object(value), 'config')

const NAME_CURE = "write cluster.actors('kubelet'), or { machine: 'kubelet' }"
const filterSchema = closedObject(
  {
    host: v.optional(stringSchema),
    machine: v.optional(v.custom(isMachineOrName, expecting('a machine, its id or the name of a component'))),
  },
  { component: NAME_CURE, name: NAME_CURE, node: "write { host: 'node-1' }" },
)

export function listActors<M extends AnyStateMachine>(
  system: ActorSystem,
  selection: ComponentName | ActorFilter<M>,
): ActorHandle<M>[] {
  if (Object.hasOwn(Object(selection), 'config'))
    throw new UsageError('cluster.actors: a machine belongs in the filter. Write cluster.actors({ machine }).')
  const filter: ActorFilter<M> = typeof selection === 'string' ? { machine: selection } : selection
  parseOptions(filterSchema, filter, 'cluster.actors')
  const { host, machine } = filter
  rejectOtherXStateVersion(machine, 'cluster.actors: the machine')
  if (host !== undefined) requireHost(system, host)
  const namesComponent = typeof machine === 'string' && system.machine(machine) === undefined
  const instances = namesComponent ? requireWorkingActors(system, machine) : []
  const matches = (address: string): boolean => {
    const { host: ownHost, logic } = system.incarnation(address) ?? {}
    const isMachine = machine === undefined || logic?.id === machine || logic?.machine === machine
    return (isMachine || instances.includes(address)) && (host === undefined || ownHost === host)
  }
  reportActorRead(system.internals)
  const handles = system.addresses.filter(matches).map((address) => getActor<M>(system, address))
  const staysOnHost = host !== undefined || (namesComponent && hasHost(machine))
  return staysOnHost ? handles : handles.map((handle) => followLeader(system, handle))
}

/** Returns the id of a running machine of which `name` may be a misspelling, unless a component's name is nearer. */
function findSimilarMachine(system: ActorSystem, name: string): string | undefined {
  if (hasHost(name) || isBuiltInComponent(name) || isControllerRole(name)) return undefined
  const roles = listAllInstances(system).map(getRole)
  const machines = system.addresses.flatMap((address) => system.machineId(address) ?? [])
  const similar = findSimilarName(name, new Set([...roles, ...machines]))
  return similar === undefined || roles.includes(similar) ? undefined : similar
}

function requireWorkingActors(system: ActorSystem, name: ComponentName): Address[] {
  const existing = listInstances(system, getRole(name))
  const instances = listInstances(system, name).filter((instance) => existing.includes(instance))
  if (instances.length > 0) return instances.map(getWorkingActor)
  const machine = findSimilarMachine(system, name)
  const advice =
    machine === undefined ? adviseOnComponentName(name, listAllInstances(system)) : `did you mean "${machine}"?`
  throw new UsageError(
    `there is no machine "${abbreviateInput(name)}", and no such component; ${advice}\n  "orrery draw --list" lists the built-in machines.`,
  )
}

/** Keeps the results of `followLeader`, so that two lists have the same handles. */
const followingHandles = new WeakMap<object, object>()

/** Returns a handle that follows changes of leader if the actor belongs to the present leader, or else `handle` itself. */
function followLeader<M extends AnyStateMachine>(system: ActorSystem, handle: ActorHandle<M>): ActorHandle<M> {
  const { isElectionHost, movesBetweenHosts } = system.internals.options
  const { id, host, machine } = handle
  if (!isElectionHost?.(host) || !movesBetweenHosts?.(id, machine.id)) return handle
  // A former leader runs until it notices its loss, and the list then has its actors beside those of the new leader.
  return locateInLeader(system, id) === id ? getFollowingHandle(system, handle) : handle
}

function getFollowingHandle<M extends AnyStateMachine>(system: ActorSystem, handle: ActorHandle<M>): ActorHandle<M> {
  const { id } = handle
  const locate = (followed: ActorSystem) => locateInLeader(followed, id)
  if (!followingHandles.has(handle)) followingHandles.set(handle, new ActorHandle(system, handle.src, locate))
  return followingHandles.get(handle) as ActorHandle<M>
}

function getActor<M extends AnyStateMachine>(system: ActorSystem, address: string): ActorHandle<M> {
  reportActorRead(system.internals)
  const handle = findActorHandle(system, address)
  if (handle !== undefined) return handle as unknown as ActorHandle<M>
  const isInsideComponent = address.split('/').length > 2 || system.machine(getRole(address)) !== undefined
  const advice =
    isInsideComponent && !isBuiltInComponent(address)
      ? 'cluster.actors() lists them'
      : adviseOnComponentName(address, listAllInstances(system))
  throw new PreconditionError(`no actor is running at "${abbreviateInput(address)}"; ${advice}`)
}

/** Whether only the instance of the leader runs, as with the scheduler's cycle and the controllers. */
const runsOnlyInLeader = (system: ActorSystem, instance: Address): boolean =>
  getWorkingActor(instance) !== instance || findController(system, instance) !== undefined

interface ActorLocation {
  readonly address: Address
  readonly instance: Address
  readonly followsLeader: boolean
}

/** Chooses the only instance of a component, or its leader. An unknown name is returned as it is. */
function locateActor(system: ActorSystem, name: ComponentName): ActorLocation {
  if (typeof name !== 'string')
    throw new UsageError("cluster.actor takes the name of a component. Write for example cluster.actor('scheduler').")
  const instances = listInstances(system, name)
  const [instance = name] = instances
  const address = getWorkingActor(instance)
  if (instances.length <= 1) return { address, instance, followsLeader: false }
  if (runsOnlyInLeader(system, instance))
    return { address: locateInLeader(system, address), instance, followsLeader: true }
  // A condition must be evaluated again when any of the instances gains or loses the leadership.
  for (const each of instances) reportActorRead(system.internals, () => system.peek(each))
  const [leader, rival] = instances.filter((each) => isLeader(system, each))
  if (leader !== undefined && rival === undefined) return { address: leader, instance: leader, followsLeader: false }
  const mayElectLeader = /^etcd$|controller-manager$/.test(getRole(instance))
  const message = `cluster.actor: ${describeSeveralInstances(name, instances)}. For all, write cluster.actors('${name}').`
  throw mayElectLeader ? new PreconditionError(message) : new UsageError(message)
}

/**
 * Returns the actor that does the work of a component, or the one at an address.
 *
 * @throws {UsageError} When that actor is not running, or the component has several instances and no single leader.
 */
export function getRunningActor<M extends AnyStateMachine>(system: ActorSystem, name: ComponentName): ActorHandle<M> {
  const { address, followsLeader } = locateActor(system, name)
  const handle = getActor<M>(system, address)
  return followsLeader ? getFollowingHandle(system, handle) : handle
}

/** Returns the handle of a component that is down or stands by. It shows the actor once that has started. */
export function findStoppedActor(system: ActorSystem, name: ComponentName): ActorHandle | undefined {
  const { address, instance, followsLeader } = locateActor(system, name)
  const isPlanned = runsOnlyInLeader(system, instance) && listAllInstances(system).includes(instance)
  const machine = isPlanned ? system.machine(getRole(address)) : undefined
  if (machine === undefined) return findEndedProcessHandle(system, address)
  return new ActorHandle(system, machine, followsLeader ? (followed) => locateInLeader(followed, address) : address)
}

/** Returns a handle to the actor that reconciles an object in the controller manager that became leader last. */
export function followObjectActor<M extends AnyStateMachine>(
  system: ActorSystem,
  machineId: string,
  key: string,
): ActorHandle<M> {
  const locate = (followed: ActorSystem) => locateInLeader(followed, `${machineId}-controller/cp-1/${key}`)
  return new ActorHandle(system, system.machine(machineId) as M, locate)
}

export function requireHost(system: ActorSystem, host: string): void {
  const { hosts } = system
  if (system.host(host)?.removed) throw new PreconditionError(`the host "${host}" has been removed`)
  if (!hosts.includes(host))
    throw new UsageError(`there is no host "${abbreviateInput(host)}"; the hosts are ${hosts.join(', ')}`)
}
