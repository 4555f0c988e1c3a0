/** Intercepts `process.exit` in user code, so that the exit code always reflects the test result. */
import { syncBuiltinESMExports } from 'node:module'

/** Replaces `process.exit`, including the binding of `import { exit } from 'node:process'`. */
export function replaceExit(exit: typeof process.exit): void {
  process.exit = exit
  syncBuiltinESMExports()
}

/** Makes `process.exit` throw the error from `createError` until `action` returns, or until its promise settles. */
export function interceptExit<T>(action: () => T, createError: () => Error): T {
  const { exit } = process
  const restore = (): void => replaceExit(exit)
  replaceExit(() => {
    throw createError()
  })
  let result: T | undefined
  try {
    result = action()
    return result instanceof Promise ? (result.finally(restore) as T) : result
  } finally {
    if (!(result instanceof Promise)) restore()
  }
}
