/** The order of work in a check: the base, the input, the suggested patches, and the explanations. */

import { listSelectedExperiments, type ResolvedCheckSettings } from '#cluster/options/check-settings'
import { type Task, waitFor } from '#testing/engine/task'
import { isRolloutRestart, type RunOutcome } from './change/compare-with-base.ts'
import { addExplanations, planExplanations } from './explain.ts'
import { buildManifestReport, formatExperimentJob, type ReportOptions } from './report.ts'
import { type CheckBatch, CheckInterruptedError, requestPlan, requestRuns } from './steps.ts'
import type { ManifestCheckReport } from './types.ts'
import { verifyPatches } from './verify.ts'

interface CoordinateOptions extends Pick<ReportOptions, 'strict'> {
  /** Whether to explain the findings, which replays each run that has one with tracing on. Default true. */
  readonly explains?: boolean
}

/** Returns the report, and the results for the unpatched manifests. Both are partial if the check is interrupted. */
export function* coordinateCheck<Result extends RunOutcome>(
  batch: CheckBatch<Result>,
  settings: ResolvedCheckSettings,
  { strict, explains = true }: CoordinateOptions = {},
): Task<{ report: ManifestCheckReport; results: Result[] }> {
  const results: Result[] = []
  let options: ReportOptions = { strict }
  try {
    const plan = yield* requestPlan(batch, {})
    // The base comes first, so that the results after an interruption can still be compared with it.
    const jobs = plan.base ? (yield* requestPlan(batch, { base: true })).jobs : []
    const restarts = listSelectedExperiments(settings).includes('rollout') ? [] : jobs.filter(isRolloutRestart)
    const baseResults: Result[] = []
    if (plan.base !== undefined) {
      const removed = plan.changes?.flatMap(({ object, action }) => (action === 'removed' ? object : [])) ?? []
      const selected = jobs.filter((job) => !restarts.includes(job))
      yield* requestRuns(batch, { base: true }, selected, baseResults)
      const base = { summary: plan.base, omitted: plan.omitted, removed, results: baseResults }
      options = { ...options, base, changes: plan.changes }
    }
    yield* requestRuns(batch, {}, plan.jobs, results)
    // These extra rollouts of the base only show whether a violation is new, so they run only if there is one.
    const hasViolations = results.some(({ violations }) => violations.length > 0)
    if (hasViolations && restarts.length > 0) yield* requestRuns(batch, { base: true }, restarts, baseResults)
    if (settings.verify)
      options = { ...options, verified: yield* verifyPatches(batch, results, settings, options.base) }
  } catch (error) {
    if (!(error instanceof CheckInterruptedError)) throw error
    return { report: buildManifestReport(results, settings, { ...options, complete: false }), results }
  }
  const report = buildManifestReport(results, settings, options)
  if (!explains) return { report, results }
  const inputs = planExplanations(report).map((each) => ({
    ...each,
    result: results.find(({ job }) => job === each.job) as Result,
  }))
  const explanations = yield* waitFor(
    batch.runAll('explain', inputs, ({ job }) => `explaining ${formatExperimentJob(job)}`),
  )
  return { report: addExplanations(report, explanations), results }
}
