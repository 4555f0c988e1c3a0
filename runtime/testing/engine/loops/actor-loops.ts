/**
 * Passes the steps and writes of each spawned actor to its three detectors: those of hot loops, of endless creation and
 * of endless calls. This file keeps what all three need to know, which is whether a watched change is the actor's own.
 */

import type { Address } from '#actor-model/contract'
import { formatObjectId } from '#api/assumptions/assumption'
import { isCreatingObject } from '#machines/control-plane/kube-apiserver/request/context'
import type { InformerCacheChanged } from '#protocol/cache'
import { findActorOfUser } from '#protocol/kubectl'
import { isXStateSnapshot } from '#runtime/actor-system/engines/xstate/snapshot'
import type { ActorStepSnapshots, TraceRecord, TraceSink } from '#runtime/actor-system/observation/trace'
import { classifyActorEvent } from './actor-events.ts'
import { ActorHotLoopDetector } from './actor-hot-loop.ts'
import { findStoredWrite, getChangeId, RelistFilter, type StoredWrite } from './changes.ts'
import { EndlessCallsDetector } from './endless-calls.ts'
import { EndlessCreationDetector } from './endless-creation.ts'

/** Returns an observer of one cluster's trace, which throws a `RunEndedError` when a spawned actor is in a loop. */
export function createActorLoopSink(): TraceSink {
  const actors = new Map<Address | undefined, ObservedActor>()
  return (record, snapshots) => {
    const write = findStoredWrite(record, snapshots)
    if (write !== undefined) actors.get(findActorOfUser(write.context.request.user))?.observeWrite(write)
    if (!isXStateSnapshot(snapshots.after)) return
    const { root } = snapshots.after.identity
    const actor = actors.getOrInsertComputed(root, () => new ObservedActor(root))
    actor.observeStep(record, snapshots)
  }
}

/** One spawned actor, together with its descendants. */
class ObservedActor {
  private readonly root: Address
  private readonly hotLoop: ActorHotLoopDetector
  private readonly endlessCreation: EndlessCreationDetector
  private readonly endlessCalls = new EndlessCallsDetector()
  private readonly relists = new RelistFilter()
  private readonly ownChangeIds = new Set<string>()
  /** How many objects the actor has seen appear that it has not created. An actor may have work to do for each. */
  private watchedObjectCount = 0

  constructor(root: Address) {
    this.root = root
    this.hotLoop = new ActorHotLoopDetector(root)
    this.endlessCreation = new EndlessCreationDetector(root)
  }

  observeWrite(write: StoredWrite): void {
    for (const id of write.changeIds) this.ownChangeIds.add(id)
    if (isCreatingObject(write.context)) this.endlessCreation.observeCreation(write, this.watchedObjectCount)
    this.hotLoop.observeWrite(write)
  }

  observeStep(record: TraceRecord, snapshots: ActorStepSnapshots): void {
    const event = classifyActorEvent(this.root, record, snapshots)
    if (event.kind === 'changes') return this.observeChanges(record.to, event.changes)
    this.endlessCalls.observeStep(record, this.watchedObjectCount)
    if (event.kind === 'start') this.hotLoop.observeChildStart()
    if (event.kind === 'response') this.hotLoop.endOutsideEvent()
    if (event.kind === 'outside') this.observeOutsideEvent(record.to)
  }

  private observeChanges(watch: Address, changes: InformerCacheChanged): void {
    this.hotLoop.endOutsideEvent()
    for (const delta of this.relists.listNewDeltas(changes)) {
      const object = delta.current ?? delta.previous
      const isOwnChange = this.ownChangeIds.has(getChangeId(delta))
      if (!isOwnChange && delta.previous === undefined) this.watchedObjectCount++
      if (object && isOwnChange) this.hotLoop.observeOwnChange(formatObjectId(object.kind, object.metadata))
      else this.observeOutsideEvent(watch)
    }
  }

  private observeOutsideEvent(receiver: Address): void {
    this.endlessCalls.observeOutsideEvent(receiver)
    this.hotLoop.observeOutsideEvent()
  }
}
