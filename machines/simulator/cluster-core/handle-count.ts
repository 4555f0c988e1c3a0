/**
 * Counts the results that a script must keep in a variable to use them later, such as traffic that it will stop.
 * A fork does not copy that variable, so a model cannot share such a step between its paths.
 */
import type { ActorSystem } from '#runtime/actor-system'

const counts = new WeakMap<ActorSystem, number>()

/** A fork begins at 0. */
export const countHandles = (system: ActorSystem): number => counts.get(system) ?? 0

export function noteNewHandle(system: ActorSystem): void {
  counts.set(system, countHandles(system) + 1)
}
