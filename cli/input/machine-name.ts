/** Looks up a built-in state machine by its ID, its export name, a resource or a component. */
import type { AnyStateMachine } from 'xstate'
import { type ApiProfile, findResourceByAlias, type ResourceInfo } from '#api/schema/schema'
import { findNearestName } from '#base/collections/nearest'
import { COMPONENTS, findComponent } from '#inspection/components'
import { findLifecycleMachine, lifecycleMachines } from '#inspection/lifecycle/machines'
import { builtInMachines, machineCatalog } from '#machines/catalogue'
import { InvalidInputError } from '../errors.ts'
import { GENERIC_MACHINES, listInstances } from '../output/machine-groups.ts'
import { getConfiguredProfile } from './config.ts'

const MACHINES = [...builtInMachines, ...lifecycleMachines]
const GENERIC_INSTANCES = GENERIC_MACHINES.flatMap((generic) => listInstances(generic)).map(({ machine }) => machine)
const MAX_LISTED_IDS = 8

/**
 * Returns the machine that fits best, and the ids of the others that fit.
 *
 * @param name Such as `pod-worker`, `statefulSetMachine`, `hpa` or `kube-scheduler`, in any case.
 * @throws {InvalidInputError} When no machine fits, or several fit and none of them is the main one.
 */
export function findBuiltInMachine(
  name: string,
  prefersLifecycle: boolean,
  profile: ApiProfile = getConfiguredProfile(),
): { readonly machine: AnyStateMachine; readonly related: readonly string[] } {
  const resource = findResourceByAlias(profile, name)
  const lifecycle = resource && findLifecycleMachine(resource.kind)
  const main = [
    prefersLifecycle ? lifecycle : undefined,
    findById(name) ?? MACHINES.find(({ id }) => id === findComponent(name)?.process),
    ...(resource === undefined ? [findById(`${name}-controller`)] : listMachinesForResource(resource)),
  ].filter((machine) => machine !== undefined)
  const similar = resource === undefined ? MACHINES.filter(({ id }) => id.includes(name.toLowerCase())) : []
  const fitting = [...new Set([...main, ...listMachinesInGroup(name), ...similar])]
  const [machine, ...related] = fitting
  if (machine === undefined) throw new InvalidInputError(describeUnknownName(name, resource, profile))
  if (main.length === 0 && related.length > 0)
    throw new InvalidInputError(`several machines fit "${name}"; choose one of ${listIds(fitting).join(', ')}`)
  return { machine, related: listIds(related) }
}

/** Removes what differs between an id, an export and a component: case, hyphens, `kube-` and `Machine`. */
const normalize = (name: string): string => name.toLowerCase().replaceAll(/^kube-|[-_ ]|(?<=.)machine$/g, '')

const findById = (name: string): AnyStateMachine | undefined =>
  MACHINES.find(({ id }) => [normalize(id), id.replaceAll('-', '')].includes(normalize(name)))

/** Lists the machines of a component, or the instances of a generic machine. */
const listMachinesInGroup = (name: string): AnyStateMachine[] =>
  [
    ...machineCatalog.filter(({ component }) => normalize(component) === normalize(name)),
    ...GENERIC_MACHINES.filter(({ id }) => id === name).flatMap((generic) => listInstances(generic)),
  ].map(({ machine }) => machine)

/**
 * Lists the machines for a kind, best match first: the one named after it, its lifecycle, and then any that reconcile
 * it or mention it in their ID. Instances of generic machines come last.
 */
function listMachinesForResource({ name, kind }: ResourceInfo): (AnyStateMachine | undefined)[] {
  const reconcilers = machineCatalog.filter(({ resource }) => resource === name).map(({ machine }) => machine)
  const sameName = MACHINES.filter(({ id }) => containsHyphenated(id, kind.toLowerCase()))
  const onlyMentionsKind = (machine: AnyStateMachine): boolean =>
    !reconcilers.includes(machine) && !normalize(machine.id).startsWith(kind.toLowerCase())
  const rank = (machine: AnyStateMachine): number =>
    2 * Number(GENERIC_INSTANCES.includes(machine)) + Number(onlyMentionsKind(machine))
  const others = [...reconcilers, ...sameName].sort((a, b) => rank(a) - rank(b))
  return [findById(kind), findLifecycleMachine(kind), ...others]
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
    ...MACHINES.map(({ id }) => id),
    ...kinds.flatMap(({ singular, shortNames }) => [singular, ...shortNames]),
    ...machineCatalog.map(({ component }) => component),
    ...COMPONENTS.flatMap((component) => [component.name, ...component.aliases]),
  ]
  // Anagrams are suggested too, because edit distance ranks swapped letters poorly in short names.
  const swapped = known.filter((each) => sortLetters(each) === sortLetters(name))
  const nearest = new Set([...swapped, findNearestName(name.toLowerCase(), known)])
  return `no machine "${name}"; did you mean ${[...nearest].join(' or ')}? orrery draw --list shows them`
}

const sortLetters = (text: string): string => [...text.toLowerCase()].sort().join('')
