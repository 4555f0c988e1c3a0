/**
 * Collects what one run has checked and found. The "facts" in a report are the outages of the control plane and the
 * crashes of the user's programs.
 */

import type { Cluster } from '#runtime/cluster/cluster'
import { describeFacts } from '#runtime/inspection/summaries/facts'
import {
  createDiagnostic,
  createRequirement,
  createWarning,
  type Diagnostic,
  type DiagnosticInput,
  type LookAheadResult,
  type Requirement,
  type RequirementProblem,
  type RunResult,
  type Warning,
  type WarningInput,
} from '../verdict.ts'
import { describeRecentFaults } from './explain.ts'
import { suggestStandInForKilledProgram } from './fault-targets.ts'

type Outcome = 'failed' | 'inconclusive'

export class Diagnostics {
  /** How far the run has looked ahead, if at all. */
  lookAhead: LookAheadResult | undefined
  /**
   * The missing objects and keys that a failure has named, so that no warning repeats them.
   *
   * @internal
   */
  readonly reportedAsMissing = new Set<string>()
  private readonly cluster: Cluster
  private readonly checks = new Set<string>()
  private readonly checkedProperties = new Set<string>()
  private readonly requirements: Requirement[] = []
  private readonly lists: Record<Outcome, Diagnostic[]> = { failed: [], inconclusive: [] }
  private readonly warnings: Warning[] = []

  constructor(cluster: Cluster) {
    this.cluster = cluster
  }

  /** @internal */
  get hasFailure(): boolean {
    return this.lists.failed.length > 0
  }

  /**
   * Withdraws the failures so far, because they cannot be trusted, as after a lost connection to a real cluster.
   *
   * @internal
   */
  discardFailures(): void {
    this.lists.failed = []
  }

  /** Records a failure or an inconclusive result, with the facts that it does not mention yet. The run goes on. */
  report(outcome: Outcome, diagnostic: DiagnosticInput): void {
    const { cluster } = this
    const { message, details: own = [] } = diagnostic
    const details = [...own, ...describeFacts(cluster, [message, ...own].join('\n'))]
    if (outcome === 'failed') details.push(...suggestStandInForKilledProgram(cluster))
    // A failure gets its faults later, together with its explanation.
    else details.push(...describeRecentFaults(cluster))
    this.lists[outcome].push(createDiagnostic({ ...this.timeAndSeed, ...diagnostic, details }))
  }

  /** Records a new warning, or one that another run has already completed. */
  warn(warning: WarningInput | Warning): void {
    this.warnings.push('fix' in warning ? createWarning({ ...this.timeAndSeed, ...warning }) : warning)
  }

  /** Records a check other than a condition, such as `assertions`, so that the test does not count as empty. */
  countCheck(name: string): void {
    this.checks.add(name)
  }

  /**
   * Records that the run makes the check whose warnings have this `property`. A run without the check then does not keep
   * it from being void. For a warning that only some of the runs with the check look for, pass its ID.
   *
   * @internal
   */
  noteCheck(property: string): void {
    this.checkedProperties.add(property)
  }

  /**
   * Records a requirement that at least one run of the test must meet, such as that a `sometimes` has been true.
   *
   * @param problem The diagnostic to report if no run meets it, or undefined if this run has met it. A problem with an
   * `id` of its own is only a warning.
   */
  require(id: string, problem?: RequirementProblem, outcome: Outcome = 'inconclusive'): void {
    const isInconclusive = problem !== undefined && problem.id === undefined && outcome === 'inconclusive'
    const complete = isInconclusive ? this.addFactsToFirstReason(problem) : problem
    this.requirements.push(createRequirement(id, complete, this.timeAndSeed, outcome))
  }

  /**
   * Adds the facts about the cluster and the recent faults to an unmet requirement, unless an earlier diagnostic of the
   * run already shows them.
   */
  private addFactsToFirstReason(problem: RequirementProblem): RequirementProblem {
    const { cluster, lists, requirements } = this
    const hasReport = lists.failed.length > 0 || lists.inconclusive.length > 0
    if (hasReport || requirements.some(({ unmet }) => unmet?.outcome === 'inconclusive')) return problem
    const facts = describeFacts(cluster, problem.message)
    if (facts.length === 0) return problem
    return { ...problem, details: [...(problem.details ?? []), ...facts, ...describeRecentFaults(cluster)] }
  }

  /** @internal */
  toResult(): Partial<RunResult> {
    return {
      failures: this.lists.failed,
      inconclusive: this.lists.inconclusive,
      warnings: this.warnings,
      requirements: this.requirements,
      checks: [...this.checks],
      checkedProperties: [...this.checkedProperties],
      ...(this.lookAhead && { lookAhead: this.lookAhead }),
    }
  }

  private get timeAndSeed(): Pick<Diagnostic, 'atMs' | 'seed'> {
    return { atMs: this.cluster.system.now, seed: this.cluster.system.seed }
  }
}
