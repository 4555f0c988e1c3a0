/** The result of `ActorHandle.countEntries`. */
import type { AnyStateNode } from 'xstate'
import type { Address } from '#actor-model/contract'
import type { ActorSystem } from '../actor-system.ts'
import { type EntryCounts, readEntryCount, startCountingEntries, toEntryKey } from '../observation/entry-counts.ts'
import { formatStatePath } from '../statechart/coverage.ts'
import { refuseCountInSearch } from './current-check.ts'
import { createSystemResolver, findListener, reportActorRead, reportOtherRead } from './reads.ts'

/**
 * The result of `countEntries` on an actor's handle, which counts how often the actor enters a state. If a test
 * continues on a copy of the cluster from `fork()`, it counts in that copy.
 */
export class EntryCounter {
  readonly #getSystem: () => ActorSystem
  readonly #locate: (system: ActorSystem) => Address
  readonly #node: AnyStateNode
  /** Whether the entries on other hosts are left out. */
  readonly #isFixed: boolean
  /** The counts from before this counter, which other counters have caused. */
  readonly #earlier: EntryCounts

  /** @internal */
  constructor(system: ActorSystem, locate: (system: ActorSystem) => Address, node: AnyStateNode, isFixed: boolean) {
    this.#getSystem = createSystemResolver(system)
    this.#locate = locate
    this.#node = node
    this.#isFixed = isFixed
    this.#earlier = startCountingEntries(system.internals, node.machine)
  }

  /**
   * The number of entries since the call of `countEntries`. One event can cause several entries.
   *
   * @throws {UsageError} When it is read in a condition of `exploreStateSpace`.
   */
  get count(): number {
    refuseCountInSearch()
    const system = this.#getSystem()
    const { internals, idle } = system
    const address = this.#locate(system)
    const node = this.#node
    const key = toEntryKey(internals, address, node, this.#isFixed)
    const readTotal = () => readEntryCount(internals, key, node)
    const total = readTotal()
    const count = total.count - readEntryCount(internals, key, node, this.#earlier).count
    // If heartbeats alone enter the state, a skip of idle time would hide entries from a condition.
    if (total.lastAtMs > idle.lastActivityMs) idle.noteTimeRead()
    const label = `actor ${address}: entries of ${formatStatePath(node)}`
    reportOtherRead(system, label, () => `${label} = ${count}`)
    findListener(system)?.onActorRead?.(address)
    reportActorRead(internals, readTotal)
    return count
  }

  toJSON(): { readonly count: number } {
    return { count: this.count }
  }
}
