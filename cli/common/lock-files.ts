import { existsSync } from 'node:fs'
import { dirname, join } from 'node:path'

const LOCK_FILES = ['package-lock.json', 'npm-shrinkwrap.json', 'pnpm-lock.yaml', 'yarn.lock', 'bun.lock']

/** Returns the lock files of `folder`. A workspace has one lock file above all of its packages. */
export function findLockFiles(folder: string): string[] {
  const files = LOCK_FILES.map((name) => join(folder, name)).filter((file) => existsSync(file))
  if (files.length > 0 || dirname(folder) === folder) return files
  return findLockFiles(dirname(folder))
}
