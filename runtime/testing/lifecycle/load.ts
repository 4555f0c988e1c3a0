/** Builds the lifecycle of a kind from a history: a recorded run, or versions from another source such as a watch log. */

import { findSimilarName } from '#actor-model/base/nearest'
import { DiagramOptionsError } from '#runtime/diagrams/errors'
import type { RunFilter } from '#runtime/inspection/changes/run-filter'
import { type ObjectVersion, StateTracker } from '#runtime/inspection/lifecycle/history'
import { ABSENT, NO_STATUS, type StateFunction } from '#runtime/inspection/lifecycle/states'
import { listTracedVersions } from '#runtime/inspection/lifecycle/trace'
import { findResourceNames } from '#runtime/inspection/trace/objects'
import type { ClusterTrace } from '#runtime/inspection/trace/trace'
import { ObservedLifecycle } from './observe.ts'

/** Takes one version at a time, because a watch log may be too large to hold in memory. */
export class LifecycleBuilder {
  private readonly resource: string
  private readonly tracker: StateTracker
  private lifecycle: ObservedLifecycle | undefined

  constructor(resource: string, state: StateFunction | undefined) {
    this.resource = resource
    this.tracker = new StateTracker(state)
  }

  add(version: ObjectVersion): void {
    this.lifecycle ??= new ObservedLifecycle(version.object.kind)
    for (const change of this.tracker.add(version)) this.lifecycle.add(change)
  }

  /**
   * @param filter The filter that has selected the versions, if any.
   * @throws {DiagramOptionsError} When no object changed its state.
   */
  finish(filter: RunFilter = {}): ObservedLifecycle {
    const { resource, lifecycle } = this
    const isFiltered = (filter.object ?? filter.actors ?? filter.since ?? filter.until) !== undefined
    if (isFiltered && !lifecycle?.transitions.length)
      throw new DiagramOptionsError(`the filter matches no change in the state of ${resource}`)
    if (lifecycle === undefined)
      throw new DiagramOptionsError(`the history has no ${resource}, so there is nothing to draw`)
    if (lifecycle.transitions.some(({ from, to }) => from !== ABSENT || to !== NO_STATUS)) return lifecycle
    const states = Object.keys(lifecycle.config.states).filter((name) => name !== ABSENT)
    let message = `the ${resource} never changed their state (${states.join(', ')})`
    if (states.includes(NO_STATUS))
      message += '. If neither a phase nor conditions show the state, use --state, or the option `state` in code'
    throw new DiagramOptionsError(message)
  }
}

/** @throws {DiagramOptionsError} When the run has no such resource, or none of its objects changed its state. */
export function loadTracedLifecycle(
  trace: ClusterTrace,
  resource: string,
  filter: RunFilter,
  state: StateFunction | undefined,
): ObservedLifecycle {
  const builder = new LifecycleBuilder(resource, state)
  for (const version of listTracedVersions(trace, resolveResource(trace, resource), filter)) builder.add(version)
  return builder.finish(filter)
}

function resolveResource(trace: ClusterTrace, alias: string): string {
  const names = findResourceNames(trace, alias)
  // As in kubectl, a built-in resource takes precedence over a custom one of the same name.
  const name = names.find((each) => !trace.resources.get(each)?.custom) ?? names[0]
  if (name !== undefined) return name
  const plurals = [...trace.resources.values()].map(({ plural }) => plural)
  const similar = findSimilarName(alias, plurals)
  const advice = similar === undefined ? '' : `; did you mean ${similar}?`
  throw new DiagramOptionsError(`the run has no objects of the kind "${alias}"${advice}`)
}
