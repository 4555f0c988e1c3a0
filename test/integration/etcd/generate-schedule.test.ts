/** Tests that etcd stays consistent under random schedules, and that the search detects each injected bug. */

import { describe, expect, test } from 'vitest'
import {
  FAULT_PROFILES_BY_BUG,
  generateEtcdSchedule,
  generateScheduleForBug,
} from '#test/support/etcd/generate-schedule'
import { BUG_ACK_BEFORE_SYNC, INJECTABLE_ETCD_BUGS } from '#test/support/etcd/injectable-bugs'
import { runEtcdSchedule } from '#test/support/etcd/run-schedule'

const seeds = (count: number): readonly number[] => Array.from({ length: count }, (_, i) => i + 1)

describe('under random schedules of requests and faults', () => {
  test.each([
    [1, 12],
    [3, 22],
    [5, 6],
  ])('%i members stay linearizable with complete watches in %i schedules', (members, count) => {
    let successes = 0
    for (const seed of seeds(count)) {
      const { violations, unchecked, history } = runEtcdSchedule(generateEtcdSchedule(seed, { members }))
      expect(unchecked).toEqual([])
      expect(violations, `seed ${seed}`).toEqual([])
      successes += [...history.operations.values()].filter(({ response }) => response?.type === 'etcd.response').length
    }
    // A history with few successful requests would pass trivially.
    expect(successes).toBeGreaterThan(count * 20)
  })

  test("raft's guarantees hold after every step", () => {
    for (const seed of seeds(8))
      expect(runEtcdSchedule(generateEtcdSchedule(seed, { members: 3 }), { invariants: true }).violations).toEqual([])
    const early = runEtcdSchedule(generateScheduleForBug(BUG_ACK_BEFORE_SYNC, 1), { invariants: true })
    expect(early.violations.join()).toContain('applied an uncommitted entry')
  })

  test('the same seed gives the same schedule and the same history', () => {
    const [first, second] = [7, 7].map((seed) => runEtcdSchedule(generateEtcdSchedule(seed, { members: 3 })).history)
    expect([...(first?.operations ?? [])]).toEqual([...(second?.operations ?? [])])
    expect(generateEtcdSchedule(8, { members: 3 }).operations).not.toEqual(
      generateEtcdSchedule(7, { members: 3 }).operations,
    )
  })
})

describe.each(INJECTABLE_ETCD_BUGS)('the injected bug %s', (bug) => {
  test('is detected within 400 schedules, by a schedule that passes without the bug', () => {
    const failingSeed = seeds(400).find(
      (seed) => runEtcdSchedule(generateScheduleForBug(bug, seed)).violations.length > 0,
    )
    expect(failingSeed).toBeDefined()
    const { options, ...rest } = generateScheduleForBug(bug, failingSeed as number)
    expect(runEtcdSchedule({ ...rest, options: { ...options, bug: undefined } }).violations).toEqual([])
    expect(FAULT_PROFILES_BY_BUG[bug].requests).toBeGreaterThan(0)
  })
})
