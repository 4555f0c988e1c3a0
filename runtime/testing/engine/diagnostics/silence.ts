/** Keeps the runs that shrink, explain or record a failure from printing the test's own output again. */
import { type Task, wrapTask } from '../task.ts'

interface Stream {
  write(...args: unknown[]): boolean
}

/** A browser has no `process`. */
const host = globalThis as { console?: object | undefined; process?: { stdout?: Stream; stderr?: Stream } }

/** Returns a console that prints nothing. Its methods are ordinary properties, which `vi.spyOn` can replace. */
function createSilentConsole(console: object | undefined): object {
  const silent = Object.create(console ?? null)
  for (const name in silent)
    if (typeof silent[name] === 'function' && name !== 'Console') silent[name] = () => undefined
  return silent
}

/** Stands in for a stream's `write`. It calls the callback, if there is one, so that no writer waits for ever. */
function discardWrite(...args: unknown[]): boolean {
  const onWritten = args.at(-1)
  if (typeof onWritten === 'function') onWritten()
  return true
}

/** Replaces a property, and returns a function that restores it. */
function replaceProperty<T, K extends keyof T>(target: T, key: K, value: T[K]): () => void {
  const original = target[key]
  target[key] = value
  return () => {
    target[key] = original
  }
}

/**
 * Discards all output to the console, stdout and stderr until `action` returns. It does not wait for a promise, because
 * other code, such as the reporter of a test runner, may write meanwhile.
 */
export function withoutConsoleOutput<T>(action: () => T, silentConsole = createSilentConsole(host.console)): T {
  const streams = [host.process?.stdout, host.process?.stderr].filter((stream) => stream !== undefined)
  const restorers = [
    replaceProperty(host, 'console', silentConsole),
    ...streams.map((stream) => replaceProperty(stream, 'write', discardWrite)),
  ]
  try {
    return action()
  } finally {
    for (const restore of restorers) restore()
  }
}

/** Like `withoutConsoleOutput`, for each synchronous part of a task from one `yield` to the next. */
export function silenceTask<T>(task: Task<T>): Task<T> {
  // A random walk has hundreds of parts, and creating a console costs more than most of them.
  const silentConsole = createSilentConsole(host.console)
  return wrapTask(task, (part) => withoutConsoleOutput(part, silentConsole))
}
