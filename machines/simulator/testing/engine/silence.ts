/** Keeps the runs that shrink, explain or record a failure from printing the test's own output again. */
import type { Task } from './task.ts'

interface Stream {
  write(...args: unknown[]): boolean
}

/** A browser has no `process`. */
const host = globalThis as { console?: object | undefined; process?: { stdout?: Stream; stderr?: Stream } }
/** The number of actions in progress. Asynchronous ones may end in any order. */
let depth = 0
let restorers: readonly (() => void)[] = []

/** The methods are ordinary properties, so that a test can still replace them, as `vi.spyOn` does. */
function createSilentConsole(console: object | undefined): object {
  const silent = Object.create(console ?? null)
  for (const name in silent)
    if (typeof silent[name] === 'function' && name !== 'Console') silent[name] = () => undefined
  return silent
}

function discardWrite(...args: unknown[]): boolean {
  const onWritten = args.at(-1)
  if (typeof onWritten === 'function') onWritten()
  return true
}

/** Replaces a property, and returns a function that restores it. */
function replace<T, K extends keyof T>(target: T, key: K, value: T[K]): () => void {
  const original = target[key]
  target[key] = value
  return () => {
    target[key] = original
  }
}

/** Starts to discard output, and returns a function that ends it. */
function silence(): () => void {
  if (depth++ === 0) {
    const streams = [host.process?.stdout, host.process?.stderr].filter((stream) => stream !== undefined)
    restorers = [
      replace(host, 'console', createSilentConsole(host.console)),
      ...streams.map((stream) => replace(stream, 'write', discardWrite)),
    ]
  }
  return () => {
    if (--depth === 0) for (const undo of restorers) undo()
  }
}

/** Discards all output to the console, stdout and stderr until `action` returns, or until its promise settles. */
export function withoutConsoleOutput<T>(action: () => T): T {
  const restore = silence()
  let result: T | undefined
  try {
    result = action()
    return result
  } finally {
    if (result instanceof Promise) result.then(restore, restore)
    else restore()
  }
}

/** Like `withoutConsoleOutput`, for a task. */
export function* silenceTask<T>(task: Task<T>): Task<T> {
  const restore = silence()
  try {
    return yield* task
  } finally {
    restore()
  }
}
