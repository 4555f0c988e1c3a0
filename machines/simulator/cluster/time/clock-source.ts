/** Tells a cluster's clock what has changed, from which the clock decides when to observe and when to skip idle time. */
import { countExternalChanges } from '#cluster-core/external-systems/state'
import type { ResolvedClusterOptions } from '#cluster-core/options/options'
import type { ObjectReader } from '#cluster-core/queries/object-reader'
import type { ActorSystem } from '#runtime/actor-system/actor-system'
import type { ClockSource } from './clock.ts'
import { hasChangedSince, needsEveryTick } from './idle-time.ts'

export function createClockSource(
  system: ActorSystem,
  options: ResolvedClusterOptions,
  reader: ObjectReader,
): ClockSource {
  return {
    readRevision: () => reader.revision,
    countExternalChanges: () => countExternalChanges(system, options),
    isBusySince(revision) {
      const { store } = reader
      return store === undefined || hasChangedSince(store, revision) || needsEveryTick(system, options)
    },
  }
}
