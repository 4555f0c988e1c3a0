/** The queues of Node's event loop: https://nodejs.org/en/learn/asynchronous-work/event-loop-timers-and-nexttick. */
import { hasExited } from './kernel.ts'

/** The stores of every `AsyncLocalStorage`. A callback runs with those of the code that queued it. */
export type AsyncContext = ReadonlyMap<object, unknown> | undefined

export interface Job {
  readonly run: () => void
  readonly context: AsyncContext
}

interface LoopHooks {
  onUncaughtError(error: unknown): void
  /** Runs when the ticks and microtasks are exhausted. Returns whether it ran code of the program. */
  onDrained(): boolean
  onStarved(): void
}

/** The number of ticks and microtasks after one callback beyond which the chain counts as endless. */
export const MAX_CHAINED_JOBS = 3_000_000

const ticks: Job[] = []
const microtasks: Job[] = []
const ioCallbacks: Job[] = []
let hooks: LoopHooks
let currentContext: AsyncContext

export function setLoopHooks(value: LoopHooks): void {
  hooks = value
}

export const getAsyncContext = (): AsyncContext => currentContext

export function setAsyncContext(context: AsyncContext): void {
  currentContext = context
}

export const createJob = (run: () => void): Job => ({ run, context: currentContext })

export function checkCallback(callback: unknown): void {
  if (typeof callback === 'function') return
  const error = new TypeError('The "callback" argument must be of type function.')
  throw Object.assign(error, { code: 'ERR_INVALID_ARG_TYPE' })
}

export function nextTick(callback: (...args: unknown[]) => void, ...args: unknown[]): void {
  checkCallback(callback)
  ticks.push(createJob(args.length === 0 ? callback : () => callback(...args)))
}

export function queueMicrotask(callback: () => void): void {
  checkCallback(callback)
  microtasks.push(createJob(callback))
}

export function queuePromiseJob(job: Job): void {
  microtasks.push(job)
}

/** Runs a callback in the next poll phase, as the completion of I/O. */
export function queueIo(callback: () => void): void {
  ioCallbacks.push(createJob(callback))
}

export const hasPendingIo = (): boolean => ioCallbacks.length > 0

export function runPendingIo(): void {
  for (const job of ioCallbacks.splice(0)) runCallback(job)
}

/** Runs a callback of the loop, and then every tick and microtask that follows from it. */
export function runCallback(callback: Job): void {
  runJob(callback)
  let count = 0
  do {
    for (const queue of [ticks, microtasks]) {
      while (queue.length > 0 && count <= MAX_CHAINED_JOBS) {
        count += queue.length
        for (const job of queue.splice(0)) runJob(job)
      }
    }
    if (count > MAX_CHAINED_JOBS) return runJob(createJob(hooks.onStarved))
  } while (!hasExited() && (ticks.length > 0 || hooks.onDrained()))
}

export function runJob({ run, context }: Job): void {
  if (hasExited()) return
  currentContext = context
  try {
    run()
  } catch (error) {
    if (!hasExited()) hooks.onUncaughtError(error)
  } finally {
    currentContext = undefined
  }
}
