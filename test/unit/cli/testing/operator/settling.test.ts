import { expect, test } from 'vitest'
import { parseOperatorSettings } from '#cli/testing/operator/options'
import { choosePacing, detectSlowRetry, type Pacing } from '#cli/testing/operator/pacing'
import { Settler } from '#cli/testing/operator/settling'

const SETTINGS = parseOperatorSettings({})
const BEHAVIOUR = { longestSleepMs: 0, usesWatches: true, changesAfterRestart: [] }
const NEEDS_RESTART = { ...BEHAVIOUR, changesAfterRestart: ['a change'] }
const RETRY_UNKNOWN = choosePacing(SETTINGS, BEHAVIOUR, true)
const RETRY_KNOWN = choosePacing(SETTINGS, BEHAVIOUR, true, true)

/** Lists the waits, in milliseconds, and the restarts that a silent operator gets before the test fails. */
function listSteps(pacing: Pacing, hasFailedRequest: boolean, expectsRetry = false): unknown[] {
  const steps: unknown[] = []
  const wakeUpRestarts = {
    isPending: false,
    noteSilence() {},
    beginRestart() {
      this.isPending = !steps.includes('restart')
      return this.isPending
    },
  }
  const operator = {
    wakeUpRestarts,
    idleness: { hasFailedRequest, expectsRetry, lastChangeAt: 0, longestSleepMs: 0 },
    process: { kill: () => steps.push('restart') },
    awaitTimers(deadline: number) {
      steps.push(deadline)
      return false
    },
  }
  const settler = new Settler({} as never, operator as never, pacing)
  if (settler.awaitLateWork()) expect(settler.awaitLateWork()).toBe(false)
  return steps
}

test.each([
  ['nothing is known about retries', RETRY_UNKNOWN, [15_000, 'restart', 15_000]],
  ['an earlier run has waited', RETRY_KNOWN, [3_000, 'restart', 15_000]],
  ['restarts drive the operator', choosePacing(SETTINGS, NEEDS_RESTART, true), [0, 'restart', 0, 15_000]],
  ['--requeue-time is set', choosePacing({ ...SETTINGS, requeueTime: 700 }, BEHAVIOUR, true), [700]],
  ['the run has no faults', choosePacing(SETTINGS, BEHAVIOUR, false), [3_000]],
])('the wait for the retry of a failed request when %s', (_, pacing, steps) => {
  expect(listSteps(pacing, true)).toEqual(steps)
})

test('without a failed request, there is neither a long wait nor a restart', () => {
  expect(listSteps(RETRY_UNKNOWN, false)).toEqual([3_000])
})

test('an operator that has sent nothing since a failed request gets the requeue time before a restart', () => {
  expect(listSteps(choosePacing(SETTINGS, NEEDS_RESTART, true), true, true)[0]).toBe(3_000)
})

test('only a run that waits before it restarts tells a slow retry from a missing one', () => {
  expect(detectSlowRetry(RETRY_UNKNOWN, { ...BEHAVIOUR, longestSleepMs: 3_000 })).toBeUndefined()
  expect(detectSlowRetry(RETRY_UNKNOWN, { ...BEHAVIOUR, longestSleepMs: 3_001 })).toBe(true)
  expect(detectSlowRetry(RETRY_UNKNOWN, { ...NEEDS_RESTART, longestSleepMs: 3_001 })).toBe(false)
  expect(detectSlowRetry(RETRY_KNOWN, NEEDS_RESTART)).toBeUndefined()
})
