/**
 * Finds out whether the files that a test has read have changed. It compares their metadata on request, which, unlike
 * `fs.watch`, also works for a file that is missing, is replaced by a rename, or lies in a mounted folder.
 */
import fs from 'node:fs'
import { createRequire } from 'node:module'
import { join, resolve } from 'node:path'
import { tryCall } from '#actor-model/base/try-call'
import { setInputFileListener } from '../common/input-files.ts'
import { observeManifestReads } from '../common/manifest-reads.ts'
import { PACKAGE_ROOT } from '../common/package-root.ts'
import { isManifestFile, SKIPPED_NAME } from './manifests.ts'

/** The kernel takes the times of files from a clock that lags by up to one tick. */
const FILE_CLOCK_LAG_MS = 20

interface WatcherOptions {
  /** Returns a text that changes with a file. By default, it is made of the file's metadata. */
  readonly identifyFile?: IdentifyFile
  /** Whether JavaScript modules are loaded so that `forgetModules` applies to them. Default true. */
  readonly reloadsModules?: boolean
}
type IdentifyFile = (path: string, stats: fs.Stats) => string

const identifyByMetadata: IdentifyFile = (_, { ino, size, ctimeMs }) => `${ino} ${size} ${ctimeMs}`

export class InputWatcher {
  /** The version of each file when it was read, by absolute path. */
  readonly versions = new Map<string, string>()
  private readonly stopObserving: () => void
  private readonly identifyFile: IdentifyFile
  private runStartMs = Infinity

  constructor(
    paths: readonly string[],
    { identifyFile = identifyByMetadata, reloadsModules = true }: WatcherOptions = {},
  ) {
    this.identifyFile = identifyFile
    for (const path of paths) this.add(path)
    setInputFileListener((path) => this.add(path), { reloadsModules })
    this.stopObserving = observeManifestReads((path) => this.add(path))
  }

  /** Notes that the test's code is about to run. A file that is written from now on, and then read, is its output. */
  beginRun(): void {
    this.runStartMs = Date.now() - FILE_CLOCK_LAG_MS
  }

  /** Returns whether a file has changed since the previous call. */
  poll(): boolean {
    let hasChanged = false
    for (const [path, known] of this.versions) {
      const version = readVersion(path, this.identifyFile)
      hasChanged ||= version !== known
      this.versions.set(path, version)
    }
    return hasChanged
  }

  /** Makes the next import of each file evaluate it again. */
  forgetModules(): void {
    const { cache } = createRequire(import.meta.url)
    for (const path of this.versions.keys()) delete cache[path]
  }

  close(): void {
    setInputFileListener(undefined)
    this.stopObserving()
  }

  private add(file: string): void {
    const path = resolve(file)
    const isLibrary = path.includes('node_modules') || path.startsWith(join(PACKAGE_ROOT, 'dist'))
    if (isLibrary || this.versions.has(path)) return
    // Watching what the test writes would load it again and again.
    const isOutput = (findStats(path)?.ctimeMs ?? 0) >= this.runStartMs
    if (!isOutput) this.versions.set(path, readVersion(path, this.identifyFile))
  }
}

function findStats(path: string): fs.Stats | undefined {
  // The code that reads the file reports why it cannot.
  return tryCall(() => fs.statSync(path, { throwIfNoEntry: false }))
}

/** The version of a folder is the list of its manifests and subfolders, so that an editor's backup changes nothing. */
export function readVersion(path: string, identifyFile: IdentifyFile): string {
  const stats = findStats(path)
  if (stats?.isFile()) return identifyFile(path, stats)
  if (!stats?.isDirectory()) return 'missing'
  try {
    const entries = fs.readdirSync(path, { withFileTypes: true }).filter(({ name }) => !SKIPPED_NAME.test(name))
    return entries
      .flatMap((entry) => (entry.isDirectory() || isManifestFile(entry.name) ? entry.name : []))
      .sort()
      .join('/')
  } catch {
    return 'unreadable'
  }
}
