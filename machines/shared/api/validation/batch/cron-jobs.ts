/** Validation of CronJobs (pkg/apis/batch/validation). */

import { parseCron } from '#base/time/cron'
import { isTimeZone } from '#base/time/time-zones'
import type { ApiObject, batch } from '#protocol/objects'
import type { Features } from '../../versions/features.ts'
import {
  type ErrorList,
  fieldInvalid,
  fieldNotSupported,
  fieldRequired,
  validateNonNegativeFields,
  validateRequiredEnum,
} from '../field-errors.ts'
import { toGoLabelSelector } from '../go-values.ts'
import { type JobSpec, validateJobSpec } from './jobs.ts'

type CronJobSpec = Partial<batch.CronJobSpec>

/**
 * The controller appends a hyphen and up to ten digits to form the Job name, which must fit in a 63-character label.
 */
const MAX_NAME_LENGTH = 52

/** Ports `ValidateCronJobCreate`. The caller validates ObjectMeta first. */
export function validateCronJob(
  errors: ErrorList,
  cronJob: ApiObject & { readonly spec?: CronJobSpec },
  features: Features,
): void {
  validateCronJobUpdate(errors, cronJob, features)
  const { name } = cronJob.metadata
  if (name.length > MAX_NAME_LENGTH)
    errors.push(fieldInvalid('metadata.name', name, 'must be no more than 52 characters'))
}

/** Validates a CronJob update. The name length limit applies only on creation. */
export function validateCronJobUpdate(
  errors: ErrorList,
  { spec = {} }: ApiObject & { readonly spec?: CronJobSpec },
  features: Features,
): void {
  validateSchedule(errors, spec.schedule ?? '')
  validateNonNegativeFields(errors, 'spec', { ...spec }, ['startingDeadlineSeconds'])
  if (spec.timeZone !== undefined) validateTimeZone(errors, spec.timeZone)
  validateRequiredEnum(errors, 'spec.concurrencyPolicy', spec.concurrencyPolicy, ['Allow', 'Forbid', 'Replace'])
  validateJobTemplateSpec(errors, spec.jobTemplate?.spec ?? {}, features)
  validateNonNegativeFields(errors, 'spec', { ...spec }, ['successfulJobsHistoryLimit', 'failedJobsHistoryLimit'])
}

function validateSchedule(errors: ErrorList, schedule: string): void {
  if (schedule === '') {
    errors.push(fieldRequired('spec.schedule'))
    return
  }
  const message = parseCron(schedule).error
  if (message !== undefined) errors.push(fieldInvalid('spec.schedule', schedule, message))
  if (!schedule.includes('TZ')) return
  const detail = 'cannot use TZ or CRON_TZ in schedule, use timeZone field instead'
  errors.push(fieldInvalid('spec.schedule', schedule, detail))
}

const EXPLICIT_TIME_ZONE_MESSAGE =
  'timeZone must be an explicit time zone as defined in https://www.iana.org/time-zones'
function validateTimeZone(errors: ErrorList, zone: string): void {
  const field = 'spec.timeZone'
  if (zone === '') errors.push(fieldInvalid(field, zone, 'timeZone must be nil or non-empty string'))
  if (zone.toLowerCase() === 'local') errors.push(fieldInvalid(field, zone, EXPLICIT_TIME_ZONE_MESSAGE))
  if (/^\/|\\|(^|\/)\.\.(\/|$)/.test(zone)) errors.push(fieldInvalid(field, zone, 'time: invalid location name'))
  else if (zone !== '' && zone !== 'Local' && !isTimeZone(zone))
    errors.push(fieldInvalid(field, zone, `unknown time zone ${zone}`))
}

function validateJobTemplateSpec(errors: ErrorList, spec: JobSpec, features: Features): void {
  const field = 'spec.jobTemplate.spec'
  validateJobSpec(errors, field, spec, features)
  if (spec.selector !== undefined)
    errors.push(
      fieldInvalid(`${field}.selector`, toGoLabelSelector(spec.selector), '`selector` will be auto-generated'),
    )
  if (spec.manualSelector === true) errors.push(fieldNotSupported(`${field}.manualSelector`, true, ['nil', 'false']))
}
