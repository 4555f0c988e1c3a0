/** Adds explanations to the findings of a report. Each run that has such findings is replayed once. */
import { groupBy } from '#base/collections/group-by'
import type { ManifestProperty } from '#cluster/options/check-settings'
import type { Explanation } from '#inspection/changes/types'
import type { ExperimentJob, Finding, ManifestCheckReport } from './types.ts'

/** The properties whose violations can be explained from the history of an object. */
const EXPLAINED_PROPERTIES: readonly ManifestProperty[] = [
  'completes',
  'ready',
  'available',
  'recovers',
  'unaffected-workloads',
  'budget',
]

const needsExplanation = ({ property, cause, status }: Finding): boolean =>
  status !== 'existing' && (cause === 'unexplained' || EXPLAINED_PROPERTIES.includes(property))

/** The findings of one run that get an explanation. */
export interface ExplanationJob {
  readonly job: ExperimentJob
  readonly findings: readonly Finding[]
}

export const planExplanations = ({ findings }: ManifestCheckReport): ExplanationJob[] =>
  groupBy(findings.filter(needsExplanation), ({ job }) => job).map((group) => ({ job: group[0].job, findings: group }))

/** @param explanations The result of each job of `planExplanations`, in order. */
export function addExplanations(
  report: ManifestCheckReport,
  explanations: readonly (readonly (Explanation | null)[] | undefined)[],
): ManifestCheckReport {
  const byFinding = new Map(
    planExplanations(report).flatMap(({ findings }, i) =>
      findings.map((finding, j) => [finding, explanations[i]?.[j]]),
    ),
  )
  const findings = report.findings.map((finding) => {
    const explanation = byFinding.get(finding)
    return explanation ? { ...finding, explanation } : finding
  })
  return { ...report, findings }
}
