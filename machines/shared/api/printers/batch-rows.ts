/** Table rows for Jobs and CronJobs. */

import { formatHumanDuration } from '#base/time/duration'
import { parseTime } from '#base/time/time'
import type { batch, core } from '#protocol/objects'
import { isStatusConditionTrue } from '../meta/conditions.ts'
import { type Features, isEnabled } from '../versions/features.ts'
import { formatAge } from './age.ts'
import type { TableCell } from './table.ts'
import { formatContainerImages, formatContainerNames, formatSelectorCell } from './workload-rows.ts'

export function printJob(
  { metadata, spec, status }: batch.Job,
  now: number,
  _columns: unknown,
  features: Features,
): readonly TableCell[] {
  return [
    metadata?.name ?? '',
    formatJobStatus(metadata, status, features),
    formatCompletions(spec, status?.succeeded ?? 0),
    formatJobDuration(status, now),
    formatAge(metadata?.creationTimestamp, now),
    ...printTemplateCells(spec),
  ]
}

/** Returns a Job's STATUS cell. The checks are in order of precedence. */
function formatJobStatus(
  metadata: batch.Job['metadata'],
  status: batch.JobStatus | undefined,
  features: Features,
): string {
  const hasCondition = (type: string): boolean =>
    isStatusConditionTrue(status as Parameters<typeof isStatusConditionTrue>[0], type)
  if (hasCondition('Complete')) return 'Complete'
  if (hasCondition('Failed')) return 'Failed'
  if (metadata?.deletionTimestamp !== undefined) return 'Terminating'
  if (hasCondition('Suspended')) return 'Suspended'
  if (hasCondition('FailureTarget')) return 'FailureTarget'
  if (hasCondition('SuccessCriteriaMet') && isEnabled(features, 'PrintJobSuccessCriteriaMet'))
    return 'SuccessCriteriaMet'
  return 'Running'
}

function formatCompletions(spec: batch.JobSpec | undefined, succeeded: number): string {
  if (spec?.completions !== undefined) return `${succeeded}/${spec.completions}`
  const parallelism = spec?.parallelism ?? 0
  return parallelism > 1 ? `${succeeded}/1 of ${parallelism}` : `${succeeded}/1`
}

function formatJobDuration(status: batch.JobStatus | undefined, now: number): string {
  const { startTime, completionTime } = status ?? {}
  if (startTime === undefined) return ''
  const end = completionTime === undefined ? now : parseTime(completionTime)
  return formatHumanDuration(end - parseTime(startTime))
}

export function printCronJob({ metadata, spec, status }: batch.CronJob, now: number): readonly TableCell[] {
  const last = status?.lastScheduleTime
  return [
    metadata?.name ?? '',
    spec?.schedule ?? '',
    spec?.timeZone ?? '<none>',
    spec?.suspend === undefined ? '<unset>' : spec.suspend ? 'True' : 'False',
    status?.active?.length ?? 0,
    last === undefined ? '<none>' : formatAge(last, now),
    formatAge(metadata?.creationTimestamp, now),
    ...printTemplateCells(spec?.jobTemplate.spec),
  ]
}

function printTemplateCells(spec: batch.JobSpec | undefined): readonly TableCell[] {
  const containers: readonly core.Container[] = spec?.template.spec?.containers ?? []
  return [formatContainerNames(containers), formatContainerImages(containers), formatSelectorCell(spec?.selector)]
}
