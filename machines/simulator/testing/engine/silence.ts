/** Keeps the runs that shrink, explain or record a failure from printing the test's own output again. */

const host = globalThis as { console?: object | undefined }
/** The number of actions in progress. Asynchronous ones may end in any order. */
let depth = 0
let original: object | undefined

/** Discards all console output until `action` returns, or until its promise settles. */
export function withoutConsoleOutput<T>(action: () => T): T {
  if (depth++ === 0) {
    original = host.console
    host.console = new Proxy({}, { get: () => () => undefined })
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
