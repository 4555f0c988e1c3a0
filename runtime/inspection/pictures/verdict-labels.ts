/** The words with which pictures and the inspector state a verdict. */
import type { TimelineMarker } from '../trace/trace.ts'

export const VERDICT_LABELS = { passed: 'PASS', failed: 'FAIL', inconclusive: 'INCONCLUSIVE' }
const SEVERITY_LABELS = { error: 'FAIL', warning: 'WARN', info: 'INFO' }

/** A finding of the manifest check is labelled by its severity, and a failure without a verdict as `FAIL`. */
export function getVerdictLabel({ verdict }: Pick<TimelineMarker, 'verdict'>): string {
  if (verdict?.severity !== undefined) return SEVERITY_LABELS[verdict.severity]
  return VERDICT_LABELS[verdict?.status ?? 'failed']
}
