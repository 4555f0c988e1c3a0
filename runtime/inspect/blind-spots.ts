/** Finds what an invariant asks of actors, but cannot see in their snapshots. */
import type { AnyStateNode } from 'xstate'
import { readEntryCount, startCountingEntries, toEntryKey } from '../actor-system/entry-counts.ts'
import type { ActorSystemState } from '../actor-system/state.ts'
import type { Address } from '../contract.ts'
import { formatStatePath } from '../coverage.ts'

export class BlindSpots {
  /** The stopped actors whose snapshots the last evaluation has read, without reading their status. */
  readonly stoppedActors = new Set<Address>()
  /** The first state that was entered and left between two evaluations in a row which both asked for it. */
  unseenState: { readonly address: Address; readonly path: string } | undefined
  private unseenCounts = new Map<string, number>()
  private previousCounts = this.unseenCounts

  beginEvaluation(): void {
    this.stoppedActors.clear()
    this.previousCounts = this.unseenCounts
    this.unseenCounts = new Map()
  }

  /** Notes that the condition has asked for states which the actor's snapshot does not match. */
  watchStates(system: ActorSystemState, address: Address, nodes: readonly AnyStateNode[]): void {
    for (const node of nodes) {
      startCountingEntries(system, node.machine)
      const key = toEntryKey(system, address, node)
      const { unseenCount } = readEntryCount(system, address, node)
      const previous = this.previousCounts.get(key) ?? unseenCount
      if (unseenCount > previous) this.unseenState ??= { address, path: formatStatePath(node) }
      this.unseenCounts.set(key, unseenCount)
    }
  }
}
