/**
 * Warns of conditions that may have been true only because an actor was not running, as "never in the state `failed`"
 * is. Such a condition is void if no time passed while it saw the actor run, and nothing else checks the action since
 * which the actor has not run.
 */

import type { CheckLog, CheckMark } from '../coverage/check-log.ts'
import type { Condition } from '../evaluation/condition.ts'
import type { RunContext } from '../run-context.ts'
import type { WarningInput } from '../verdict.ts'
import type { EventuallyCondition } from '../waiting/eventually.ts'

export class StoppedActors {
  private readonly run: RunContext
  private readonly checks: CheckLog
  /** The conditions that read a stopped actor, each with the action since which it has, or undefined if it is not void. */
  private readonly blindSince = new Map<Condition, CheckMark | undefined>()
  /** When each `always` was first evaluated without reading a stopped actor. */
  private readonly liveSinceMs = new Map<Condition, number>()
  private readonly heldWarnings = new Map<Condition, WarningInput>()

  constructor(run: RunContext, checks: CheckLog) {
    this.run = run
    this.checks = checks
  }

  /** Is called after each evaluation of an `always`. */
  onEvaluated(condition: Condition): void {
    const { checks, blindSince, liveSinceMs } = this
    if (condition.blindSpots.stoppedActor === undefined) {
      blindSince.delete(condition)
      if (!liveSinceMs.has(condition)) liveSinceMs.set(condition, this.run.cluster.system.now)
    } else if (!blindSince.has(condition)) {
      // The milliseconds that the action itself takes do not count. A longer time does: the worker of a deleted pod can
      // still fail while it winds down.
      const liveUntilMs = checks.hasTimePassedSinceAction ? Infinity : (checks.lastAction as CheckMark).atMs
      const couldHaveFailed = (liveSinceMs.get(condition) ?? Infinity) < liveUntilMs
      blindSince.set(condition, couldHaveFailed ? undefined : checks.lastAction)
    }
  }

  /** Is called when an `eventually` has stayed true, which is before the script's next action. */
  onHeld({ condition, wasTrueAtFirst }: EventuallyCondition): void {
    const warning = condition.findStoppedActor()
    if (warning === undefined) return
    this.heldWarnings.set(condition, { ...warning, atMs: this.run.cluster.system.now })
    this.blindSince.set(condition, wasTrueAtFirst ? this.checks.lastAction : undefined)
  }

  /** Warns at the end of the run, because only then are all other checks known. */
  report(): void {
    const { run, checks, blindSince } = this
    const conditions = [...blindSince.keys()]
    for (const [condition, action] of blindSince) {
      // A run that has ended early has not given an `always` the chance to see the actor start again.
      const warning = this.heldWarnings.get(condition) ?? (run.hasEnded ? undefined : condition.findStoppedActor())
      if (warning === undefined) continue
      run.warn({ ...warning, isVoid: action !== undefined && !checks.hasCheckSince(action, { conditions }) })
    }
  }
}
