/** Identifies a program by the content of its package, which is the same in every folder and on every machine. */
import { createHash } from 'node:crypto'
import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs'
import { dirname, join, posix } from 'node:path'
import type { ProgramSource } from '#protocol/program'
import type { ProgramImage } from '#protocol/program-image'

/** Secrets and the state of tools, dependencies, tests, and what running tests writes. */
const LEFT_OUT =
  /(^|\/)(\.[^/]*|node_modules|orrery-results|__tests__)$|^(tests?|coverage)$|\.(test|spec|scenario)\.\w+$|\.log$/
const CODE_FILE = /\.([cm]?[jt]s|[jt]sx|node|wasm)$|(^|\/)(package|tsconfig)\.json$/
const LOCK_FILES = ['package-lock.json', 'npm-shrinkwrap.json', 'pnpm-lock.yaml', 'yarn.lock', 'bun.lock']
/** A file without a `package.json` may be in a folder as large as a home directory. */
const MAX_ENTRIES = 20_000
const MAX_FILE_BYTES = 16 * 2 ** 20

const digest = (data: string | Uint8Array): string => createHash('sha256').update(data).digest('hex')

/** The programs of one test are often in one package. */
const digestsByVersion = new Map<string, string>()

/** Returns the hash of the code and that of the other files, joined by a hyphen. */
export function hashPackage(
  { root, entry, alias }: ProgramSource,
  { config, shellScripts, dockerfileNote }: ProgramImage,
): string {
  const describe = (path: string) => [path, digestFile(join(root, path))]
  const paths = listFiles(root, entry)
  const code = [entry, ...paths.filter((path) => CODE_FILE.test(path))].map(describe)
  const others = paths.filter((path) => !CODE_FILE.test(path)).map(describe)
  const replacements = Object.entries(alias).map(([name, target]) => [name, describe(target)])
  const locks = findLockFiles(root).map(digestFile)
  const start = [config, shellScripts, dockerfileNote]
  return `${digest(JSON.stringify([code, replacements, locks, start]))}-${digest(JSON.stringify(others))}`
}

/** The search is breadth-first, so the limit leaves out the deepest files. It does not enter linked folders. */
export function listFiles(root: string, entry: string, leftOut = LEFT_OUT): string[] {
  const files: string[] = []
  const folders = ['']
  for (const folder of folders) {
    if (files.length + folders.length > MAX_ENTRIES) break
    const children = readIfAllowed(() => readdirSync(join(root, folder), { withFileTypes: true })) ?? []
    for (const child of children.sort((a, b) => (a.name < b.name ? -1 : 1))) {
      const path = posix.join(folder, child.name)
      if (leftOut.test(path) && !entry.startsWith(`${path}/`)) continue
      if (child.isDirectory()) folders.push(path)
      else files.push(path)
    }
  }
  return files
}

/** A workspace has one lock file above all of its packages. */
function findLockFiles(folder: string): string[] {
  const files = LOCK_FILES.map((name) => join(folder, name)).filter((file) => existsSync(file))
  if (files.length > 0 || dirname(folder) === folder) return files
  return findLockFiles(dirname(folder))
}

function digestFile(file: string): string | undefined {
  const stats = readIfAllowed(() => statSync(file))
  if (!stats?.isFile()) return undefined
  if (stats.size > MAX_FILE_BYTES) return `${stats.size} bytes`
  const version = `${file} ${stats.size} ${stats.ctimeMs}`
  const hash = digestsByVersion.get(version) ?? digest(readIfAllowed(() => readFileSync(file)) ?? '')
  digestsByVersion.set(version, hash)
  return hash
}

/** What is gone or forbidden cannot affect the program, which has the same rights. */
export function readIfAllowed<T>(read: () => T): T | undefined {
  try {
    return read()
  } catch {
    return undefined
  }
}
