/** Remembers the actions of a test script, which are its commands and faults, and whether a check follows the last one. */
import { getClusterObservers } from '#runtime/faults/observers'
import type { RunContext } from '../run-context.ts'
import { type Action, type ActionKind, type CheckCounts, isActionUnchecked, mayHaveEffect } from './actions.ts'

export class ActionLog {
  /** The simulated time of the first action, if any. */
  firstActionMs: number | undefined
  lastActionMs = -Infinity
  /** How many calls of `runUntil` came before the last action. */
  waitsBeforeLastAction = 0
  private readonly run: RunContext
  private readonly anchorsFaults: boolean
  private readonly waitsBeforeRun: number
  /** The last action, until a condition that was declared before it has been evaluated in a way that checks it. */
  private lastAction: Action | undefined

  /** @param anchorsFaults Whether generated faults are timed from these actions. */
  constructor(run: RunContext, anchorsFaults: boolean) {
    this.run = run
    this.anchorsFaults = anchorsFaults
    this.waitsBeforeRun = run.cluster.clock.checkedWaits
  }

  /** Records an action that is about to run, and schedules the faults that a search has timed from it. */
  add(kind: ActionKind): void {
    const { cluster, names } = this.run
    this.anchorFaults({ isOrigin: this.firstActionMs === undefined })
    this.firstActionMs ??= cluster.system.now
    this.lastActionMs = cluster.system.now
    this.waitsBeforeLastAction = names.waits.length
    this.lastAction = { kind, atMs: cluster.system.now, revision: cluster.revision, checks: this.countChecks() }
  }

  /**
   * Makes the present point of the script the anchor from which a search times its next faults. A fault that is "two
   * seconds after the third command" keeps its meaning when other faults are removed.
   *
   * @param options.isOrigin Whether the period for random faults, which the search's option `until` limits, begins here.
   */
  anchorFaults(options: { readonly isOrigin: boolean }): void {
    const { cluster, generatedFaults } = this.run
    // A fault can cause a retry. If that counted as an action, it would shift the anchors of all later faults.
    const { isRepeatingCommand } = getClusterObservers(cluster.system)
    if (this.anchorsFaults && !isRepeatingCommand) generatedFaults.beginAction(options)
  }

  /** Prevents the warning of an unchecked action, because an earlier condition, such as a `sometimes`, has seen it. */
  markLastActionChecked(): void {
    this.lastAction = undefined
  }

  /** Warns if no condition, wait or assertion follows the last action, and that action may have changed the cluster. */
  warnIfLastActionIsUnchecked({ hasLaterCheck }: Pick<CheckCounts, 'hasLaterCheck'>): void {
    const action = this.lastAction
    if (action === undefined) return
    const counts = { beforeAction: action.checks, afterScript: this.countChecks(), hasLaterCheck }
    if (!isActionUnchecked(counts) || !mayHaveEffect(action, this.run.cluster)) return
    this.run.warn({
      id: 'unchecked-action',
      property: 'last action',
      atMs: action.atMs,
      message: 'The test ends with a command or a fault, and nothing checks its effect.',
      why: 'The test would pass even if that last change broke your application.',
      fix: 'add eventually(…) or waitForReady() after it.',
    })
  }

  /** Counts the run's waits that check something, such as `waitForReady`, on the tested cluster and its forks. */
  countWaits(): number {
    return this.run.names.clusters.reduce((sum, { clock }) => sum + clock.checkedWaits, 0) - this.waitsBeforeRun
  }

  private countChecks(): number {
    return this.run.conditions.count + this.countWaits() + this.run.assertions.count
  }
}
