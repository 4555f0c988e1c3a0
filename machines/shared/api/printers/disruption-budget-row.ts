/** Table rows for PodDisruptionBudgets. */
import type { PodDisruptionBudget } from '#protocol/objects'
import { formatAge } from './age.ts'
import type { TableCell } from './table.ts'

export function printPodDisruptionBudget(
  { metadata, spec, status }: PodDisruptionBudget,
  now: number,
): readonly TableCell[] {
  return [
    metadata.name,
    String(spec?.minAvailable ?? 'N/A'),
    String(spec?.maxUnavailable ?? 'N/A'),
    status?.disruptionsAllowed ?? 0,
    formatAge(metadata.creationTimestamp, now),
  ]
}
