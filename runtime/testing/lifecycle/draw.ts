/** The lifecycle as a view of a recorded run. */

import * as v from 'valibot'
import { checkArguments } from '#actor-model/options/arguments'
import { optionsObjectSchema, stringSchema } from '#actor-model/options/schema'
import { type DrawStatechartOptions, drawStatechart } from '#runtime/diagrams/statechart/draw'
import { checkDiagramOptions, type Drawing, type PageOptions } from '#runtime/diagrams/steps'
import type { RunFilter } from '#runtime/inspection/changes/run-filter'
import type { StateFunction } from '#runtime/inspection/lifecycle/states'
import { type RunSource, toTrace } from '#runtime/inspection/recording/diagram-source'

/** The options of `drawLifecycle`. */
export interface DrawLifecycleOptions<Slide = boolean | undefined>
  extends RunFilter,
    PageOptions<Slide>,
    Pick<DrawStatechartOptions, 'format'> {
  /** Returns the name of an object's state. Default: as for `observeLifecycle`. */
  readonly state?: StateFunction | undefined
}

/**
 * Draws the states that the objects of a resource went through. With the option `actors`, it draws only the changes
 * that those components made.
 *
 * @param resource Any name that kubectl accepts, such as `pods` or `pvc`.
 * @throws {DiagramOptionsError} When an option does not apply, or no such object changed its state.
 */
export async function drawLifecycle<Slide extends boolean | undefined = undefined>(
  source: RunSource,
  resource: string,
  options: DrawLifecycleOptions<Slide> = {},
): Promise<Drawing<Slide>> {
  checkArguments('drawLifecycle(cluster, resource, options)', arguments, [
    v.unknown(),
    stringSchema,
    optionsObjectSchema,
  ])
  checkDiagramOptions('run', 'lifecycle', options)
  const trace = toTrace(source, 'drawLifecycle')
  const { object, namespace, actors, since, until, state, ...page } = options
  // That module imports the simulator, which `kube-orrery/diagrams` must not load.
  const { loadTracedLifecycle } = await import('./load.ts')
  // Other diagrams share the objects of the trace, and the user's function might change them, for example by sorting.
  const getState: StateFunction | undefined = state && ((version) => state(structuredClone(version)))
  const lifecycle = loadTracedLifecycle(trace, resource, { object, namespace, actors, since, until }, getState)
  return drawStatechart(lifecycle.machine, page)
}
