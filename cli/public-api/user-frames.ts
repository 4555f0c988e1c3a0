/** Keeps the frames of this package out of the stack of a failed test. A runner would print each, with an excerpt. */
import { stripVTControlCharacters } from 'node:util'
import { InvalidTestError } from '../common/errors.ts'
import { listFailureOrigins, MAX_STACK_FRAMES, parseStackFrame } from '../testing/runs/stack-frames.ts'

/** Reports a bug of the simulator, so its stack stays whole. */
class InternalFailureError extends Error {
  override name = 'InternalFailureError'
}

const FRAME_START_PATTERN = /^ {4}at /
/** The errors that JavaScript itself throws when code has a bug. */
const LANGUAGE_ERRORS = [TypeError, RangeError, ReferenceError]

let deepStackUsers = 0
let outerStackLimit = 0

/** The default of ten frames ends inside this package for the error of a command or a fault, before the user's line. */
export async function withDeepStacks<T>(run: () => T | Promise<T>): Promise<T> {
  // Concurrent tests do not end in the order in which they began.
  if (deepStackUsers++ === 0) outerStackLimit = Error.stackTraceLimit
  Error.stackTraceLimit = Math.max(outerStackLimit, MAX_STACK_FRAMES)
  try {
    return await run()
  } finally {
    if (--deepStackUsers === 0) Error.stackTraceLimit = outerStackLimit
  }
}

function splitStack({ stack = '' }: Error): { header: string[]; frames: string[] } {
  const lines = stack.split('\n')
  const start = lines.findLastIndex((line) => !FRAME_START_PATTERN.test(line)) + 1
  return { header: lines.slice(0, start), frames: lines.slice(start) }
}

const isUserFrame = (frame: string): boolean => parseStackFrame(frame)?.owner === 'user'

function isInternalError(error: Error): boolean {
  if (error instanceof InternalFailureError) return true
  if (!LANGUAGE_ERRORS.some((type) => error instanceof type)) return false
  const owners = splitStack(error).frames.map((frame) => parseStackFrame(frame)?.owner)
  return owners.find((owner) => owner !== undefined) === 'package'
}

/** Removes all frames but the user's from an error and its causes, unless it comes from a bug in this package. */
export function keepUserFrames<T>(error: T): T {
  if (error instanceof InvalidTestError && error.cause instanceof Error && !isInternalError(error.cause)) {
    // This error repeats the message of its cause, which a runner would print again.
    error.stack = [...splitStack(error).header, ...splitStack(error.cause).frames].join('\n')
    delete error.cause
  }
  const visited = new Set<Error>()
  for (let each: unknown = error; each instanceof Error && !visited.has(each); each = each.cause) {
    visited.add(each)
    if (each.stack === undefined || isInternalError(each)) continue
    const { header, frames } = splitStack(each)
    // A frozen error keeps its stack, where an assignment would throw.
    Reflect.set(each, 'stack', [...header, ...frames.filter(isUserFrame)].join('\n'))
  }
  return error
}

/**
 * Creates the error that reports a run, with the frames of the place where the run has ended.
 *
 * @param ending The exception that has ended the run, if any.
 */
export function createReportError(report: string, ending: unknown, { isInternal = false } = {}): Error {
  const stacks = listFailureOrigins(ending).map((origin) => splitStack(origin).frames)
  const frames = isInternal ? stacks[0] : stacks.find((each) => each.some(isUserFrame))
  const error = isInternal ? new InternalFailureError(report) : new Error(report)
  error.stack = [`Error: ${stripVTControlCharacters(report)}`, ...(frames ?? [])].join('\n')
  return error
}
