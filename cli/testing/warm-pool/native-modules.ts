/** Tracks the modules that Node.js itself has loaded into a worker. Unlike Vite's, these can never be loaded again. */
import { createRequire, registerHooks } from 'node:module'
import { sep } from 'node:path'
import { fileURLToPath } from 'node:url'
import { PACKAGE_ROOT } from '../../common/package-root.ts'
import { readFileVersion } from './protocol.ts'

export const fileVersions = new Map<string, string | undefined>()

function noteFile(path: string): void {
  fileVersions.getOrInsertComputed(path, readFileVersion)
}

export function trackNativeModules(): void {
  noteFile(fileURLToPath(import.meta.url))
  registerHooks({
    load(url, context, nextLoad) {
      if (url.startsWith('file:')) noteFile(fileURLToPath(url))
      return nextLoad(url, context)
    },
  })
}

const isOfPackage = (path: string): boolean =>
  path.includes(`${sep}node_modules${sep}`) || path.startsWith(`${PACKAGE_ROOT}${sep}dist${sep}`)

/**
 * Finds a loaded file of the user's own, such as `orrery.config.ts`, a required file or a linked package. Even if that
 * file is unchanged, its variables may hold what it has read from other files.
 */
export function findLoadedProjectFile(): string | undefined {
  // jiti evaluates a module without Node.js's loader, but stores it in this cache.
  for (const path of Object.keys(createRequire(import.meta.url).cache)) noteFile(path)
  return fileVersions.keys().find((path) => !isOfPackage(path))
}
