/** Tells a cluster's clock what has changed, from which the clock decides when to observe and when to skip idle time. */

import type { ActorSystem } from '#runtime/actor-system/actor-system'
import { countExternalChanges } from '#runtime/cluster-state/external-systems/state'
import type { ResolvedClusterOptions } from '#runtime/cluster-state/options/options'
import type { ObjectReader } from '#runtime/cluster-state/queries/object-reader'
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
