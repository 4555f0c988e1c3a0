/**
 * Detects loops without side effects, such as `while true; do sleep 1; done`, so that they need no timers. Once the
 * process state repeats, it is periodic. Uses Brent's cycle detection, with checkpoints at wake-ups 1, 2, 4, 8 and so
 * on.
 */

import { deepEqual } from '#base/collections/equality'
import type { ShellProcess, ShellState } from './process.ts'

export interface ShellIdleLoopDetector {
  readonly wakes: number
  readonly checkpoint: ShellState | undefined
}
export const INITIAL_IDLE_LOOP_DETECTOR: ShellIdleLoopDetector = { wakes: 0, checkpoint: undefined }

/** Updates the detector after a wake-up, and returns the loop's period if the state has repeated. */
export function detectShellIdleLoop(
  detector: ShellIdleLoopDetector,
  state: ShellState,
  hadNoEffect: boolean,
): readonly [ShellIdleLoopDetector, periodMs: number | undefined] {
  if (!hadNoEffect) return [INITIAL_IDLE_LOOP_DETECTOR, undefined]
  const { checkpoint } = detector
  if (checkpoint !== undefined && checkpoint.files === state.files && haveEqualProcesses(checkpoint, state))
    return [detector, state.now - checkpoint.now]
  const wakes = detector.wakes + 1
  return [{ wakes, checkpoint: (wakes & (wakes - 1)) === 0 ? state : checkpoint }, undefined]
}

/** Advances the shell state by as many whole loop periods as fit before `at`. */
export function fastForwardShellIdleLoop(state: ShellState, at: number, periodMs: number): ShellState {
  const offsetMs = Math.floor((at - state.now) / periodMs) * periodMs
  if (offsetMs <= 0) return state
  return {
    ...state,
    now: state.now + offsetMs,
    processes: state.processes.map((process) => shiftTimes(process, offsetMs)),
  }
}

function haveEqualProcesses(a: ShellState, b: ShellState): boolean {
  return (
    deepEqual(a.pipes, b.pipes) &&
    deepEqual(
      a.processes.map((process) => shiftTimes(process, -a.now)),
      b.processes.map((process) => shiftTimes(process, -b.now)),
    )
  )
}

const shiftTimes = (process: ShellProcess, offsetMs: number): ShellProcess => ({
  ...process,
  ...(process.deadline && { deadline: { ...process.deadline, at: process.deadline.at + offsetMs } }),
  blocked: shiftWakeTime(process, offsetMs),
})

function shiftWakeTime({ blocked }: ShellProcess, offsetMs: number): ShellProcess['blocked'] {
  return blocked?.on === 'time' || blocked?.on === 'memory' ? { ...blocked, until: blocked.until + offsetMs } : blocked
}
