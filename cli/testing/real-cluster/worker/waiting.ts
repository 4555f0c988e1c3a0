/** Waits with a limit. */
import { setTimeout as sleep } from 'node:timers/promises'
import { readClock } from '../protocol.ts'

/** Returns whether `condition` has become true within `timeoutMs`. */
export async function poll(condition: () => boolean | Promise<boolean>, timeoutMs: number): Promise<boolean> {
  const deadlineMs = readClock() + timeoutMs
  for (let delayMs = 5; !(await condition()); delayMs = Math.min(2 * delayMs, 250)) {
    if (readClock() >= deadlineMs) return false
    await sleep(delayMs)
  }
  return true
}
