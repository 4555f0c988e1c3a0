/**
 * Remembers what a test's script had checked at each of its actions. Some warnings prove a check void only if nothing
 * else could have failed: unread traffic may be mere load for an `eventually` about an autoscaler.
 */

import type { Cluster } from '#runtime/cluster/cluster'
import type { Reads } from './reads.ts'

/** A command takes a few milliseconds. One that takes longer has waited, as `kubectl drain` does. */
const MAX_INSTANT_MS = 1_000

/** The checks of a script so far. */
export interface CheckState {
  /** All conditions, in the order of their declaration. */
  readonly conditions: readonly (Reads & { readonly sinceMs: number })[]
  /** Those of them that are still being evaluated. */
  readonly active: readonly Reads[]
  readonly waits: number
  readonly assertions: number
  /** Whether the run checks something when it ends, as `linearizable` and the option `settles` do. */
  readonly checksAtEnd: boolean
}

/** A point of the script, and the checks before it. */
export interface CheckMark extends Pick<CheckState, 'active' | 'waits' | 'assertions'> {
  readonly atMs: number
  readonly conditionCount: number
  readonly readCount: number
}

/** The script's reads at one simulated time. */
interface ReadGroup {
  readonly atMs: number
  /** The number of assertions before the last read. */
  readonly assertions: number
  /** The number of conditions before the last read. */
  readonly conditionCount: number
}

export class CheckLog {
  private readonly cluster: Cluster
  private readonly readState: () => CheckState
  private readonly actions: CheckMark[] = []
  private readonly trafficStarts: CheckMark[] = []
  /** The script's reads of anything but traffic and the clock. They count as checks, because a call of `node:assert` cannot be seen. */
  private readCount = 0
  private hasReadTraffic = false
  private lastReads: ReadGroup | undefined
  /** The latest of the earlier reads that no assertion has followed, so that the script may have stored their values. */
  private storedReads: ReadGroup | undefined

  constructor(cluster: Cluster, readState: () => CheckState) {
    this.cluster = cluster
    this.readState = readState
  }

  get lastAction(): CheckMark | undefined {
    return this.actions.at(-1)
  }

  /** Whether more time has passed since the last action than a command takes. It is true before the first action. */
  get hasTimePassedSinceAction(): boolean {
    return this.cluster.clock.now - (this.lastAction?.atMs ?? -Infinity) >= MAX_INSTANT_MS
  }

  /** Whether the script has acted, and has not waited since, however briefly. */
  get isAtLastAction(): boolean {
    return !this.hasWaitedSinceAction({ ignoredWaits: 0 })
  }

  /**
   * Whether the script has waited since its last action, however briefly. It is true before the first action.
   *
   * @param options.ignoredWaits The number of waits that are known to have taken no time.
   */
  hasWaitedSinceAction({ ignoredWaits }: { readonly ignoredWaits: number }): boolean {
    return this.lastAction === undefined || this.hasWaitedSince(this.lastAction, ignoredWaits)
  }

  /** Whether the script has acted at the simulated time `atMs`, and has not waited since, however briefly. */
  hasOnlyActedSince(atMs: number): boolean {
    const action = this.actions.find((each) => each.atMs === atMs)
    return action !== undefined && !this.hasWaitedSince(action, 0)
  }

  /** Whether a total of some traffic may have grown past a value that the script has read, as in `succeeded > before`. */
  get mayCompareWithBaseline(): boolean {
    return this.hasReadTraffic && !this.isAtLastAction
  }

  onAction(): void {
    this.actions.push(this.createMark())
  }

  onTrafficStart(): void {
    this.trafficStarts.push(this.createMark())
  }

  /** Notes a read of the script itself, as opposed to one of a condition. */
  onScriptRead(subject: 'traffic' | 'cluster' | 'clock'): void {
    if (subject === 'traffic') this.hasReadTraffic = true
    if (subject === 'cluster') this.readCount++
    const { conditions, assertions } = this.readState()
    const atMs = this.cluster.clock.now
    if (this.lastReads?.atMs !== atMs) this.storedReads = this.findStoredReads()
    this.lastReads = { atMs, assertions, conditionCount: conditions.length }
  }

  /**
   * Whether the script may have stored something from the cluster in a variable, once it had declared `conditionCount`
   * conditions. A loop with `lowest = Math.min(lowest, deployment('web').readyReplicas)` does that.
   */
  mayHaveStoredRead(conditionCount: number): boolean {
    return (this.findStoredReads()?.conditionCount ?? -1) >= conditionCount
  }

  /** Returns the first action during some traffic, or else the start of that traffic. */
  findMarkOfTraffic(startMs: number): CheckMark | undefined {
    const isDuring = ({ atMs }: CheckMark): boolean => atMs >= startMs
    return this.actions.find(isDuring) ?? this.trafficStarts.find(isDuring)
  }

  /** Whether nothing has checked the script's last action, and nothing was checked since some traffic started. */
  isTrafficOnlyCheck(startMs: number): boolean {
    const marks = [this.lastAction, this.trafficStarts.find(({ atMs }) => atMs === startMs)]
    return marks.every((mark) => mark !== undefined && !this.hasCheckSince(mark, {}))
  }

  /**
   * Whether any check was made after `mark`, or was still being made then.
   *
   * @param ignored The void checks themselves.
   */
  hasCheckSince(
    mark: CheckMark,
    ignored: { readonly conditions?: readonly Reads[]; readonly assertions?: number },
  ): boolean {
    const { conditions, waits, assertions, checksAtEnd } = this.readState()
    if (checksAtEnd || waits > mark.waits || this.readCount > mark.readCount) return true
    if (assertions - mark.assertions > (ignored.assertions ?? 0)) return true
    const later = [...mark.active, ...conditions.slice(mark.conditionCount)]
    return later.some((condition) => !ignored.conditions?.includes(condition))
  }

  private hasWaitedSince(action: CheckMark, ignoredWaits: number): boolean {
    const { now, lastRunEndMs } = this.cluster.clock
    if (now - action.atMs >= MAX_INSTANT_MS) return true
    const { conditions, waits } = this.readState()
    const declared = conditions.slice(action.conditionCount)
    // The time that the command itself has taken does not count for an `eventually` that was true at once.
    const hasAwaitedCondition = declared.some(({ kind, sinceMs }) => kind === 'eventually' && now > sinceMs)
    const hasUsedWait = waits - ignoredWaits > action.waits && now > action.atMs
    return hasAwaitedCondition || hasUsedWait || lastRunEndMs > action.atMs
  }

  private findStoredReads(): ReadGroup | undefined {
    const isUnasserted = this.lastReads?.assertions === this.readState().assertions
    return isUnasserted ? this.lastReads : this.storedReads
  }

  /** Returns the present point of the script, for `hasCheckSince`. */
  createMark(): CheckMark {
    const { conditions, active, waits, assertions } = this.readState()
    const { readCount } = this
    return { atMs: this.cluster.clock.now, conditionCount: conditions.length, active, waits, assertions, readCount }
  }
}
