/** Lets one process at a time change a file, by holding `FILE.lock` as kubectl and kind do. */

import { readlinkSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { hostname } from 'node:os'

const RETRY_INTERVAL_MS = 20

export class FileLockedError extends Error {
  override name = 'FileLockedError'
}

/**
 * Calls `action` while it holds the lock of the file.
 *
 * @param waitMs How long to wait for another process to release the lock.
 * @throws {FileLockedError} When the file is still locked after that time.
 */
export function withFileLock<Result>(file: string, action: () => Result, waitMs = 0): Result {
  const lock = `${file}.lock`
  for (let waitedMs = 0; !tryToLock(lock); waitedMs += RETRY_INTERVAL_MS) {
    if (waitedMs >= waitMs) throw new FileLockedError(`another program is changing it; if none is, remove ${lock}`)
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, RETRY_INTERVAL_MS)
  }
  try {
    return action()
  } finally {
    rmSync(lock, { force: true })
  }
}

/** Creates the lock atomically, as a symlink to `PID@HOST`. Windows restricts symlinks, so it gets an empty file. */
function tryToLock(lock: string): boolean {
  if (isLockOwnerDead(lock)) rmSync(lock, { force: true })
  try {
    if (process.platform === 'win32') writeFileSync(lock, '', { flag: 'wx' })
    else symlinkSync(`${process.pid}@${hostname()}`, lock)
    return true
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'EEXIST') throw error
    return false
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
