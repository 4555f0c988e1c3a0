/**
 * Detects two of the user's actors or controllers that keep answering each other's writes, and ends the run.
 *
 * For example, one actor sets `data.mode` of a ConfigMap to `a` whenever it changes, and another sets it to `b`. The
 * detectors of hot loops miss this, because each writer takes the other's write for news from outside. Such a loop costs
 * more real time than simulated time. A long handshake looks the same until it ends, so the run is inconclusive.
 */

import type { Address } from '#actor-model/contract'
import { formatObjectId } from '#api/assumptions/assumption'
import type { ControllerContext, ControllerDefinition } from '#client/controller/definition'
import { toControllerUser } from '#client/controller/service-account'
import { getWriteEtcdKey } from '#machines/control-plane/kube-apiserver/request/context'
import type { CacheDelta, InformerCacheChanged } from '#protocol/cache'
import { findActorOfUser } from '#protocol/kubectl'
import { isXStateSnapshot } from '#runtime/actor-system/engines/xstate/snapshot'
import type { ActorStepSnapshots, TraceRecord } from '#runtime/actor-system/observation/trace'
import { RunEndedError } from '../errors.ts'
import { classifyActorEvent } from './actor-events.ts'
import { findStoredWrite, getChangeId, listTriggers, RelistFilter, type StoredWrite } from './changes.ts'

/** How often each of two writers may answer another without a pause. A controller's rate limit must not pass for one. */
const REPLY_LIMIT = { count: 250, pauseMs: 1_000 }

/** Follows the writes of one cluster from their writers to the watches of the others. */
export class WriteLoopDetector {
  private readonly actors = new Map<Address, Writer>()
  private readonly controllersByMachine = new Map<
    string,
    { readonly controller: ControllerDefinition; readonly writer: Writer }
  >()
  private readonly controllersByUser = new Map<string, Writer>()
  /** By the ID that `getChangeId` gives to the change. */
  private readonly writersByChange = new Map<string, Writer>()

  constructor(controllers: readonly ControllerDefinition[]) {
    for (const controller of controllers) {
      const { name } = controller
      const writer = new Writer(`the ${name} controller`)
      this.controllersByMachine.set(`${name}-controller`, { controller, writer })
      this.controllersByUser.set(toControllerUser(`${name}-controller`).name, writer)
    }
  }

  readonly observe = (record: TraceRecord, snapshots: ActorStepSnapshots): void => {
    const write = findStoredWrite(record, snapshots)
    if (write !== undefined) return this.observeWrite(write)
    const { after } = snapshots
    if (isXStateSnapshot(after)) return this.observeActorStep(after.identity.root, record, snapshots)
    // A controller's timers excuse nothing, because it sets one after each of the conflicts that such a loop causes.
    const { machine, event } = record
    if (event.type === 'cache.changed' && after !== undefined)
      this.observeControllerChanges(machine, event as InformerCacheChanged, after.context as ControllerContext)
  }

  private observeWrite({ context, changeIds, atMs }: StoredWrite): void {
    const { user, resource } = context.request
    const root = findActorOfUser(user)
    const writer = root === undefined ? this.controllersByUser.get(user.name) : this.getOrCreateActor(root)
    // Each Event has a new name, which would pass for progress.
    if (writer === undefined || resource === 'events' || resource === 'events.events.k8s.io') return
    for (const id of changeIds) this.writersByChange.set(id, writer)
    writer.observeWrite(getWriteEtcdKey(context), atMs)
  }

  private observeActorStep(root: Address, record: TraceRecord, snapshots: ActorStepSnapshots): void {
    const actor = this.getOrCreateActor(root)
    const event = classifyActorEvent(root, record, snapshots)
    if (event.kind === 'changes') this.observeChanges(actor, actor.relists.listNewDeltas(event.changes))
    if (event.kind === 'outside') actor.observeOutsideEvent()
  }

  /** A change that enqueues nothing, for example because of a predicate, gets no reply. */
  private observeControllerChanges(machine: string, event: InformerCacheChanged, context: ControllerContext): void {
    const known = this.controllersByMachine.get(machine)
    if (known === undefined) return
    const triggers = listTriggers(known.controller, event, context)
    this.observeChanges(known.writer, [...new Set(triggers.map(({ delta }) => delta))])
  }

  private observeChanges(watcher: Writer, deltas: readonly CacheDelta[]): void {
    for (const delta of deltas) watcher.observeChange(delta, this.writersByChange.get(getChangeId(delta)))
  }

  private getOrCreateActor(root: Address): Writer {
    return this.actors.getOrInsertComputed(root, () => new Writer(`the actor ${root}`))
  }
}

/** A spawned actor or a controller. A reply is its first write after it has seen a change by another such writer. */
class Writer {
  readonly name: string
  readonly relists = new RelistFilter()
  /** The last change by another writer that has not had a reply. */
  private unanswered: { readonly writer: Writer; readonly delta: CacheDelta } | undefined
  /** The replies since the last pause, less one for each other event that may have been the reason for one. */
  private replyCount = 0
  private lastWriteMs = -Infinity
  /** The etcd keys that have been written since the last pause. */
  private readonly writtenKeys = new Set<string>()

  constructor(name: string) {
    this.name = name
  }

  /** Notes a timer, a message, or a change that none of the user's writers has made. */
  observeOutsideEvent(): void {
    this.replyCount--
  }

  observeChange(delta: CacheDelta, writer: Writer | undefined): void {
    if (writer === undefined) this.observeOutsideEvent()
    else if (writer !== this) this.unanswered = { writer, delta }
  }

  observeWrite(key: string, atMs: number): void {
    if (atMs - this.lastWriteMs >= REPLY_LIMIT.pauseMs) this.writtenKeys.clear()
    this.lastWriteMs = atMs
    // Going on to another object is progress, as when one actor hands a list of objects to another, one at a time. A
    // negative count is kept, because the machine may have queued the outside events.
    if (!this.writtenKeys.has(key)) this.replyCount = Math.min(this.replyCount, 0)
    this.writtenKeys.add(key)
    const { unanswered } = this
    if (unanswered === undefined) return
    this.unanswered = undefined
    this.replyCount++
    // One that only follows a busy writer is in no loop.
    if (Math.min(this.replyCount, unanswered.writer.replyCount) >= REPLY_LIMIT.count)
      throw createLoopError([this, unanswered.writer], unanswered.delta)
  }
}

function createLoopError(writers: readonly Writer[], { current, previous }: CacheDelta): RunEndedError {
  const changed = current ?? previous
  const object = changed === undefined ? null : formatObjectId(changed.kind, changed.metadata)
  const names = writers.map(({ name }) => name).sort()
  const both = names.join(' and ')
  return new RunEndedError('inconclusive', {
    kind: 'coverage',
    property: `${both} stop answering each other`,
    object,
    message: `${both} have each answered another's write with their own ${REPLY_LIMIT.count} times without a pause, last on ${object}, so the run was stopped`,
    details: [
      `If they overwrite each other, let only one of them write each field. If all writes are intended, wait ${REPLY_LIMIT.pauseMs / 1_000}s between batches.`,
    ],
  })
}
