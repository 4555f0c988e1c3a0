/**
 * The options `object`, `actors`, `since` and `until`, which select the part of a recorded run that a picture shows.
 * They mean the same in every kind of picture, such as a sequence diagram or a timeline. Start with `applyRunFilter`.
 */

import { type Duration, toMilliseconds } from '#actor-model/options/duration'
import { findComponentOfMachine } from '#machines/components'
import { adviseOnComponentName, getRole, isControllerRole } from '#runtime/cluster-state/names/component-name'
import type { ObjectReference } from '#runtime/cluster-state/names/object-name'
import { DiagramOptionsError } from '#runtime/diagrams/errors'
import { resolveNameInTrace } from '../trace/component-actor.ts'
import { resolveObjectKey, toTraceReference } from '../trace/object-reference.ts'
import { listRelatedRevisions } from '../trace/objects.ts'
import type { ClusterTrace, TracedActor } from '../trace/trace.ts'
import { listChanges } from './changes.ts'

/** Selects the part of a simulation that a diagram shows. */
export interface RunFilter {
  /**
   * Shows only what concerns one object, such as `'deployment/web'` or `'node-1'`. That includes the objects that it
   * owns, their claims and volumes, and the causes of their changes.
   */
  readonly object?: ObjectReference | undefined
  /**
   * The namespace of `object`. If only one namespace has such an object, that is the default. Otherwise the default is
   * the cluster's default namespace.
   */
  readonly namespace?: string | undefined
  /**
   * Shows only what these components did or received. Give names such as `scheduler`, or instances such as `etcd/cp-1`.
   */
  readonly actors?: readonly string[] | undefined
  /** The simulated time since power-on at which the picture begins, such as `'90s'` or a value of `cluster.now`. */
  readonly since?: Duration | undefined
  /** The simulated time since power-on at which the picture ends. Default: the end of the trace. */
  readonly until?: Duration | undefined
}

/** Returns the name of the filter's object as text, if it has one. */
export function formatFilterObject({ object, namespace }: RunFilter): string | undefined {
  return object === undefined ? undefined : toTraceReference('the option object', object, namespace)
}

/** @throws {UsageError} When the filter's object matches no object of the trace, or several. */
export function findFilterKey(trace: ClusterTrace, filter: RunFilter): string | undefined {
  const reference = formatFilterObject(filter)
  return reference === undefined ? undefined : resolveObjectKey(trace, reference)
}

export const getSinceMs = ({ since = 0 }: RunFilter): number => toMilliseconds(since)
export const getUntilMs = ({ until = Infinity }: RunFilter): number => toMilliseconds(until)

export const isInRange = (atMs: number, filter: RunFilter): boolean =>
  getSinceMs(filter) <= atMs && atMs <= getUntilMs(filter)

/** The name of a component stands for all its replicas. */
export const matchesActor = (lane: string, actor: string): boolean => lane === actor || lane.startsWith(`${actor}/`)

/** Resolves the names of components, and adds those that run in them, such as the controllers of `controller-manager`. */
export function expandActors(trace: ClusterTrace, names: RunFilter['actors']): RunFilter['actors'] {
  if (names === undefined) return undefined
  if (!Array.isArray(names) || names.some((name) => typeof name !== 'string'))
    throw new DiagramOptionsError("the option actors must be a list of components, such as ['scheduler', 'etcd/cp-1']")
  const actors = trace.isCluster ? names.map((name) => resolveLane(trace, name)) : names
  const listComponents = (actor: string) =>
    trace.actors
      .filter(({ process, component }) => matchesActor(process, actor) && !matchesActor(process, component))
      .map(({ component, host }) => (actor.includes('/') ? `${component}/${host}` : component))
  return [...new Set([...actors, ...actors.flatMap(listComponents)])]
}

/** @throws {DiagramOptionsError} For a controller that has no lane, because its process is drawn as a whole. */
function resolveLane(trace: ClusterTrace, name: string): string {
  const resolved = resolveNameInTrace(trace, name)
  const role = getRole(resolved)
  const program = findComponentOfMachine(role)?.name
  const isHiddenController = isControllerRole(role) && program !== undefined && program !== 'kube-controller-manager'
  if (isHiddenController && !trace.actors.some(({ component }) => component === role))
    throw new DiagramOptionsError(
      `diagrams show ${role} as a part of ${program}, and not separately; name ${program} instead`,
    )
  return resolved
}

/** @throws {DiagramOptionsError} When one of `actors` is neither an actor of the trace nor one of `otherLanes`. */
export function assertKnownActors(trace: ClusterTrace, actors: readonly string[], otherLanes: readonly string[]): void {
  const replicas = trace.actors.map(({ component, host }) => (trace.isCluster ? `${component}/${host}` : component))
  const lanes = [...otherLanes, ...replicas]
  const unknown = actors.find((actor) => !lanes.some((lane) => matchesActor(lane, actor)))
  if (unknown === undefined) return
  // The diagrams' errors put no quotes around a suggestion.
  const advice = adviseOnComponentName(unknown, lanes).replaceAll('"', '')
  throw new DiagramOptionsError(`the run has no actor "${unknown}"; ${advice}`)
}

/** Returns the writes to an object and its related objects, and the steps that led to each since the write before. */
export function collectCauses(trace: ClusterTrace, key: string): Set<number> {
  const writes = new Set([...trace.objects.values()].flat().map(({ cause }) => cause))
  const steps = new Set<number>()
  for (const { cause: write } of listRelatedRevisions(trace, key)) {
    for (const id of trace.walkCauses(write)) {
      // An earlier write either has its own chain, or belongs to an unrelated object.
      if (steps.has(id) || (id !== write && writes.has(id))) break
      steps.add(id)
    }
  }
  return steps
}

/**
 * Applies a filter to a trace, and returns the tests by which a view selects what it shows.
 *
 * @throws {UsageError} When `object` matches no object of the trace, or several.
 * @throws {DiagramOptionsError} When one of `actors` is unknown.
 */
export function applyRunFilter(trace: ClusterTrace, filter: RunFilter) {
  const actors = expandActors(trace, filter.actors)
  const key = findFilterKey(trace, filter)
  const keys = key === undefined ? undefined : new Set(listRelatedRevisions(trace, key).map((each) => each.key))
  const causes = key === undefined ? undefined : collectCauses(trace, key)
  const changes = actors === undefined ? [] : listChanges(trace)
  const writers = changes.map(({ component }) => component)
  if (actors !== undefined) assertKnownActors(trace, actors, writers)
  const hasActor = ({ component, host }: Partial<TracedActor> = {}): boolean =>
    actors?.some((actor) => matchesActor(`${component}/${host}`, actor)) ?? true
  const changedKeys = new Set(changes.filter(hasActor).map((change) => change.key))
  return {
    key,
    hasActor,
    /** Whether an object is selected and, if actors are, whether one of them changed it. */
    hasObject: (candidate = ''): boolean =>
      (keys?.has(candidate) ?? true) && (actors === undefined || changedKeys.has(candidate)),
    /** Whether a step is in the range, leads to a change of the object, and has an actor at one of its ends. */
    hasStep(id: number): boolean {
      const { atMs = 0, actor = -1, sender = -1 } = trace.steps[id] ?? {}
      const involvesActor = hasActor(trace.actors[actor]) || hasActor(trace.actors[sender])
      return isInRange(atMs, filter) && (causes?.has(id) ?? true) && involvesActor
    },
  }
}
