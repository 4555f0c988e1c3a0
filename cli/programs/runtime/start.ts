/** What the process was started with. */
import type { ProgramInput } from '#protocol/program'
import { getSystem } from './kernel.ts'

type StartInput = ProgramInput & { readonly type: 'start' }

let start: StartInput & { readonly monotonicMs: number; readonly wallClockMs: number }

export const getStart = (): typeof start => start

export function setStart(input: StartInput): void {
  const { monotonicMs, wallClockMs } = getSystem()
  start = { ...input, monotonicMs, wallClockMs }
}
