/**
 * Detects a spawned actor that keeps creating objects, and ends the run before the objects fill the memory.
 *
 * For example, a machine watches ConfigMaps, and answers each new one by creating another with a generated name. No
 * object is written twice, so this is no hot loop. The actor might have stopped by itself, so the run is inconclusive.
 */

import type { Address } from '#actor-model/contract'
import { getTargetObjectName } from '#machines/control-plane/kube-apiserver/request/context'
import { RunEndedError } from '../errors.ts'
import type { StoredWrite } from './changes.ts'

/** How many objects an actor may create without a pause. Each watched object that it has not created allows more. */
const CREATION_LIMIT = { count: 1_000, perWatchedObject: 5, pauseMs: 100 }

export class EndlessCreationDetector {
  private readonly root: Address
  /** How many objects the actor has created since its last pause. */
  private burstSize = 0
  private limit = 0
  private lastCreatedAtMs = 0

  constructor(root: Address) {
    this.root = root
  }

  /** Counts a write that has created an object, and throws if the actor has reached its limit. */
  observeCreation({ context, atMs }: StoredWrite, watchedObjectCount: number): void {
    if (atMs - this.lastCreatedAtMs >= CREATION_LIMIT.pauseMs) this.burstSize = 0
    this.lastCreatedAtMs = atMs
    this.burstSize++
    // The limit stops rising, because watched objects may stem from the actor's own, as the pods of its Jobs do.
    if (this.burstSize <= CREATION_LIMIT.count)
      this.limit = CREATION_LIMIT.count + CREATION_LIMIT.perWatchedObject * watchedObjectCount
    if (this.burstSize < this.limit) return
    throw new RunEndedError('inconclusive', {
      kind: 'coverage',
      property: `the actor ${this.root} stops creating objects`,
      message: `the actor ${this.root} has created ${this.burstSize} objects without a pause, the last being ${context.request.resource} "${getTargetObjectName(context)}", so the run was stopped`,
      details: [
        `If each new object triggers the next, give it a fixed name. If all are intended, wait ${CREATION_LIMIT.pauseMs}ms between batches.`,
      ],
    })
  }
}
