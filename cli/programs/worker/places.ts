/**
 * Finds the line of the user's program that an error or an unsupported call comes from, such as `src/server.ts:12:5`,
 * for reports. It also hides the simulator's own frames from the stack traces that the program sees.
 */
import { getBinding, requireBuiltin, wrap } from './internals.ts'

type FormatStack = (realm: object, error: Error, frames: NodeJS.CallSite[]) => unknown

/** A call can be far below the user's own code, under frames of libraries and of Node. */
const FRAME_LIMIT = 100
/** The most that `util.getCallSites` accepts. */
const MAX_CALL_SITES = 200
const FRAME = /^ {4}at (?:async )?(?:.*? \()?(?:file:\/\/)?(\/.+:\d+:\d+)\)?$/gm
/** The line with which Node starts the stack of a syntax error, which has no frame in the file. */
const SYNTAX_ERROR_HEADING = /^(?:file:\/\/)?(\/.+:\d+)\n/g

export function captureStack(): string {
  const { stackTraceLimit } = Error
  Error.stackTraceLimit = FRAME_LIMIT
  const { stack } = new Error()
  Error.stackTraceLimit = stackTraceLimit
  return String(stack)
}

/** Returns the topmost frame in the user's own source, or else in a library, such as `src/server.ts:12:5`. */
export function findPlace(stack: string, packageFolder: string): string | undefined {
  const prefix = packageFolder.replace(/\/?$/, '/')
  const places = [...stack.matchAll(SYNTAX_ERROR_HEADING), ...stack.matchAll(FRAME)].map(([, place = '']) => place)
  const place = places.find((each) => !each.includes('/node_modules/')) ?? places[0]
  return place?.startsWith(prefix) ? place.slice(prefix.length) : place
}

/** Leaves the frames of this runtime out of all stack traces, also for a program's own `Error.prepareStackTrace`. */
export function installStackTraces(): void {
  const { setPrepareStackTraceCallback } = getBinding<{ setPrepareStackTraceCallback(format: FormatStack): void }>(
    'errors',
  )
  const { prepareStackTraceCallback } = requireBuiltin<{ prepareStackTraceCallback: FormatStack }>('internal/errors')
  setPrepareStackTraceCallback((_realm, _error, frames) => frames[0]?.getFileName())
  const runtimeFile = new Error().stack
  setPrepareStackTraceCallback((realm, error, frames) => {
    const visibleFrames = frames.filter((frame) => frame.getFileName() !== runtimeFile)
    return prepareStackTraceCallback(realm, error, visibleFrames)
  })
  // `util.getCallSites` reads the stack in C++.
  wrap(getBinding('util'), 'getCallSites', (getCallSites, [count]) => {
    const sites = getCallSites(MAX_CALL_SITES) as { scriptName: string }[]
    const [_publicFunction, ...callers] = sites.filter(({ scriptName }) => scriptName !== runtimeFile)
    return callers.slice(0, count as number)
  })
}
