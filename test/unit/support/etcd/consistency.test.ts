import { expect, test } from 'vitest'
import { generateScheduleForBug } from '#test/support/etcd/generate-schedule'
import { checkEtcdHistory } from '#test/support/etcd/history/consistency'
import { BUG_ACK_BEFORE_SYNC } from '#test/support/etcd/injectable-bugs'
import { runEtcdSchedule } from '#test/support/etcd/run-schedule'

test('a history that is too long to check is unchecked, not a violation', () => {
  const { history, unchecked } = runEtcdSchedule(generateScheduleForBug(BUG_ACK_BEFORE_SYNC, 3))
  expect(unchecked).toEqual([])
  const limited = checkEtcdHistory(history, 0)
  expect(limited.violations).toEqual([])
  expect(limited.unchecked).not.toEqual([])
})
