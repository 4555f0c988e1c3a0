/** Shrinks a failing etcd schedule. */

import { shrinkList } from '#runtime/testing/engine/faults/shrink'
import { runTaskSync, toTaskFunction } from '#runtime/testing/engine/task'
import { type EtcdSchedule, runEtcdSchedule } from './run-schedule.ts'

/** Removes operations for as long as the schedule still violates a guarantee. */
export const shrinkEtcdSchedule = (schedule: EtcdSchedule): EtcdSchedule => ({
  ...schedule,
  operations: runTaskSync(
    shrinkList(
      schedule.operations,
      toTaskFunction((operations) => runEtcdSchedule({ ...schedule, operations }).violations.length > 0),
    ),
  ),
})
