/**
 * Warns of an assertion that trusts a stale status. After `faults.stop('replicaset-controller')`, for example,
 * `assert(deployment('web').available)` passes although the pods of web are gone.
 */

import type { ApiObject } from '#protocol/objects'
import { type ObjectRead, POD_LIST_FIELDS } from '#runtime/cluster-state/queries/reads'
import {
  mayBeMeant,
  type PodSource,
  STALE_STATUS_ADVICE,
  type StaleField,
  StaleFields,
} from '../coverage/stopped-controllers.ts'
import type { RunContext } from '../run-context.ts'
import type { AssertionMark, AssertionMarks } from './assertion-marks.ts'

interface StaleRead {
  readonly atMs: number
  readonly field: StaleField
  readonly mark: AssertionMark
}

/** Reads of one field from one pod after another, as in `pods().every((pod) => pod.ready)`. They count as one read. */
interface PodLoop {
  /** Stands for the field, the time and the number of assertions so far. */
  readonly key: string
  readonly pods: Set<string>
  stale?: StaleField | undefined
}

export class AssertedStatuses {
  private readonly run: RunContext
  private readonly marks: AssertionMarks
  private staleReads: StaleRead[] = []
  /** The pods that the script has read at `atMs`. Beside a status, they show the difference, which it may be testing. */
  private podReads: { readonly atMs: number; readonly sources: PodSource[] } = { atMs: -Infinity, sources: [] }
  private loop: PodLoop | undefined
  private queriesSinceField = 0

  constructor(run: RunContext, marks: AssertionMarks) {
    this.run = run
    this.marks = marks
  }

  onQuery(read: ObjectRead): void {
    const { cluster } = this.run
    if (read.resource === 'pods' || POD_LIST_FIELDS.includes(read.field)) this.notePodRead(read)
    if (read.field === 'object') {
      this.queriesSinceField++
      return
    }
    const stale = StaleFields.find(cluster)?.findInRead(read)
    const loop = this.continueLoop(read)
    loop.stale ??= stale
    if (loop.stale !== undefined) this.noteRead(loop.stale)
  }

  onListedPodStatus(pod: ApiObject, field: string, value: unknown): void {
    const stale = StaleFields.find(this.run.cluster)?.findInView(pod, field, value)
    if (stale !== undefined) this.noteRead(stale)
  }

  /** Returns an equal object, which notices the read of a stale field. */
  watchObject(object: ApiObject): ApiObject {
    const read = (stale: StaleField, stored: unknown): unknown => {
      this.noteRead(stale)
      return stored
    }
    return StaleFields.find(this.run.cluster)?.intercept(object, read, { addsMissingFields: false }) ?? object
  }

  /** Warns if an assertion has followed the read of a stale status. After a further read, it may be about that one. */
  finish(): void {
    const { staleReads, marks } = this
    const { cluster } = this.run
    const asserted = staleReads.find(({ mark, field }) => marks.isAssertedNext(mark) && !mayBeMeant(field, cluster))
    const staleRead = asserted ?? staleReads.find(({ mark }) => marks.isAssertedLater(mark))
    if (staleRead === undefined) return
    this.run.warn({
      id: 'stale-status',
      kind: 'coverage',
      property: 'asserted status',
      message: `An assertion read a status that nothing was updating: ${staleRead.field.problem}.`,
      ...STALE_STATUS_ADVICE,
      isVoid: asserted !== undefined,
    })
  }

  /** Returns the loop that `read` continues, or else a new one. */
  private continueLoop({ resource, namespace, name, field }: ObjectRead): PodLoop {
    const key = `${resource}/${field}/${this.run.cluster.clock.now}/${this.marks.count}`
    const pod = `${namespace}/${name}`
    // A view queries its object once for each field. A second query is the script's own, as in `pod('web').ready`.
    const isListedPod = resource === 'pods' && this.queriesSinceField === 1
    if (!isListedPod || this.loop?.key !== key || this.loop.pods.has(pod)) this.loop = { key, pods: new Set() }
    this.loop.pods.add(pod)
    this.queriesSinceField = 0
    return this.loop
  }

  private notePodRead({ resource, namespace, name }: PodSource): void {
    const source = { resource, namespace, name }
    const atMs = this.run.cluster.clock.now
    if (this.podReads.atMs !== atMs) this.podReads = { atMs, sources: [] }
    this.podReads.sources.push(source)
    this.staleReads = this.staleReads.filter((read) => read.atMs !== atMs || !read.field.isShownBy(source))
  }

  private noteRead(field: StaleField): void {
    const atMs = this.run.cluster.clock.now
    const isShown = this.podReads.atMs === atMs && this.podReads.sources.some(field.isShownBy)
    if (!isShown) this.staleReads.push({ atMs, field, mark: this.marks.mark() })
  }
}
