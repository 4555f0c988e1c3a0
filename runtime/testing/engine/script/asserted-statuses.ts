/**
 * Warns of an assertion that trusts a stale status. After `faults.stop('replicaset-controller')`, for example,
 * `assert(deployment('web').available)` passes although the pods of web are gone.
 */

import type { ApiObject } from '#protocol/objects'
import { type ObjectRead, POD_LIST_FIELDS } from '#runtime/cluster-state/queries/reads'
import { type StaleField, StaleFields } from '../evaluation/stopped-controllers.ts'
import type { RunContext } from '../run-context.ts'

interface StaleRead {
  readonly atMs: number
  readonly problem: string
  /** The number of assertions before the read. */
  readonly assertionCount: number
}

export class AssertedStatuses {
  private readonly run: RunContext
  private readonly countAssertions: () => number
  private staleRead: StaleRead | undefined
  /** A script that reads the pods beside the status sees the difference, and may be testing just that. */
  private podsReadAtMs: number | undefined

  constructor(run: RunContext, countAssertions: () => number) {
    this.run = run
    this.countAssertions = countAssertions
  }

  onQuery(read: ObjectRead): void {
    const { cluster } = this.run
    if (read.resource === 'pods' || POD_LIST_FIELDS.includes(read.field)) {
      this.podsReadAtMs = cluster.clock.now
      if (this.staleRead?.atMs === cluster.clock.now) this.staleRead = undefined
    }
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
      message: `An assertion read a status that nothing was updating: ${staleRead.problem}.`,
      why: 'An object keeps its last status meanwhile, so a workload can look healthy although it is down.',
      fix: "start the controller before the assertion. If you mean to test that the status is frozen, also assert on the pods, as in deployment('web').pods.length.",
    })
  }

  private noteRead({ problem }: StaleField): void {
    const atMs = this.run.cluster.clock.now
    if (this.podsReadAtMs !== atMs) this.staleRead ??= { atMs, problem, assertionCount: this.countAssertions() }
  }
}
