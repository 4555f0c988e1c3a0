/**
 * Warns of an assertion that trusts a stale status. After `faults.stop('replicaset-controller')`, for example,
 * `assert(deployment('web').available)` passes although the pods of web are gone.
 *
 * A test may rightly assert that a stopped controller changes nothing, so a status counts only if the pods contradict it.
 */

import { formatObjectId } from '#api/assumptions/assumption'
import { findResourceByAlias } from '#api/schema/schema'
import type { ApiObject, Pod } from '#protocol/objects'
import { type ObjectRead, POD_LIST_FIELDS } from '#runtime/cluster-state/queries/reads'
import { isReady } from '#runtime/cluster-state/queries/views'
import { findStoppedController } from '../evaluation/stopped-controllers.ts'
import type { RunContext } from '../run-context.ts'

interface StaleRead {
  readonly atMs: number
  readonly finding: string
  /** The number of assertions before the read. */
  readonly assertionCount: number
}

const KINDS = ['Deployment', 'ReplicaSet', 'StatefulSet', 'DaemonSet']

const HEALTH_FIELDS = ['available', 'rolledOut', 'readyReplicas', 'availableReplicas']

export class AssertedStatuses {
  private readonly run: RunContext
  private readonly countAssertions: () => number
  private readonly readAgain: (read: ObjectRead) => unknown
  private staleRead: StaleRead | undefined
  /** A script that reads the pods beside the status sees the difference, and may be testing just that. */
  private podsReadAtMs: number | undefined

  constructor(run: RunContext, countAssertions: () => number, readAgain: (read: ObjectRead) => unknown) {
    this.run = run
    this.countAssertions = countAssertions
    this.readAgain = readAgain
  }

  onQuery(read: ObjectRead): void {
    const { now } = this.run.cluster.clock
    if (read.resource === 'pods' || POD_LIST_FIELDS.includes(read.field)) {
      this.podsReadAtMs = now
      if (this.staleRead?.atMs === now) this.staleRead = undefined
    }
    if (this.staleRead !== undefined || this.podsReadAtMs === now) return
    const finding = this.describeStaleness(read)
    if (finding !== undefined) this.staleRead = { atMs: now, finding, assertionCount: this.countAssertions() }
  }

  /** Warns if an assertion has followed the read of a stale status. */
  finish(): void {
    const { staleRead } = this
    if (staleRead === undefined || staleRead.assertionCount === this.countAssertions()) return
    this.run.warn({
      id: 'stale-status',
      kind: 'coverage',
      property: 'asserted status',
      message: `An assertion read a status that nothing was updating: ${staleRead.finding}.`,
      why: 'An object keeps its last status meanwhile, so a workload can look healthy although it is down.',
      fix: "start the controller before the assertion, or check the workload's pods in place of its status.",
    })
  }

  private describeStaleness(read: ObjectRead): string | undefined {
    const claimsHealth = HEALTH_FIELDS.includes(read.field) && Boolean(read.value)
    if (!claimsHealth) return undefined
    const kind = findResourceByAlias(this.run.cluster.reader.profile, read.resource)?.kind
    if (kind === undefined || !KINDS.includes(kind)) return undefined
    const problem = findStoppedController(this.run.cluster, () => new Set([kind]))
    if (problem === undefined) return undefined
    const readField = (field: string): unknown => this.readAgain({ ...read, field })
    const claimed = readField('readyReplicas') as number
    const ready = (readField('activePods') as Pod[]).filter(isReady).length
    const object = readField('object') as ApiObject | undefined
    if (object === undefined || ready >= claimed) return undefined
    return `${problem}. ${formatObjectId(kind, object.metadata)} has ${ready} ready pods, but its status counts ${claimed}`
  }
}
