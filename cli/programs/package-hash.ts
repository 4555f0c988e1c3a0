/** Identifies a program by the content of its package, which is the same in every folder and on every machine. */
import { createHash } from 'node:crypto'
import { existsSync, readdirSync, readFileSync, realpathSync, statSync } from 'node:fs'
import { basename, dirname, join, posix, resolve, sep } from 'node:path'
import { createPathsMatcher } from 'get-tsconfig'
import { tryCall } from '#actor-model/base/try-call'
import type { ProgramSource } from '#protocol/program'
import type { ProgramImage } from '#protocol/program-image'
import { findLockFiles } from '../common/lock-files.ts'
import { findProject } from '../common/tsconfig.ts'
import { addVitestDependencies } from '../common/vitest-dependencies.ts'
import { isHiddenFromImage } from './hidden-files.ts'
import { listSourceCandidates } from './messages.ts'

/** Dependencies, tests, and what running tests writes. */
const LEFT_OUT =
  /(^|\/)(node_modules|orrery-results|__tests__)$|^(tests?|coverage)$|\.(test|spec|scenario)\.\w+$|\.log$/
const CODE_FILE = /\.([cm]?[jt]s|[jt]sx|node|wasm)$|(^|\/)(package|tsconfig)\.json$/
/** A match in a comment or a string does no harm: at worst, the hash covers one more file. */
const IMPORT = /\b(?:from|import|require)[\s(]*['"`]([^'"`\n]+)['"`]/g
const PACKAGE_NAME = /^(?:@[\w.-]+\/)?\w[\w.-]*(?=\/|$)/
/** A file without a `package.json` may be in a folder as large as a home directory. */
const MAX_ENTRIES = 20_000
const MAX_FILE_BYTES = 16 * 2 ** 20

const digest = (data: string | Uint8Array): string => createHash('sha256').update(data).digest('hex')

interface FileSummary {
  readonly hash: string
  readonly imports: readonly string[]
}

/** The programs of one test are often in one package. */
const summariesByVersion = new Map<string, FileSummary>()

/** Returns the hash of the code and that of the other files, joined by a hyphen. */
export function hashPackage(
  { root, entry, alias }: ProgramSource,
  { config, shellScripts, dockerfileNote, modules }: ProgramImage,
): string {
  const describe = (path: string) => [path, digestFile(join(root, path))]
  const paths = listFiles(root, entry)
  const code = [entry, ...paths.filter((path) => CODE_FILE.test(path))].map(describe)
  const others = paths.filter((path) => !CODE_FILE.test(path)).map(describe)
  const aliasFiles = Object.values(alias).filter((target) => target.startsWith('.'))
  const outsideFiles = listOutsideFiles(root, entry, [...aliasFiles, ...paths])
  const lockFiles = findLockFiles(root)
  addVitestDependencies(
    [entry, ...modules, ...aliasFiles, ...outsideFiles, ...lockFiles].map((path) => resolve(root, path)),
  )
  for (const file of outsideFiles) {
    const group = CODE_FILE.test(basename(file)) ? code : others
    group.push([basename(file), digestFile(file)])
  }
  const replacements = Object.entries(alias).map(([name, target]) => [name, describe(target)])
  const locks = lockFiles.map(digestFile)
  const start = [config, shellScripts, dockerfileNote]
  return `${digest(JSON.stringify([code, replacements, locks, start]))}-${digest(JSON.stringify(others))}`
}

/** The search is breadth-first, so the limit leaves out the deepest files. It does not enter linked folders. */
export function listFiles(root: string, entry: string, leftOut = LEFT_OUT): string[] {
  const files: string[] = []
  const folders = ['']
  for (const folder of folders) {
    if (files.length + folders.length > MAX_ENTRIES) break
    // What is gone or forbidden cannot affect the program, which has the same rights.
    const children = tryCall(() => readdirSync(join(root, folder), { withFileTypes: true })) ?? []
    for (const child of children.sort((a, b) => (a.name < b.name ? -1 : 1))) {
      const path = posix.join(folder, child.name)
      const isLeftOut = leftOut.test(path) || isHiddenFromImage(path)
      if (isLeftOut && !entry.startsWith(`${path}/`)) continue
      if (child.isDirectory()) folders.push(path)
      else files.push(path)
    }
  }
  // Another list would include what running tests writes.
  if (leftOut === LEFT_OUT) addVitestDependencies([...folders, ...files].map((path) => join(root, path)))
  return files
}

/** Follows the imports that leave the package, other than to the installed dependencies, which the lock file covers. */
function listOutsideFiles(root: string, entry: string, paths: readonly string[]): string[] {
  const { tsconfig } = findProject(join(root, entry))
  const matchPaths = tsconfig && createPathsMatcher(tsconfig)
  const isOutside = (path: string) =>
    !`${path}${sep}`.startsWith(root + sep) && !path.split(sep).includes('node_modules')
  const files = new Set([entry, ...paths].map((path) => join(root, path)))
  const visited = new Set<string>()

  function addTarget(path: string | undefined): void {
    if (path === undefined || !isOutside(path) || visited.has(path)) return
    visited.add(path)
    const isPackage = existsSync(join(path, 'package.json'))
    const targets = isPackage ? listFiles(path, '').map((each) => join(path, each)) : listSourceCandidates(path)
    for (const target of targets) if (summarizeFile(target) !== undefined) files.add(target)
  }

  for (const file of files) {
    for (const specifier of summarizeFile(file)?.imports ?? []) {
      if (specifier.startsWith('.')) addTarget(join(file, '..', specifier))
      for (const path of matchPaths?.(specifier) ?? []) addTarget(join(path))
      const name = PACKAGE_NAME.exec(specifier)?.[0]
      if (name !== undefined) addTarget(findDependency(isOutside(file) ? dirname(file) : root, name))
    }
  }
  return [...files].filter(isOutside)
}

function findDependency(folder: string, name: string): string | undefined {
  const path = join(folder, 'node_modules', name)
  if (existsSync(path)) return realpathSync.native(path)
  return dirname(folder) === folder ? undefined : findDependency(dirname(folder), name)
}

const digestFile = (file: string): string | undefined => summarizeFile(file)?.hash

function summarizeFile(file: string): FileSummary | undefined {
  const stats = tryCall(() => statSync(file))
  if (!stats?.isFile()) return undefined
  if (stats.size > MAX_FILE_BYTES) return { hash: `${stats.size} bytes`, imports: [] }
  const version = `${file} ${stats.size} ${stats.ctimeMs}`
  const summary = summariesByVersion.get(version) ?? readSummary(file)
  summariesByVersion.set(version, summary)
  return summary
}

function readSummary(file: string): FileSummary {
  const content = tryCall(() => readFileSync(file)) ?? ''
  const isScript = /\.[cm]?[jt]sx?$|^[^.]+$/.test(basename(file))
  const matches = isScript ? [...String(content).matchAll(IMPORT)] : []
  // Without a copy, V8 would keep the file's whole text for the sake of its substrings.
  return { hash: digest(content), imports: structuredClone(matches.map(([, specifier = '']) => specifier)) }
}
