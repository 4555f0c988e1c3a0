import { expect, test } from 'vitest'
import { BUG_ACK_BEFORE_SYNC } from '#control-plane/etcd/injectable-bugs'
import { checkEtcdHistory } from '#testing/etcd/consistency'
import { generateScheduleForBug } from '#testing/etcd/generate-schedule'
import { runEtcdSchedule } from '#testing/etcd/run-schedule'

test('a history that is too long to check is unchecked, not a violation', () => {
  const { history, unchecked } = runEtcdSchedule(generateScheduleForBug(BUG_ACK_BEFORE_SYNC, 3))
  expect(unchecked).toEqual([])
  const limited = checkEtcdHistory(history, 0)
  expect(limited.violations).toEqual([])
  expect(limited.unchecked).not.toEqual([])
})
