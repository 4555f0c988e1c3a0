/**
 * The one resolver for the names of components. Faults, actors, explanations and diagrams all call it.
 *
 * A name is a role, such as `kubelet`, which stands for every instance, or `ROLE/HOST`, which selects one. The addresses
 * of actors feed the seed, so a name is translated to the role in those addresses, which never changes.
 */

import { findNearestName, findSimilarName } from '#actor-model/base/nearest'
import { type Address, getAddressHost } from '#actor-model/contract'
import { COMPONENTS, CONTROLLER_ALIASES, findComponent } from '#machines/components'
import { schedulerActor } from '#machines/control-plane/kube-scheduler/states/events'

/**
 * The name of a component: `'scheduler'`, `'apiserver'`, `'etcd'`, `'controller-manager'`, `'kubelet'`, `'kube-proxy'`,
 * a controller such as `'deployment-controller'`, or the id of a machine from `cluster.spawn`. Add a node's name to
 * select one instance, as in `'kubelet/node-1'`. The prefix `kube-` is optional. For a controller from
 * `defineController`, the suffix `-controller` is optional too.
 */
export type ComponentName = string

const SCHEDULER = 'kube-scheduler'
const CONTROLLER_SUFFIX = '-controller'
const MAX_LISTED_NAMES = 12

/** The names that differ from the role in their addresses. The last two are upstream's names of those controllers. */
const ROLES_BY_NAME: ReadonlyMap<string, string> = new Map([
  ...COMPONENTS.filter(({ name }) => name.startsWith('kube-')).map(
    ({ name }) => [name.slice('kube-'.length), name] as const,
  ),
  ['garbage-collector', 'garbage-collector-controller'],
  ['persistentvolume-attach-detach-controller', 'attachdetach-controller'],
  ['resourceclaim-controller', 'resource-claim-controller'],
])

const BUILT_IN_ROLES: ReadonlySet<string> = new Set(
  COMPONENTS.flatMap(({ name, parts }) => [name, ...parts.map(({ machine }) => machine).filter(isControllerRole)]),
)

/** Whether a role is that of a controller, such as `job-controller`. */
export function isControllerRole(role: string): boolean {
  return role.endsWith(CONTROLLER_SUFFIX)
}

/** Returns `kubelet` for `kubelet`, for `kubelet/node-1` and for any longer address. */
export function getRole(address: Address): string {
  const slash = address.indexOf('/')
  return slash < 0 ? address : address.slice(0, slash)
}

export const hasHost = (name: ComponentName): boolean => name.includes('/')

/** Whether an address has the form `ROLE/HOST`. A longer one is that of an actor inside a component. */
export const isInstanceAddress = (address: Address): boolean => address.split('/').length === 2

/** Spells a name as addresses do: `scheduler/cp-1` becomes `kube-scheduler/cp-1`. Any other text stays as it is. */
export function resolveComponentName(name: ComponentName): string {
  const given = getRole(name)
  const role = ROLES_BY_NAME.get(given)
  if (role === undefined || (hasHost(name) && !isInstanceAddress(name))) return name
  return role + name.slice(given.length)
}

/** Whether a name is that of a built-in component or controller, even of one that a given cluster does not run. */
export const isBuiltInComponent = (name: ComponentName): boolean =>
  BUILT_IN_ROLES.has(getRole(resolveComponentName(name)))

/**
 * Adds the suffix to the name of one of the user's controllers: `website/cp-1` becomes `website-controller/cp-1`. Any
 * other name stays as it is, including one that a component has without the suffix.
 *
 * @param hasRole Whether the cluster or the run has a component with a role.
 */
export function completeControllerName(name: ComponentName, hasRole: (role: string) => boolean): ComponentName {
  const given = getRole(name)
  const role = given + CONTROLLER_SUFFIX
  if (isControllerRole(given) || isBuiltInComponent(given) || isBuiltInComponent(role)) return name
  return hasRole(role) && !hasRole(given) ? role + name.slice(given.length) : name
}

/** Whether a name selects the instance at an address such as `kube-scheduler/cp-1`. */
export function selectsInstance(name: ComponentName, instance: Address): boolean {
  const resolved = resolveComponentName(name)
  return resolved === instance || (resolved === getRole(instance) && isInstanceAddress(instance))
}

/** Returns the actor that does the work of an instance. The scheduler's process only runs the election around it. */
export function getWorkingActor(instance: Address): Address {
  const isScheduler = getRole(instance) === SCHEDULER && isInstanceAddress(instance)
  return isScheduler ? schedulerActor.at(getAddressHost(instance)) : instance
}

/** Returns the name that guides use for a role or an instance, such as `controller-manager`. */
export const toShortName = (name: string): string => name.replace(/^kube-(?!proxy)/, '')

/**
 * Says what to write in place of a name that selects none of `instances`. It suggests only a name that is similar.
 *
 * @param instances The addresses that the call could take, such as `kubelet/node-1`.
 */
export function adviseOnComponentName(name: ComponentName, instances: readonly Address[]): string {
  const resolved = resolveComponentName(name)
  const roles = [...new Set(instances.map(getRole))]
  const given = getRole(resolved)
  if (!roles.includes(given) && BUILT_IN_ROLES.has(given)) return `${given} does not run here`
  const role = roles.includes(given) ? given : findSimilarRole(given, roles)
  const isHost = instances.some((instance) => getAddressHost(instance) === name)
  if (role === undefined || isHost) return listChoices(name, instances)
  if (!hasHost(name)) return `did you mean "${toShortName(role)}"?`
  const replicas = instances.filter((instance) => getRole(instance) === role)
  return `did you mean "${findNearestName(role + resolved.slice(given.length), replicas)}"?`
}

/** Returns the role of which `name` may be a misspelling or a synonym. */
export function findSimilarRole(name: string, roles: readonly string[]): string | undefined {
  const synonym = findComponent(name)?.name ?? Object.entries(CONTROLLER_ALIASES).find(([alias]) => alias === name)?.[1]
  if (synonym !== undefined && roles.includes(synonym)) return synonym
  // The prefix and the suffix that many names share would make any two of them look similar.
  const toStem = (role: string): string => role.replace(/^kube-|-controller$/g, '')
  const stem = findSimilarName(toStem(name), roles.map(toStem))
  return roles.find((role) => toStem(role) === stem)
}

function listChoices(name: string, instances: readonly Address[]): string {
  const onHost = instances.filter((instance) => getAddressHost(instance) === name)
  if (onHost.length > 0) {
    const example = onHost.find((instance) => BUILT_IN_ROLES.has(getRole(instance))) ?? onHost[0]
    return `${name} is a host. Name a component on it, such as "${example}"`
  }
  const roles = [...new Set(instances.map(getRole))]
  const programs = roles.filter((role) => !isControllerRole(role))
  // The well-known programs come first, because a long list is cut.
  const sorted = programs.toSorted((a, b) => Number(BUILT_IN_ROLES.has(b)) - Number(BUILT_IN_ROLES.has(a)))
  const choices = sorted.slice(0, MAX_LISTED_NAMES).map(toShortName)
  const controller = roles.find((role) => role === 'deployment-controller') ?? roles.find(isControllerRole)
  if (controller !== undefined) choices.push(`a controller such as ${controller}`)
  return choices.length === 0 ? 'there is none' : `choose from ${choices.join(', ')}`
}

/** Describes the error of a call that needs one instance, and has found several and no single leader among them. */
export function describeSeveralInstances(name: ComponentName, instances: readonly Address[]): string {
  const listed = instances.slice(0, MAX_LISTED_NAMES).map(toShortName)
  if (instances.length > listed.length) listed.push('and so on')
  return `"${name}" has ${instances.length} instances, and no single leader. Name one of them: ${listed.join(', ')}`
}
