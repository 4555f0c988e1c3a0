/**
 * Detects a regression: an `eventually` condition that passed, but that a later write made false again. For example,
 * `eventually('web is available', …)` passes, the test lets another hour go by, and web's only pod crashes for good
 * meanwhile. That gives a warning, which names the time and the write.
 *
 * An `eventually` checks itself until the end of its stability window, which is the time for which it must stay true.
 * This monitor takes over from there. It also runs during the look-ahead, in which simulated time goes on after the
 * test function has returned, to find late failures.
 *
 * A condition may assign a variable of the test, so the monitor calls it only after the test function has returned, and
 * does so even if the warning is turned off. Until then, it only notes when objects were written.
 *
 * `RunConditions` creates a monitor for each `eventually`, and discards it at the test's next command or fault, which
 * may rightly undo the condition.
 */

import { formatSimulatedTime } from '#actor-model/options/duration'
import { formatObjectId } from '#api/assumptions/assumption'
import type { MvccKeyChange } from '#machines/control-plane/etcd/mvcc/store'
import { isLiveKeyVersion } from '#machines/control-plane/etcd/mvcc/versions'
import type { ApiObject } from '#protocol/objects'
import type { Cluster } from '#runtime/cluster/cluster'
import type { ClusterPredicate } from '../evaluation/condition.ts'
import { ConditionObserver } from '../evaluation/observer.ts'
import type { RunContext } from '../run-context.ts'
import type { WarningInput } from '../verdict.ts'
import type { EventuallyCondition } from '../waiting/eventually.ts'

/** The writes between two calls of `update`. */
interface WriteBatch {
  readonly atMs: number
  readonly afterRevision: number
  readonly revision: number
  readonly writes: readonly MvccKeyChange[]
}

export class RegressionMonitor {
  readonly eventually: EventuallyCondition
  private readonly cluster: Cluster
  private readonly observer: ConditionObserver
  /** The writes from the end of the stability window until the test function returns. Undefined afterwards. */
  private uncheckedWrites: WriteBatch[] | undefined = []
  /** etcd's revision at the previous `update`. */
  private revision: number
  /** Describes the writes after which the condition turned false. Undefined while the condition holds. */
  private cause: string | undefined
  /** The first `cause` in the look-ahead. It is kept because a crash-looping pod may end up looking healthy. */
  private lateCause: string | undefined

  constructor(run: RunContext, eventually: EventuallyCondition, predicate: ClusterPredicate) {
    this.cluster = run.cluster
    this.eventually = eventually
    this.observer = new ConditionObserver(run, { name: eventually.condition.name, predicate })
    this.revision = run.cluster.revision
  }

  /**
   * Call this when the test function has returned. If the condition is false, this finds the cause by evaluating the
   * condition on the earlier revisions.
   */
  start(): void {
    const { cluster, observer, uncheckedWrites: batches = [] } = this
    this.uncheckedWrites = undefined
    const [first] = batches
    if (first === undefined || observer.observe() !== false) return
    let lastTrueRevision: number | undefined
    cluster.reader.readEachRevisionAfter(first.afterRevision - 1, () => {
      if (observer.observe() === true) lastTrueRevision = cluster.reader.readRevision
    })
    // No revision makes the condition true if it depends on more than objects, or if etcd has been compacted.
    const batch = batches.find(({ revision }) => revision > (lastTrueRevision ?? Infinity))
    this.cause = batch === undefined ? 'since before the test function returned' : describeBatch(batch)
  }

  /**
   * Evaluates the condition again if objects have been written, and keeps the writes that made it false as `cause`.
   *
   * @param isWindowComplete Whether the stability window has ended. Before that, `EventuallyCondition` evaluates the
   * condition.
   */
  update(isWindowComplete: boolean, isLookingAhead: boolean): void {
    const { cluster, eventually, revision } = this
    this.revision = cluster.revision
    // The observer distrusts Leases for a while after the clock has skipped idle time. It must learn of a skip at once,
    // even if nothing is evaluated now, or it would later take an old skip for a recent one.
    this.observer.noteSkippedTime()
    if (!isWindowComplete || !this.isWatching || !eventually.condition.readsObjects) return
    // This list leaves out Leases and Events, which are written all the time.
    const writes = cluster.reader.listChangesAfter(revision)
    if (writes.length === 0) return
    const batch = { atMs: cluster.clock.now, afterRevision: revision, revision: this.revision, writes }
    if (this.uncheckedWrites !== undefined) return void this.uncheckedWrites.push(batch)
    // The result is undefined if it cannot be known, as when the condition lacks data. That counts as no regression.
    if (this.observer.observe() !== false) this.cause = undefined
    else this.cause ??= describeBatch(batch)
    if (isLookingAhead) this.lateCause ??= this.cause
  }

  /** Returns a warning if the condition is false now, or was false during the look-ahead. */
  findRegression(): WarningInput | undefined {
    if (!this.isWatching) return undefined
    const { eventually, cause = 'and no write to an object explains why' } = this
    const describe = (remark: string): WarningInput =>
      eventually.condition.createWarning('regression', {
        finding: `passed, but ${remark}`,
        why: 'The test gave no further command or fault, so the cluster left the expected state by itself. eventually() had finished checking by then.',
        fix: 'find out what made the condition false. To make this fail the test, add always(…) with the same condition after the eventually() call.',
      })
    if (this.observer.observe() === false) return describe(`is false at the end of the run, ${cause}`)
    if (this.lateCause === undefined) return undefined
    return describe(`was false for a while after your test had ended, ${this.lateCause}`)
  }

  /** A condition that advances time, as by calling `request`, is not watched: a warning must not change the run. */
  private get isWatching(): boolean {
    return !this.eventually.advancesTime
  }
}

const describeBatch = ({ atMs, writes }: WriteBatch): string =>
  `since ${formatSimulatedTime(atMs)}, when ${writes.map(describeWrite).join(', ')}`

/** Describes a change in etcd, as in `Pod/default/web-0 was deleted`. */
function describeWrite({ kv, prev }: MvccKeyChange): string {
  const isDeleted = !isLiveKeyVersion(kv)
  const object = (isDeleted ? prev : kv)?.value as Partial<ApiObject> | undefined
  const id = object?.kind && object.metadata ? formatObjectId(object.kind, object.metadata) : kv.key
  if (isDeleted) return `${id} was deleted`
  return `${id} was ${prev === undefined ? 'created' : 'updated'}`
}
