/** Keeps user code from ending the process, which would choose the exit code in place of a verdict. */
import { syncBuiltinESMExports } from 'node:module'

/** Also replaces the binding of `import { exit } from 'node:process'`. */
function replaceExit(exit: typeof process.exit): void {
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
