/** Atomic updates of the user's own files, such as those that hold credentials. Nothing is filtered. */

import { existsSync, readFileSync, readlinkSync, rmSync, statSync, symlinkSync, writeFileSync } from 'node:fs'
import { hostname } from 'node:os'
import { writePrivateFile } from './files.ts'
import { resolveOutputPath } from './links.ts'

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
  const lock = `${file}.lock`
  acquireLock(lock)
  try {
    writePrivateFile(file, update(existsSync(file) ? readFileSync(file, 'utf8') : ''))
  } finally {
    rmSync(lock, { force: true })
  }
}

/** Creates the lock atomically, as a symlink to `PID@HOST`. Windows restricts symlinks, so it gets an empty file. */
function acquireLock(lock: string): void {
  if (isLockOwnerDead(lock)) rmSync(lock, { force: true })
  try {
    if (process.platform === 'win32') writeFileSync(lock, '', { flag: 'wx' })
    else symlinkSync(`${process.pid}@${hostname()}`, lock)
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'EEXIST') throw error
    throw new Error(`another program is changing it; if none is, remove ${lock}`, { cause: error })
  }
}

function isLockOwnerDead(lock: string): boolean {
  try {
    const [pid, host] = readlinkSync(lock).split('@')
    if (host === hostname()) process.kill(Number(pid), 0)
    return false
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'ESRCH'
  }
}
