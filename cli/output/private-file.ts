/** Atomic updates of the user's own files, such as those that hold credentials. Nothing is filtered. */

import { existsSync, readFileSync, statSync } from 'node:fs'
import { writePrivateFile } from './files.ts'
import { resolveOutputPath } from './links.ts'
import { withFileLock } from './lock.ts'

/**
 * Replaces a file's content atomically and sets mode 0600, holding `FILE.lock` as kubectl and kind do.
 * A symbolic link is kept and its target updated.
 *
 * @param update Receives the current content, which is empty for a new file. If it throws, the file stays untouched.
 * @throws {Error} When the file is locked, read-only or not a regular file, or its directory is not writable.
 * @throws {UnsafeLinkError} When a link leads out of the working directory.
 */
export function updateOwnerOnlyFile(file: string, update: (content: string) => string): void {
  resolveOutputPath(file)
  if (statSync(file, { throwIfNoEntry: false })?.isFile() === false) throw new Error('it is not a regular file')
  withFileLock(file, () => writePrivateFile(file, update(existsSync(file) ? readFileSync(file, 'utf8') : '')))
}
