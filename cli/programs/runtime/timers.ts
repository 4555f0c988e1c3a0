/** `node:timers`. */
import { checkCallback } from './event-loop.ts'
import { Immediate, Timeout } from './timer-queue.ts'

type Callback = (...args: unknown[]) => void

function bindArguments(callback: Callback, args: unknown[]): () => void {
  checkCallback(callback)
  return function (this: unknown) {
    callback.apply(this, args)
  }
}

export const setTimeout = (callback: Callback, delayMs?: number, ...args: unknown[]): Timeout =>
  new Timeout(bindArguments(callback, args), Number(delayMs), false)

export const setInterval = (callback: Callback, delayMs?: number, ...args: unknown[]): Timeout =>
  new Timeout(bindArguments(callback, args), Number(delayMs), true)

export const setImmediate = (callback: Callback, ...args: unknown[]): Immediate =>
  new Immediate(bindArguments(callback, args))

export function clearTimeout(timer: unknown): void {
  if (timer instanceof Timeout) timer.close()
  else if (typeof timer === 'number' || typeof timer === 'string') Timeout.find(Number(timer))?.close()
}

export const clearInterval = (timer: unknown): void => clearTimeout(timer)

export function clearImmediate(immediate: unknown): void {
  if (immediate instanceof Immediate) immediate.close()
}

for (const [name, start] of Object.entries({ setTimeout, setImmediate }))
  Object.defineProperty(start, Symbol.for('nodejs.util.promisify.custom'), {
    get: () => require('node:timers/promises')[name],
  })
