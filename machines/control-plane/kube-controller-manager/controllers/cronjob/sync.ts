/** Context and event types of the CronJob state machine. */

import type { CallLostEvent } from '#actor-model/contract'
import type { ApiResponse } from '#protocol/api'
import type { ObjectReconcilerInput, SyncRequested } from '#protocol/cache'
import type { CronJob, Job, ObjectReference } from '#protocol/objects'
import type { DueCronJobRun } from './runs.ts'

export interface CronJobSyncContext extends ObjectReconcilerInput {
  /** The time zone and schedule seen by the last sync. */
  readonly schedule: string | undefined
  readonly wasRescheduled: boolean
  /** The working copy of the CronJob, including unwritten status changes. */
  readonly cronJob: CronJob | undefined
  /** The CronJob as last read from the cache or the API server. */
  readonly observedCronJob: CronJob | undefined
  readonly jobs: readonly Job[]
  /** Finished Jobs beyond the history limits that remain to be deleted. */
  readonly jobsToDelete: readonly Job[]
  /** Entries of `status.active` that are not in the cache and remain to be looked up on the API server. */
  readonly missingJobs: readonly ObjectReference[]
  readonly due: DueCronJobRun
  /** Whether to sync the CronJob again when its next run is due. */
  readonly requeueForNextRun: boolean
  readonly hasFailed: boolean
}
export type CronJobSyncEvent = SyncRequested | ApiResponse | CallLostEvent

const NO_DUE_RUN: DueCronJobRun = { time: undefined, tooManyMissed: false, isInvalidSchedule: false }
export const EMPTY_SYNC_STATE = {
  wasRescheduled: false,
  cronJob: undefined,
  observedCronJob: undefined,
  jobs: [],
  jobsToDelete: [],
  missingJobs: [],
  due: NO_DUE_RUN,
  requeueForNextRun: false,
  hasFailed: false,
}

export function requireCronJob({ cronJob }: Pick<CronJobSyncContext, 'cronJob'>): CronJob {
  if (cronJob === undefined) throw new Error('Invariant violated: the CronJob is missing from the sync context')
  return cronJob
}
export function requireNextJob<T>(list: readonly T[]): T {
  const first = list[0]
  if (first === undefined) throw new Error('Invariant violated: the CronJob sync has no Job left to process')
  return first
}
export function requireScheduledTime({ due }: CronJobSyncContext): number {
  if (due.time === undefined) throw new Error('Invariant violated: the CronJob has no due run')
  return due.time
}
