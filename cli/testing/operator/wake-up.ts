/**
 * A silent operator may be waiting for a `RequeueAfter`, which runs in real time. Restarting the operator makes it
 * reconcile everything at once. If that changes any object, the operator had not finished.
 */

import type { ApiObject } from '#protocol/objects'
import type { Cluster } from '#runtime/cluster/cluster'
import { listScheduledFaults } from '#runtime/faults/schedule'
import { RunEndedError } from '#runtime/testing/engine/errors'
import { compareAsJson, diffClusterStates, getId, parseObject } from '#runtime/testing/search/normalized-state'

export interface StateReader {
  /** Returns the normalized objects of the given kinds. */
  read(cluster: Cluster, kinds: readonly string[]): readonly string[]
  /** Hides what varies between runs without faults. */
  mask(state: readonly string[]): readonly string[]
}

const MAX_RESTARTS = 5

/** Reordering a list is no progress, and a few runs may show a short set in the same order by chance. */
const sortLists = (text: string): string =>
  JSON.stringify(
    JSON.parse(text, (_, value: unknown) => (Array.isArray(value) ? value.toSorted(compareAsJson) : value)),
  )

export class ForcedRestarts {
  /** The changes that the operator made only after being restarted. */
  readonly changes: string[] = []
  /** Each object as it last was while the operator was silent, even if it has been deleted since, by ID. */
  readonly silentState = new Map<string, string>()
  private readonly cluster: Cluster
  private readonly states: StateReader
  private readonly writtenKinds = new Set<string>()
  /** The latest restart, until its changes have been recorded. */
  private pending: { readonly before: Cluster; readonly writtenKinds: Set<string> } | undefined
  /** What each restart has changed, since the scenario's last command or the end of the last fault. */
  private effects: (readonly string[])[] = []
  private endedFaults = 0

  constructor(cluster: Cluster, states: StateReader) {
    this.cluster = cluster
    this.states = states
  }

  get isPending(): boolean {
    return this.pending !== undefined
  }

  /** @param written The object in the response to an update or a patch. */
  noteWrite({ name: resource, kind }: { readonly name: string; readonly kind: string }, written?: ApiObject): void {
    this.writtenKinds.add(kind)
    const { name = '', namespace, resourceVersion } = written?.metadata ?? {}
    const before = written && this.pending?.before.reader.find(resource, name, namespace)
    // After a write without an effect, any change is the work of another controller, such as an autoscaler.
    if (before === undefined || before.metadata.resourceVersion !== resourceVersion)
      this.pending?.writtenKinds.add(kind)
  }

  noteSilence(): void {
    for (const text of this.states.read(this.cluster, [...this.writtenKinds]))
      this.silentState.set(getId(parseObject(text)), sortLists(text))
  }

  /** Forgets the earlier restarts, because a command, a retry or the end of a fault may have given the operator new work. */
  reset(): void {
    this.recordPendingChanges()
    this.effects = []
  }

  /**
   * Returns whether the caller must restart the operator. Restarts continue until one of them changes nothing.
   *
   * @throws {RunEndedError} When five restarts in a row have each changed something.
   */
  beginRestart(): boolean {
    this.recordPendingChanges()
    const endedFaults = listScheduledFaults(this.cluster.system).filter(({ status }) => status === 'ended').length
    if (endedFaults > this.endedFaults) this.reset()
    this.endedFaults = endedFaults
    const last = this.effects.at(-1)
    if (last?.length === 0) return false
    if (this.effects.length === MAX_RESTARTS) throw createNoFinalStateError(last ?? [])
    this.pending = { before: this.cluster.forkUnfrozen(), writtenKinds: new Set() }
    return true
  }

  private recordPendingChanges(): void {
    if (this.pending === undefined) return
    const { before, writtenKinds } = this.pending
    const read = (cluster: Cluster) => this.states.mask(this.states.read(cluster, [...writtenKinds]).map(sortLists))
    const changes = diffClusterStates(read(this.cluster), read(before)).map(({ message }) => message)
    this.pending = undefined
    this.effects.push(changes)
    this.changes.push(...changes)
  }
}

const createNoFinalStateError = (changes: readonly string[]): RunEndedError =>
  new RunEndedError('inconclusive', {
    kind: 'coverage',
    property: 'the operator finishes its work',
    message: `the operator never finished its work: the test restarted it ${MAX_RESTARTS} times instead of waiting for its timers, and it changed something after each restart`,
    details: [
      ...changes.map((change) => `After the last restart: ${change}`),
      'An operator that has finished its work should change nothing when it restarts, so this may be a bug.',
      'To allow a field that changes in every reconcile, such as a counter, name it in --ignore-fields.',
      'If the operator works in stages and waits between them, shorten its RequeueAfter delays for the test.',
    ],
  })
