/** Decides which findings of an upgrade fail its case: the errors, and lost data. */
import { deepEqual } from '#base/collections/equality'
import type { ApiObject } from '#protocol/objects'
import type { Suppression } from '#runtime/cluster/config/check-settings'
import { existsInVersion, type Occurrence, type RunOutcome } from '#runtime/manifest-check/change/compare-with-base'
import { matchesSuppression } from '#runtime/manifest-check/report'
import type { Violation } from '#runtime/manifest-check/types'
import { listBrokenRuns, listFailingOccurrences, listFindings, type Problem } from '../problems.ts'
import type { RefusedRun, SuiteRun } from '../run.ts'
import { isUnmanagedJob } from './experiment.ts'

export interface UpgradeFindings {
  /** What fails the case. */
  readonly problems: readonly Problem[]
  /** What is only printed. It concerns one change, so no baseline could hold it. */
  readonly warnings: readonly Problem[]
}

/** `deleted-data` has an assumption if the tool may leave the claim in place. */
const losesData = ({ cause, assumption }: Violation): boolean =>
  cause === 'empty-disk' || (cause === 'deleted-data' && assumption === undefined)

function withSeverityOfCase(violation: Violation, objects: readonly ApiObject[]): Violation {
  if (losesData(violation)) return { ...violation, severity: 'error' }
  if (!isUnmanagedJob(violation, objects)) return violation
  return { ...violation, severity: 'warning', fix: 'Delete the Job before you apply this change, or rename it.' }
}

const asUpgradeProblem = (problem: Problem): Problem => ({
  ...problem,
  subjects: problem.subjects.map((subject) => ({ ...subject, experiments: ['upgrade'] })),
})

/** Data may return after a deliberate deletion, so a suppression that is already deployed excuses no further loss. */
const isSpent = (entry: Suppression, deployed: readonly Suppression[]): boolean =>
  (entry.cause === 'empty-disk' || entry.cause === 'deleted-data') && deployed.some((each) => deepEqual(each, entry))

function withAdviceOnSpent(occurrence: Occurrence, spent: readonly Suppression[]): Occurrence {
  const { run, violation } = occurrence
  if (!spent.some((entry) => matchesSuppression(entry, occurrence))) return occurrence
  const fix = `${violation.fix} Its entry in check.suppress is from an earlier change; to excuse this one, give it a new reason.`
  return { run, violation: { ...violation, fix } }
}

/**
 * @param suite The other cases, whose findings are not repeated.
 * @param deployed The suppressions of the base.
 */
export function judgeUpgrade(
  results: readonly RunOutcome[],
  objects: readonly ApiObject[],
  suite: SuiteRun | RefusedRun,
  deployed: readonly Suppression[],
): UpgradeFindings {
  const others = { results: 'results' in suite ? suite.results : [], summary: { skipped: [] } }
  const judged = results.map((run) => {
    const isOwn = (violation: Violation): boolean =>
      (run.job.experiment === 'upgrade' && violation.severity === 'error') || !existsInVersion(others, violation)
    return { ...run, violations: run.violations.map((each) => withSeverityOfCase(each, objects)).filter(isOwn) }
  })
  const spent = suite.settings.suppress.filter((entry) => isSpent(entry, deployed))
  const settings = { ...suite.settings, suppress: suite.settings.suppress.filter((entry) => !spent.includes(entry)) }
  const failing = listFailingOccurrences({ results: judged, settings })
  const findings = listFindings(failing.map((each) => withAdviceOnSpent(each, spent)))
  const all = [...listBrokenRuns({ results }), ...findings].map(asUpgradeProblem)
  return {
    problems: all.filter(({ label }) => label !== 'WARNING'),
    warnings: all.filter(({ label }) => label === 'WARNING'),
  }
}
