import { expect, test } from 'vitest'
import { emptyFileSystem } from '#machines/container/files'
import {
  detectShellIdleLoop,
  fastForwardShellIdleLoop,
  INITIAL_IDLE_LOOP_DETECTOR,
  type ShellIdleLoopDetector,
} from '#machines/container/shell/idle-loop'
import { getNextShellWakeTime, runShellUntil, startShell } from '#machines/container/shell/shell'

/** Returns the detected period of a script's idle loop and the number of wake-ups that detection took. */
function detectPeriod(script: string): readonly [number | undefined, number] {
  const options = {
    argv: ['sh', '-c', script],
    variables: {},
    directory: '/',
    hostname: 'h',
    files: emptyFileSystem,
    hasOtherPrograms: false,
    now: 0,
  }
  let [state, result] = startShell(options)
  let detector: ShellIdleLoopDetector = INITIAL_IDLE_LOOP_DETECTOR
  for (let wakes = 1; wakes <= 40; wakes++) {
    ;[state, result] = runShellUntil(state, getNextShellWakeTime(state) ?? 0)
    const [next, periodMs] = detectShellIdleLoop(detector, state, result.output.length + result.changes.length === 0)
    if (periodMs !== undefined) return [periodMs, wakes]
    detector = next
  }
  return [undefined, 40]
}

test('detects a loop with one sleep at the second wake-up', () => {
  expect(detectPeriod('while true; do sleep 1; done')).toEqual([1_000, 2])
})
test('detects a loop with several sleeps', () => {
  expect(detectPeriod('while true; do sleep 1; sleep 2; [ -e /x ] && exit; done')[0]).toBe(3_000)
})
test.each([
  'while :; do sleep 1 & wait $!; done',
  'while :; do true & sleep 1; done',
  'f() { local a=$(echo a | cat); sleep 1; }; while f; do :; done',
  'while :; do echo a; sleep 1; done | grep b',
])('detects %s', (script) => {
  expect(detectPeriod(script)[0]).toBe(1_000)
})
test('a loop that consumes its input is not idle', () => {
  expect(detectPeriod('seq 99 | sed s/.*/a/ | while read a; do sleep 1; done')[0]).toBeUndefined()
})
test('a loop that prints or changes a variable is not idle', () => {
  expect(detectPeriod('while true; do echo x; sleep 1; done')[0]).toBeUndefined()
  expect(detectPeriod('while true; do n=$((n+1)); sleep 1; done')[0]).toBeUndefined()
})
test('fast-forwarding skips only whole periods', () => {
  const [state] = startShell({
    argv: ['sleep', '10'],
    variables: {},
    directory: '/',
    hostname: 'h',
    files: emptyFileSystem,
    hasOtherPrograms: false,
    now: 0,
  })
  expect(getNextShellWakeTime(fastForwardShellIdleLoop(state, 25_000, 10_000))).toBe(30_000)
  expect(fastForwardShellIdleLoop(state, 5_000, 10_000)).toBe(state)
})
