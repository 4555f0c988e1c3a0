/** Keeps the files that are read inside the folder that the user named. See docs/SECURITY.md. */
import { existsSync, readdirSync, realpathSync, statSync } from 'node:fs'
import { dirname, isAbsolute, join, relative, resolve, sep } from 'node:path'

export const isFile = (path: string): boolean => existsSync(path) && statSync(path).isFile()

export function isInside(folder: string, path: string): boolean {
  const rest = relative(folder, path)
  return rest.split(sep)[0] !== '..' && !isAbsolute(rest)
}

/** Returns an absolute path as seen from the working directory, for output that others read. Devices are kept. */
export const toRelativePath = (path: string): string =>
  isAbsolute(path) && !path.startsWith('/dev/') ? relative('.', path) || '.' : path

/**
 * Returns a path as a code review tool knows it: from the root of the file's Git repository, with forward slashes.
 * Outside a repository, as in a checkout without Git, the path is relative to the job's workspace or working directory.
 */
export function toRepositoryPath(path: string): string {
  // Git knows a file under its real path, and not under a link to its folder.
  const file = existsSync(path) ? realpathSync(path) : resolve(path)
  let root = file
  while (!existsSync(join(root, '.git')) && root !== dirname(root)) root = dirname(root)
  const base = existsSync(join(root, '.git')) ? root : (process.env['GITHUB_WORKSPACE'] ?? '.')
  return relative(base, file).replaceAll(sep, '/') || '.'
}

/** Returns why a path that was found under `root` must not be read, or undefined if it may be. */
export function findUnsafeReason(path: string, root: string): string | undefined {
  if (!existsSync(path)) return 'a broken or circular link'
  if (!isInside(realpathSync(root), realpathSync(path))) return `a link that leaves ${root}`
  const stats = statSync(path)
  // The `.git` folder must not be read, because a CI checkout stores its access token there.
  const folders = relative(realpathSync(root), realpathSync(stats.isDirectory() ? path : dirname(realpathSync(path))))
  if (folders.toLowerCase().split(sep).includes('.git')) return "a part of Git's own data"
  return stats.isFile() || stats.isDirectory() ? undefined : 'not a regular file'
}

export interface FolderListing {
  /** The regular files, also those behind links that stay inside the root. */
  readonly files: string[]
  /** The folders that were entered, in which a new file would be listed too. */
  readonly folders: string[]
  readonly unsafe: { readonly path: string; readonly reason: string }[]
}

/** Links between folders multiply the paths to a file, so a few dozen of them could make a walk endless. */
const MAX_VISITS_PER_FOLDER = 20

/** Lists a folder as a tool that follows every link would see it. */
export function listFolder(folder: string, root: string, isIgnored?: (path: string) => boolean): FolderListing {
  const listing: FolderListing = { files: [], folders: [], unsafe: [] }
  const visits = new Map<string, number>()
  const visit = (path: string, ancestors: readonly string[]): unknown => {
    const reason = findUnsafeReason(path, root)
    if (reason !== undefined) return listing.unsafe.push({ path, reason })
    if (statSync(path).isFile()) return listing.files.push(path)
    const real = realpathSync(path)
    const count = (visits.get(real) ?? 0) + 1
    visits.set(real, count)
    if (ancestors.some((ancestor) => isInside(real, ancestor)) || count > MAX_VISITS_PER_FOLDER)
      return listing.unsafe.push({ path, reason: 'a circular link' })
    listing.folders.push(path)
    const entries = readdirSync(path).map((name) => join(path, name))
    return entries.filter((entry) => !isIgnored?.(entry)).map((entry) => visit(entry, [...ancestors, real]))
  }
  visit(folder, [])
  return listing
}
