/** Tells whether a variable of the test, which a condition may read in place of the cluster, can change while time passes. */

import { listSpawnedActors } from '#runtime/actor-system/handles/spawned'
import type { Cluster } from '#runtime/cluster/cluster'

/** Whether a cluster may call code of the test: a subscriber, a spawned machine, or a function in its options. */
export function hasCallbacks({ system, clock, options }: Cluster): boolean {
  // A real cluster or an operator can change what the test reads by its own means, such as a file.
  if (clock.peer !== undefined) return true
  return system.observers.hasSubscriber || listSpawnedActors(system).length > 0 || containsFunction(options, new Set())
}

function containsFunction(value: unknown, seen: Set<object>): boolean {
  if (typeof value === 'function') return true
  if (typeof value !== 'object' || value === null || seen.has(value)) return false
  seen.add(value)
  return Object.values(value).some((each) => containsFunction(each, seen))
}
