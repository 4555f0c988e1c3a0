/** Reads the stack of an error, and tells the user's frames from those of this package. */

import { isAbsolute, join, normalize, sep } from 'node:path'
import { fileURLToPath } from 'node:url'
import { MachineCrashedError } from '#runtime/actor-system/actor-system'
import { RunEndedError } from '#runtime/testing/engine/errors'
import { PACKAGE_ROOT } from '../../common/package-root.ts'

export const MAX_STACK_FRAMES = 40

const LIBRARY_FOLDERS = ['cli', 'machines', 'runtime', 'dist'].map((folder) => join(PACKAGE_ROOT, folder, sep))

const STACK_FRAME_PATTERN = /^\s*at (?:.*? \()?(?:async )?(.+?):(\d+):\d+\)?$/

export interface SourceLine {
  readonly file: string
  readonly line: number
}

/** Lists the errors whose stacks may lead to the place of a failure, the most precise first. */
export function listFailureOrigins(error: unknown): Error[] {
  let origins = [error]
  // The cause of a failed condition is the exception that it threw, such as that of an assertion.
  if (error instanceof RunEndedError) origins = [error.cause, error.origin]
  if (error instanceof MachineCrashedError) origins = [error.cause, error]
  return origins.filter((origin) => origin instanceof Error)
}

/** Returns undefined unless a line of a stack is a frame of this package or of the user's own code. */
export function parseStackFrame(frame: string): (SourceLine & { readonly owner: 'package' | 'user' }) | undefined {
  const [, location = '', line] = STACK_FRAME_PATTERN.exec(frame) ?? []
  const file = location.startsWith('file:') ? fileURLToPath(location) : normalize(location)
  if (LIBRARY_FOLDERS.some((folder) => file.startsWith(folder))) return { file, line: Number(line), owner: 'package' }
  if (isAbsolute(file) && !file.includes(`${sep}node_modules${sep}`)) return { file, line: Number(line), owner: 'user' }
  return undefined
}
