/** Validation of Job status (`validateJobStatus` in pkg/apis/batch/validation). */

import type { batch } from '#protocol/objects'
import { type Features, isEnabled } from '../../versions/features.ts'
import {
  type ErrorList,
  elideGoStruct,
  FIELD_IMMUTABLE_MESSAGE,
  fieldDuplicate,
  fieldInvalid,
  fieldInvalidWithoutValue,
  fieldRequired,
  GoLiteral,
  validateNonNegativeFields,
} from '../field-errors.ts'
import { validateIndexes } from './indexes.ts'
import type { Job } from './jobs.ts'

type Status = batch.JobStatus

export function validateJobStatus(errors: ErrorList, { status = {} }: Job, previous: Job, features: Features): void {
  validateNonNegativeFields(errors, 'status', { ...status }, ['active', 'succeeded', 'failed', 'ready', 'terminating'])
  const { completionTime, startTime, active = 0, ready = 0, terminating = 0 } = status
  validateUncountedPods(errors, status)
  const hasCondition = (type: string): boolean => hasTrueCondition(status, type)
  const [complete, failed] = [hasCondition('Complete'), hasCondition('Failed')]
  const rejectIf = (isViolated: boolean, description: string): void => {
    if (isViolated) errors.push(fieldInvalidWithoutValue('status.conditions', `cannot set ${description}`))
  }
  rejectIf(complete && failed, 'Complete=True and Failed=true conditions')
  rejectIf(complete && hasCondition('FailureTarget'), 'Complete=True and FailureTarget=true conditions')
  if (completionTime !== undefined && !complete) {
    const detail = 'cannot set completionTime when there is no Complete=True condition'
    errors.push(fieldInvalid('status.completionTime', completionTime, detail))
  }
  if (complete && completionTime === undefined)
    errors.push(fieldRequired('status.completionTime', 'completionTime is required for Complete jobs'))
  rejectIf(failed && !hasCondition('FailureTarget'), 'Failed=True condition without the FailureTarget=true condition')
  rejectIf(
    complete && !hasCondition('SuccessCriteriaMet'),
    'Complete=True condition without the SuccessCriteriaMet=true condition',
  )
  rejectIf(hasCondition('SuccessCriteriaMet') && failed, 'SuccessCriteriaMet=True and Failed=true conditions')
  rejectIf(
    hasCondition('SuccessCriteriaMet') && hasCondition('FailureTarget'),
    'SuccessCriteriaMet=True and FailureTarget=true conditions',
  )
  if (completionTime && startTime && completionTime < startTime)
    errors.push(fieldInvalid('status.completionTime', completionTime, 'must be equal to or after `startTime`'))
  if (status.ready !== undefined && ready > active)
    errors.push(fieldInvalid('status.ready', ready, 'cannot set more ready pods than active'))
  validateStatusIndexes(errors, status, previous)
  validateProgress(errors, status, previous)
  validateStartTimeUpdate(errors, status, previous, features)
  if (!complete && !failed) return
  if (terminating > 0)
    errors.push(fieldInvalid('status.terminating', terminating, 'terminating>0 is invalid for finished job'))
  const { succeeded = [], failed: uncountedFailed = [] } = status.uncountedTerminatedPods ?? {}
  if (succeeded.length + uncountedFailed.length > 0) {
    const value = elideGoStruct('batch.UncountedTerminatedPods')
    errors.push(fieldInvalid('status.uncountedTerminatedPods', value, 'must be empty for finished job'))
  }
  if (active > 0) errors.push(fieldInvalid('status.active', active, 'active>0 is invalid for finished job'))
  if (startTime === undefined && needsStartTimeToFinish(previous, features))
    errors.push(fieldRequired('status.startTime', 'startTime is required for finished job'))
}

const hasTrueCondition = ({ conditions = [] }: Status, type: string): boolean =>
  conditions.some((condition) => condition.type === type && condition.status === 'True')

/** Ports the option `RejectFinishedJobWithoutStartTime`. A suspended Job with nothing to do completes unstarted. */
function needsStartTimeToFinish({ spec, status = {} }: Job, features: Features): boolean {
  const wasFinished = hasTrueCondition(status, 'Complete') || hasTrueCondition(status, 'Failed')
  if (wasFinished && status.startTime === undefined) return false
  const isSuspendedAndEmpty = spec?.suspend === true && spec.completions === 0
  return !isSuspendedAndEmpty || !isEnabled(features, 'SuspendedEmptyJobCompletes')
}

const getSuspendedStatus = ({ conditions }: Status = {}): string | undefined =>
  conditions?.find(({ type }) => type === 'Suspended')?.status

/** Ports the `RejectStartTimeUpdateForUnsuspendedJob` check of `ValidateJobStatusUpdate`. */
function validateStartTimeUpdate(errors: ErrorList, status: Status, previous: Job, features: Features): void {
  const { spec, status: old } = previous
  if (!old?.startTime || old.startTime === status.startTime || spec?.suspend === true) return
  const isResuming = getSuspendedStatus(old) === 'True' && getSuspendedStatus(status) === 'False'
  if (isResuming && isEnabled(features, 'JobStartTimeResetOnResume')) return
  if (isEnabled(features, 'ImmutableJobStartTimeMessage')) {
    const value = status.startTime ?? new GoLiteral('null')
    errors.push(fieldInvalid('status.startTime', value, 'field is immutable for unsuspended job once set'))
  } else errors.push(fieldRequired('status.startTime', 'startTime cannot be removed for unsuspended job'))
}

function validateUncountedPods(errors: ErrorList, { uncountedTerminatedPods: pods }: Status): void {
  const seen = new Set<string>()
  for (const list of ['succeeded', 'failed'] as const)
    for (const [i, uid] of (pods?.[list] ?? []).entries()) {
      const field = `status.uncountedTerminatedPods.${list}[${i}]`
      if (uid === '') errors.push(fieldInvalid(field, uid, 'must not be empty'))
      else if (seen.has(uid)) errors.push(fieldDuplicate(field, uid))
      seen.add(uid)
    }
}

/** Unchanged lists are not checked, because `completions` may have been reduced. */
function validateStatusIndexes(errors: ErrorList, status: Status, { spec = {}, status: old = {} }: Job): void {
  const { completedIndexes, failedIndexes } = status
  if (completedIndexes === old.completedIndexes && failedIndexes === old.failedIndexes) return
  if (completedIndexes && spec.completionMode !== 'Indexed')
    errors.push(
      fieldInvalid(
        'status.completedIndexes',
        completedIndexes,
        'cannot set non-empty completedIndexes when non-indexed completion mode',
      ),
    )
  if (failedIndexes !== undefined && spec.backoffLimitPerIndex === undefined)
    errors.push(
      fieldInvalid(
        'status.failedIndexes',
        failedIndexes,
        'cannot set non-null failedIndexes when backoffLimitPerIndex is null',
      ),
    )
  const { completions } = spec
  if (completions === undefined) return
  const [completed = [], failed = []] = (['completedIndexes', 'failedIndexes'] as const).map((name) =>
    validateIndexes(status[name] === old[name] ? [] : errors, 'status', name, status[name], completions),
  )
  for (const [first, last] of failed) {
    const other = completed.find(([start, end]) => start <= last && first <= end)
    if (other === undefined) continue
    const detail = `failedIndexes and completedIndexes overlap at index: ${Math.max(first, other[0])}`
    return void errors.push(fieldInvalid('status.failedIndexes', failedIndexes, detail))
  }
}

/** Counters do not decrease, and a Job that has finished stays so. */
function validateProgress(errors: ErrorList, status: Status, { spec = {}, status: old = {} }: Job): void {
  for (const type of ['Failed', 'Complete', 'FailureTarget', 'SuccessCriteriaMet'])
    if (hasTrueCondition(old, type) && !hasTrueCondition(status, type))
      errors.push(fieldInvalidWithoutValue('status.conditions', `cannot disable the terminal ${type}=True condition`))
  // Scaling an elastic Indexed Job down discards successes.
  const isElastic = spec.completionMode === 'Indexed' && spec.completions === spec.parallelism
  for (const counter of isElastic ? (['failed'] as const) : (['failed', 'succeeded'] as const))
    if ((status[counter] ?? 0) < (old[counter] ?? 0))
      errors.push(fieldInvalid(`status.${counter}`, status[counter] ?? 0, `cannot decrease the ${counter} counter`))
  if (old.completionTime && status.completionTime && status.completionTime !== old.completionTime)
    errors.push(fieldInvalid('status.completionTime', status.completionTime, FIELD_IMMUTABLE_MESSAGE))
}
