import { expect, test } from 'vitest'
import { CALL_FAULT_KINDS, CallFaultChooser, listCallFaults, type ProgramCall } from '#faults/random-calls'

/** Returns the kind of fault at each call. Unless a call says otherwise, it is a write from a new site at time 0. */
function choose(seed: number, calls: readonly Partial<ProgramCall>[], onlyIfNew = true, timedKinds = CALL_FAULT_KINDS) {
  const chooser = new CallFaultChooser(listCallFaults(CALL_FAULT_KINDS, 'program'), seed, 1_000, timedKinds)
  const defaults = { atMs: 0, isRead: false, isAuxiliary: false }
  return calls.map((call, i) => chooser.choose({ ...defaults, site: String(i), ...call }, onlyIfNew)?.kind)
}

test('every four seeds aim at the next new call', () => {
  expect([1, 4, 5, 8, 9, 49].map((seed) => choose(seed, [{}, {}, {}]).findIndex(Boolean))).toEqual([0, 0, 1, 1, 2, 0])
})

test('the seeds that begin with a crash leave each fault at the first call to the others', () => {
  const runs = [1, 2, 3, 4, 5, 6, 7, 8].map((seed) => choose(seed, [{}, {}, {}, {}], true, ['crash', 'pause']))
  expect(runs.map((kinds) => kinds.findIndex(Boolean))).toEqual([3, 0, 3, 0, 3, 0, 3, 0])
  expect(runs.flatMap(([first]) => first ?? [])).toEqual([
    'lose-response',
    'fail-request',
    'lose-response',
    'delay-response',
  ])
})

test('calls are spared until the gap after a fault has passed', () => {
  expect(choose(1, [{}, { atMs: 999 }, { atMs: 1_000 }])).toEqual(['lose-response', undefined, 'fail-request'])
})

test('a reset waits for a write, and a handshake takes no turn', () => {
  const calls = [{ isAuxiliary: true }, { isRead: true }, {}]
  expect([1, 2, 3].map((seed) => choose(seed, calls).findIndex(Boolean))).toEqual([2, 1, 1])
})

test('repeated calls get a few faults, unless only new calls may', () => {
  const calls = Array.from({ length: 1_000 }, (_, i) => ({ site: 'a', atMs: i * 1_000 }))
  const count = (onlyIfNew: boolean) =>
    [1, 2, 3, 4].flatMap((seed) => choose(seed, calls, onlyIfNew)).filter(Boolean).length
  // The second call is new too, but may be the retry of the first.
  expect(count(true)).toBe(4)
  expect(count(false)).toBeGreaterThan(4)
  expect(count(false)).toBeLessThan(30)
})

test('only later seeds spend their first fault on a handshake', () => {
  const calls = Array.from({ length: 500 }, () => ({ isAuxiliary: true }))
  expect([12, 13].map((seed) => choose(seed, calls, false).some(Boolean))).toEqual([false, true])
})
