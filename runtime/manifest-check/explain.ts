/** Adds explanations to the findings of a report. Each run that has such findings is replayed once. */
import type { ManifestProperty } from '#runtime/cluster/config/check-settings'
import type { Task } from '#runtime/testing/engine/task'
import type { RunOutcome } from './change/compare-with-base.ts'
import { formatExperimentJob } from './report.ts'
import type { CheckBatch } from './steps.ts'
import type { Finding } from './types.ts'

/** The properties whose violations can be explained from the history of an object. */
const EXPLAINED_PROPERTIES: readonly ManifestProperty[] = [
  'completes',
  'ready',
  'available',
  'recovers',
  'unaffected-workloads',
  'budget',
]

const needsExplanation = ({ job, property, cause, status }: Finding, run: RunOutcome): boolean =>
  job === run.job && status !== 'existing' && (cause === 'unexplained' || EXPLAINED_PROPERTIES.includes(property))

export function* addExplanations<Result extends RunOutcome>(
  batch: CheckBatch<Result>,
  findings: readonly Finding[],
  results: readonly Result[],
): Task<Finding[]> {
  const inputs = results
    .map((result) => ({ result, job: result.job, findings: findings.filter((each) => needsExplanation(each, result)) }))
    .filter((input) => input.findings.length > 0)
  const answers = yield* batch.runAll('explain', inputs, ({ job }) => `explaining ${formatExperimentJob(job)}`)
  const byFinding = new Map(inputs.flatMap((input, i) => input.findings.map((each, j) => [each, answers[i]?.[j]])))
  return findings.map((finding) => {
    const explanation = byFinding.get(finding)
    return explanation ? { ...finding, explanation } : finding
  })
}
