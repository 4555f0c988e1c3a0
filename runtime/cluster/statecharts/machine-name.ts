/** Looks up a built-in state machine by its ID, its export name, a resource or a component. */

import type { AnyStateMachine } from 'xstate'
import { findSimilarName } from '#actor-model/base/nearest'
import { UsageError } from '#actor-model/options/usage-error'
import { type ApiProfile, findResourceByAlias, type ResourceInfo } from '#api/schema/schema'
import { resolveFeatures } from '#api/versions/features'
import { getApiProfile } from '#api/versions/profile'
import { builtInMachines, machineCatalog } from '#machines/catalogue'
import { COMPONENTS, CONTROLLER_ALIASES, findComponent, findControllerWorker } from '#machines/components'
import { resolveComponentName } from '#runtime/cluster-state/names/component-name'
import { resolveClusterOptions } from '#runtime/cluster-state/options/options'
import { findLifecycleMachine, lifecycleMachines } from '#runtime/inspection/lifecycle/machines'
import { GENERIC_MACHINES, listInstances } from './generic-machines.ts'

const MACHINES = [...builtInMachines, ...lifecycleMachines]
const GENERIC_INSTANCES = GENERIC_MACHINES.flatMap((generic) => listInstances(generic)).map(({ machine }) => machine)
const MAX_LISTED_IDS = 8

/**
 * What a name means if it fits several machines. With `'worker'`, a controller's name means the machine that does its
 * work, and with `'named'` the controller's own machine. `'lifecycle'` is like `'worker'`, but a kind means its lifecycle.
 */
export type MachinePreference = 'worker' | 'named' | 'lifecycle'

/**
 * Returns the machine that fits best, and the ids of the others that fit. A part of an id selects nothing, and only
 * leads to a suggestion.
 *
 * @param name Such as `pod-worker`, `statefulSetMachine`, `hpa` or `kube-scheduler`, in any case.
 * @throws {UsageError} When no machine fits, or several fit and none of them is the main one.
 */
export function findBuiltInMachine(
  name: string,
  preference: MachinePreference = 'worker',
  profile: ApiProfile = getApiProfile(resolveFeatures(resolveClusterOptions({}))),
): { readonly machine: AnyStateMachine; readonly related: readonly string[] } {
  const resource = findResourceByAlias(profile, name)
  const lifecycle = resource && findLifecycleMachine(resource.kind)
  const group = listMachinesOfComponent(name)
  const exact = [
    preference === 'lifecycle' ? lifecycle : undefined,
    preference === 'named' ? findById(resolveControllerAlias(name)) : undefined,
    findWorker(resolveComponentName(name)) ??
      findById(name) ??
      MACHINES.find(({ id }) => id === findComponent(name)?.process),
    MACHINES.find(({ id }) => id === GENERIC_MACHINES.find((generic) => generic.id === name)?.example),
    ...(resource === undefined ? [findController(name)] : listMachinesForResource(resource)),
    group.length === 1 ? group[0] : undefined,
  ].filter((machine) => machine !== undefined)
  const similar = MACHINES.filter(({ id }) =>
    resource === undefined ? id.includes(name.toLowerCase()) : containsHyphenated(id, resource.kind.toLowerCase()),
  )
  const [machine] = exact
  const others = [...new Set([...exact, ...group, ...similar])]
  if (machine !== undefined) {
    const related = others.filter((other) => other !== machine && findWorker(other.id) !== machine)
    const subject = normalize(resource?.kind ?? name)
    const rank = (other: AnyStateMachine): number =>
      2 * Number(GENERIC_INSTANCES.includes(other)) + Number(!normalize(other.id).startsWith(subject))
    return { machine, related: listIds(related.sort((a, b) => rank(a) - rank(b))) }
  }
  if (others.length === 0) throw new UsageError(describeUnknownName(name, resource, profile))
  if (others.length === 1) throw new UsageError(`no machine "${name}"; did you mean ${others[0]?.id}?`)
  throw new UsageError(`several machines fit "${name}"; choose one of ${listIds(others).join(', ')}`)
}

function findWorker(controller: string): AnyStateMachine | undefined {
  const workerId = findControllerWorker(controller)
  return MACHINES.find(({ id }) => id === workerId)
}

/** @param subject A controller's name without `-controller`. */
const findController = (subject: string): AnyStateMachine | undefined =>
  findWorker(`${subject}-controller`) ?? findById(`${subject}-controller`)

/** Removes what differs between an id, an export and a component: case, hyphens, `kube-` and `Machine`. */
const normalize = (name: string): string => name.toLowerCase().replaceAll(/^kube-|[-_ ]|(?<=.)machine$/g, '')

const resolveControllerAlias = (name: string): string =>
  Object.entries(CONTROLLER_ALIASES).find(([alias]) => normalize(alias) === normalize(name))?.[1] ?? name

const findById = (name: string): AnyStateMachine | undefined =>
  MACHINES.find(({ id }) => [normalize(id), id.replaceAll('-', '')].includes(normalize(name)))

const listMachinesOfComponent = (name: string): AnyStateMachine[] =>
  machineCatalog.filter(({ component }) => normalize(component) === normalize(name)).map(({ machine }) => machine)

/**
 * Lists the machines for a kind, best match first: the one named after it, its lifecycle, the controller named after
 * it, and then any that reconcile it. Instances of generic machines come last.
 */
function listMachinesForResource({ name, kind }: ResourceInfo): (AnyStateMachine | undefined)[] {
  const reconcilers = machineCatalog
    .filter(({ resource }) => resource === name)
    .map(({ machine }) => machine)
    .sort((a, b) => Number(GENERIC_INSTANCES.includes(a)) - Number(GENERIC_INSTANCES.includes(b)))
  // An alias does not count: `service-controller` is about load balancers, and not about every Service.
  const controller = findById(`${kind}-controller`) && findController(kind)
  return [findById(kind), findLifecycleMachine(kind), controller, ...reconcilers]
}

/** Whether consecutive words of an id spell `text`, as those of `default-storage-class` spell `storageclass`. */
const containsHyphenated = (id: string, text: string): boolean => new RegExp(`\\b${[...text].join('-?')}\\b`).test(id)

function listIds(machines: readonly AnyStateMachine[]): string[] {
  const ids = machines.slice(0, MAX_LISTED_IDS).map(({ id }) => id)
  const omitted = machines.length - ids.length
  return omitted === 0 ? ids : [...ids, `and ${omitted} more (see orrery draw --list)`]
}

function describeUnknownName(name: string, resource: ResourceInfo | undefined, profile: ApiProfile): string {
  if (resource !== undefined) return `no machine is about ${resource.plural}; orrery draw --list shows those that exist`
  const kinds = profile.resources.filter((each) => listMachinesForResource(each).some(Boolean))
  const known = [
    ...[...MACHINES, ...GENERIC_MACHINES].map(({ id }) => id),
    ...Object.keys(CONTROLLER_ALIASES),
    ...kinds.flatMap(({ singular, shortNames }) => [singular, ...shortNames]),
    ...machineCatalog.map(({ component }) => component),
    ...COMPONENTS.flatMap((component) => [component.name, ...component.aliases]),
  ]
  // Anagrams are suggested too, because edit distance ranks swapped letters poorly in short names.
  const swapped = known.filter((each) => sortLetters(each) === sortLetters(name))
  const similar = new Set([...swapped, findSimilarName(name.toLowerCase(), known) ?? []].flat())
  const suggestion = similar.size === 0 ? '' : ` did you mean ${[...similar].join(' or ')}?`
  return `no machine "${name}";${suggestion} orrery draw --list shows them`
}

const sortLetters = (text: string): string => [...text.toLowerCase()].sort().join('')
