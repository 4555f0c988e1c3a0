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

export class AssertedStatuses {
  private readonly run: RunContext
  private readonly marks: AssertionMarks
  private staleReads: StaleRead[] = []
  /** The pods that the script has read at `atMs`. Beside a status, they show the difference, which it may be testing. */
  private podReads: { readonly atMs: number; readonly sources: PodSource[] } = { atMs: -Infinity, sources: [] }

  constructor(run: RunContext, marks: AssertionMarks) {
    this.run = run
    this.marks = marks
  }

  onQuery(read: ObjectRead): void {
    const { cluster } = this.run
    if (read.resource === 'pods' || POD_LIST_FIELDS.includes(read.field)) this.notePodRead(read)
    const stale = read.field === 'object' ? undefined : StaleFields.find(cluster)?.findInRead(read)
    if (stale !== undefined) this.noteRead(stale)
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
    return StaleFields.find(this.run.cluster)?.intercept(object, read) ?? object
  }

  /** Warns if an assertion has followed the read of a stale status. */
  finish(): void {
    const { staleReads, marks } = this
    const { cluster } = this.run
    const asserted = staleReads.find(({ mark, field }) => marks.isAssertedAtOnce(mark) && !mayBeMeant(field, cluster))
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
