/**
 * Warns of an assertion that trusts a stale status. After `faults.stop('replicaset-controller')`, for example,
 * `assert(deployment('web').available)` passes although the pods of web are gone.
 */

import type { ApiObject } from '#protocol/objects'
import { type ObjectRead, POD_LIST_FIELDS } from '#runtime/cluster-state/queries/reads'
import { type PodSource, type StaleField, StaleFields } from '../coverage/stopped-controllers.ts'
import type { RunContext } from '../run-context.ts'

interface StaleRead {
  readonly atMs: number
  readonly field: StaleField
  /** The number of assertions before the read. */
  readonly assertionCount: number
}

export class AssertedStatuses {
  private readonly run: RunContext
  private readonly countAssertions: () => number
  private staleRead: StaleRead | undefined
  /** The pods that the script has read at `atMs`. Beside a status, they show the difference, which it may be testing. */
  private podReads: { readonly atMs: number; readonly sources: PodSource[] } = { atMs: -Infinity, sources: [] }

  constructor(run: RunContext, countAssertions: () => number) {
    this.run = run
    this.countAssertions = countAssertions
  }

  onQuery(read: ObjectRead): void {
    const { cluster } = this.run
    if (read.resource === 'pods' || POD_LIST_FIELDS.includes(read.field)) this.notePodRead(read)
    const stale = read.field === 'object' ? undefined : StaleFields.find(cluster)?.findInRead(read)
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
    const { staleRead } = this
    if (staleRead === undefined || staleRead.assertionCount === this.countAssertions()) return
    this.run.warn({
      id: 'stale-status',
      kind: 'coverage',
      property: 'asserted status',
      message: `An assertion read a status that nothing was updating: ${staleRead.field.problem}.`,
      why: 'An object keeps its last status meanwhile, so a workload can look healthy although it is down.',
      fix: "start the controller before the assertion. If you mean to test that the status is frozen, also assert on the pods, as in deployment('web').pods.length.",
    })
  }

  private notePodRead({ resource, namespace, name }: PodSource): void {
    const source = { resource, namespace, name }
    const atMs = this.run.cluster.clock.now
    if (this.podReads.atMs !== atMs) this.podReads = { atMs, sources: [] }
    this.podReads.sources.push(source)
    if (this.staleRead?.atMs === atMs && this.staleRead.field.isShownBy(source)) this.staleRead = undefined
  }

  private noteRead(field: StaleField): void {
    const atMs = this.run.cluster.clock.now
    const isShown = this.podReads.atMs === atMs && this.podReads.sources.some(field.isShownBy)
    if (!isShown) this.staleRead ??= { atMs, field, assertionCount: this.countAssertions() }
  }
}
