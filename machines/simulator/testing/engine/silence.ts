/** Keeps the runs that shrink, explain or record a failure from printing the test's own output again. */

const host = globalThis as { console?: object | undefined }
/** The number of actions in progress. Asynchronous ones may end in any order. */
let depth = 0
let original: object | undefined

/** The methods are ordinary properties, so that a test can still replace them, as `vi.spyOn` does. */
function createSilentConsole(console: object | undefined): object {
  const silent = Object.create(console ?? null)
  for (const name in silent) if (typeof silent[name] === 'function') silent[name] = () => undefined
  return silent
}

/** Discards all console output until `action` returns, or until its promise settles. */
export function withoutConsoleOutput<T>(action: () => T): T {
  if (depth++ === 0) {
    original = host.console
    host.console = createSilentConsole(original)
  }
  const restore = (): void => {
    if (--depth === 0) host.console = original
  }
  let result: T | undefined
  try {
    result = action()
    return result
  } finally {
    if (result instanceof Promise) result.then(restore, restore)
    else restore()
  }
}
