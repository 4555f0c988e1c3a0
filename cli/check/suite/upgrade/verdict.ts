/** Decides which findings of an upgrade fail its case: the errors, and lost data. */
import type { ApiObject } from '#protocol/objects'
import { existsInVersion, type RunOutcome } from '#runtime/manifest-check/change/compare-with-base'
import type { Violation } from '#runtime/manifest-check/types'
import { listBrokenRuns, listFailingOccurrences, listFindings, type Problem } from '../problems.ts'
import type { SuiteRun } from '../run.ts'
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

/** @param suite The other cases, whose findings are not repeated. */
export function judgeUpgrade(
  results: readonly RunOutcome[],
  objects: readonly ApiObject[],
  suite: SuiteRun,
): UpgradeFindings {
  const others = { results: suite.results, summary: { skipped: [] } }
  const judged = results.map((run) => {
    const isOwn = (violation: Violation): boolean =>
      (run.job.experiment === 'upgrade' && violation.severity === 'error') || !existsInVersion(others, violation)
    return { ...run, violations: run.violations.map((each) => withSeverityOfCase(each, objects)).filter(isOwn) }
  })
  const findings = listFindings(listFailingOccurrences({ results: judged, settings: suite.settings }))
  const all = [...listBrokenRuns({ results }), ...findings].map(asUpgradeProblem)
  return {
    problems: all.filter(({ label }) => label !== 'WARNING'),
    warnings: all.filter(({ label }) => label === 'WARNING'),
  }
}
