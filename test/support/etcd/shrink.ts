/** Shrinks a failing etcd schedule. */

import { runTaskSync, toTaskFunction } from '#testing/engine/task'
import { shrinkList } from '../../../machines/simulator/testing/engine/faults/shrink.ts'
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
